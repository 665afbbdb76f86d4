import { rmSync, writeFileSync } from 'node:fs'

import { loadConfig, type Config } from '../../../broker/config/config.ts'
import {
  quorumCertificateExpiries,
  quorumCertificates,
} from '../../../broker/metadata/quorum-certificates.ts'
import type { CertificateFiles } from '../../../common/runtime/certificate-files.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { makeAuthority } from '../../../provision/certificates/x509.ts'
import { makeTls } from '../../support/tls-etcd.ts'

const folder = tempFolder()

function configOf(settings: Readonly<Record<string, string>>): Config {
  return loadConfig({
    'node.id': '1',
    'quorum.connect': '10.0.1.11:2379',
    'log.dirs': '/logs',
    ...settings,
  })
}

function certificates(settings: Readonly<Record<string, string>>): CertificateFiles | undefined {
  return quorumCertificates(configOf(settings), silentLogger)
}

test('uses no TLS unless quorum.ssl.client.enable is true', () => {
  expect(certificates({})).toBeUndefined()
  expect(certificates({ 'quorum.ssl.client.enable': 'false' })).toBeUndefined()
})

test('refuses certificate files if quorum.ssl.client.enable is false', () => {
  expect(() => certificates({ 'quorum.ssl.keystore.location': '/own.pem' })).toThrow(
    'quorum.ssl.keystore.location=/own.pem is for TLS, but quorum.ssl.client.enable is false',
  )
})

test('reads the configured certificate files, and names the setting of a missing one', async () => {
  const { trust, own } = await makeTls(folder('tls'))
  const locations = { 'quorum.ssl.truststore.location': trust, 'quorum.ssl.keystore.location': own }
  expect(certificates({ 'quorum.ssl.client.enable': 'true', ...locations })).toBeDefined()
  const missing = { ...locations, 'quorum.ssl.keystore.location': '/nowhere/own.pem' }
  expect(() => certificates({ 'quorum.ssl.client.enable': 'true', ...missing })).toThrow(
    /^quorum\.ssl\.keystore\.location=\/nowhere\/own\.pem cannot be read: ENOENT/,
  )
})

test('returns when the first certificate in each file expires, and reads the files each time', async () => {
  const { trust, own, authority } = await makeTls(folder('tls'))
  const config = configOf({
    'quorum.ssl.client.enable': 'true',
    'quorum.ssl.truststore.location': trust,
    'quorum.ssl.keystore.location': own,
  })
  expect(quorumCertificateExpiries(config).map(([kind]) => kind)).toEqual(['own', 'trusted'])
  const [notBefore, notAfter] = [new Date('2020-01-01T00:00:00Z'), new Date('2021-01-01T00:00:00Z')]
  const former = await makeAuthority('former', { notBefore, notAfter })
  writeFileSync(trust, authority.certificate + former.certificate)
  expect(new Map(quorumCertificateExpiries(config)).get('trusted')).toBe(notAfter.getTime())
  rmSync(own)
  expect(quorumCertificateExpiries(config).map(([kind]) => kind)).toEqual(['trusted'])
  expect(quorumCertificateExpiries(configOf({}))).toEqual([])
})
