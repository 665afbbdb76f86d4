/**
 * TLS checks certificates by the real clock, which `clock.ts` cannot set back. So a sample's own authorities sign its
 * certificates again, for all times. Keys, names and extensions stay as the release made them.
 */
import 'reflect-metadata'
import { createPrivateKey, webcrypto } from 'node:crypto'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { X509Certificate, X509CertificateGenerator } from '@peculiar/x509'

import { certificatesIn } from '../../../common/runtime/pem.ts'

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const

/** Changes each PEM file in the unpacked sample. */
export async function makeTimeless(folder: string): Promise<void> {
  const files = globSync(['*.pem', '.brokerkit/**/*.pem'], { cwd: folder }).map((name) => {
    const text = readFileSync(path.join(folder, name), 'utf8')
    return { name, text, pem: certificatesIn(text)[0]! }
  })
  const authorities = files.filter(({ name }) => name.endsWith('authority.pem'))
  // Files that had the same certificate must get the same new one.
  for (const [pem, holders] of Map.groupBy(files, (file) => file.pem)) {
    const old = new X509Certificate(pem)
    const issuer = authorities.find((one) => new X509Certificate(one.pem).subject === old.issuer)!
    const key = createPrivateKey(issuer.text).export({ type: 'pkcs8', format: 'der' })
    const timeless = await X509CertificateGenerator.create({
      serialNumber: old.serialNumber,
      subject: old.subjectName,
      issuer: old.issuerName,
      publicKey: old.publicKey,
      extensions: old.extensions,
      notBefore: new Date('1970-01-02'),
      notAfter: new Date('9999-01-01'),
      signingAlgorithm: ALGORITHM,
      signingKey: await webcrypto.subtle.importKey('pkcs8', key, ALGORITHM, false, ['sign']),
    })
    for (const { name, text } of holders)
      writeFileSync(path.join(folder, name), text.replace(pem.trim(), timeless.toString('pem').trim()))
  }
}
