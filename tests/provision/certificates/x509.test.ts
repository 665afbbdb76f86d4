import { createPrivateKey, X509Certificate } from 'node:crypto'

import { issueLeaf, makeAuthority } from '../../../provision/certificates/x509.ts'

const VALIDITY = { notBefore: new Date('2026-01-01T00:00:00Z'), notAfter: new Date('2026-04-01T00:00:00Z') }
const SERVER_AUTH = '1.3.6.1.5.5.7.3.1'
const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2'

const leafOf = (authority: Awaited<ReturnType<typeof makeAuthority>>) =>
  issueLeaf(authority, {
    ...VALIDITY,
    commonName: 'demo quorum 1',
    addresses: ['10.0.1.11', 'fd00::1', 'b1.demo.internal'],
    uses: ['server', 'client'],
  })

test('an authority signs its own certificate, and may sign others', async () => {
  const { key, certificate } = await makeAuthority('demo CA', VALIDITY)
  const read = new X509Certificate(certificate)
  expect(read.ca).toBe(true)
  expect(read.subject).toBe(read.issuer)
  expect(read.subject).toBe('CN=demo CA')
  expect(read.verify(read.publicKey)).toBe(true)
  expect(read.validFromDate).toEqual(VALIDITY.notBefore)
  expect(read.validToDate).toEqual(VALIDITY.notAfter)
  expect(key).toMatch(/^-----BEGIN PRIVATE KEY-----\n[^-]+\n-----END PRIVATE KEY-----\n$/)
  expect(certificate).toMatch(/^-----BEGIN CERTIFICATE-----\n[^-]+\n-----END CERTIFICATE-----\n$/)
  expect(new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key))).toBe(true)
})

test('a leaf certificate is valid for its addresses and uses, under its own authority', async () => {
  const [authority, other] = [await makeAuthority('one', VALIDITY), await makeAuthority('one', VALIDITY)]
  const leaf = await leafOf(authority)
  const read = new X509Certificate(leaf.certificate)
  expect(read.ca).toBe(false)
  expect(read.subject).toBe('CN=demo quorum 1')
  expect(read.checkIP('10.0.1.11')).toBe('10.0.1.11')
  expect(read.checkIP('fd00::1')).toBeDefined()
  expect(read.checkHost('b1.demo.internal')).toBe('b1.demo.internal')
  expect(read.checkIP('10.0.1.12')).toBeUndefined()
  expect(read.keyUsage).toEqual([SERVER_AUTH, CLIENT_AUTH])
  expect(read.publicKey.asymmetricKeyDetails).toEqual({ namedCurve: 'prime256v1' })
  const [ours, theirs] = [authority, other].map(({ certificate }) => new X509Certificate(certificate))
  expect([read.checkIssued(ours!), read.verify(ours!.publicKey)]).toEqual([true, true])
  expect([read.checkIssued(theirs!), read.verify(theirs!.publicKey)]).toEqual([false, false])
})

test('every leaf certificate has its own key and serial number', async () => {
  const authority = await makeAuthority('one', VALIDITY)
  const [a, b] = [await leafOf(authority), await leafOf(authority)]
  expect(a.key).not.toBe(b.key)
  expect(new X509Certificate(a.certificate).serialNumber).not.toBe(
    new X509Certificate(b.certificate).serialNumber,
  )
})
