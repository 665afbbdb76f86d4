/**
 * Certificates for etcd members on this machine and for their clients: one authority, and one leaf for
 * 127.0.0.1.
 */
import { mkdir, writeFile } from 'node:fs/promises'
import path from 'node:path'

import { CertificateFiles } from '../../common/runtime/certificate-files.ts'
import { silentLogger } from '../../common/runtime/logger.ts'
import { issueLeaf, makeAuthority, type KeyAndCertificate } from '../../provision/certificates/x509.ts'

const HOUR_MS = 3_600_000

/** Paths of PEM files. */
export interface TlsPaths {
  /** The authority's certificate. */
  readonly trust: string
  /** A private key with its certificate. */
  readonly own: string
}

/** Makes an authority and a leaf for a server and client on 127.0.0.1. */
export async function makeTls(folder: string): Promise<TlsPaths & { authority: KeyAndCertificate }> {
  await mkdir(folder, { recursive: true })
  const authority = await makeAuthority('tests', validity())
  const [trust, own] = [path.join(folder, 'ca.pem'), path.join(folder, 'own.pem')]
  await writeFile(trust, authority.certificate)
  await writeLeaf(authority, own)
  return { trust, own, authority }
}

/** Writes a new key, and a certificate for it from this authority. */
export async function writeLeaf(authority: KeyAndCertificate, file: string): Promise<void> {
  const leaf = await issueLeaf(authority, {
    ...validity(),
    commonName: 'test',
    addresses: ['127.0.0.1'],
    uses: ['server', 'client'],
  })
  await writeFile(file, leaf.key + leaf.certificate, { mode: 0o600 })
}

/** The certificates as a broker reads them. Without `own`, the broker shows no certificate to the members. */
export function certificateFiles({ trust, own }: Partial<TlsPaths>): CertificateFiles {
  return new CertificateFiles({
    ...(trust !== undefined && { trust: { key: 'quorum.ssl.truststore.location', path: trust } }),
    ...(own !== undefined && { own: { key: 'quorum.ssl.keystore.location', path: own } }),
    logger: silentLogger,
  })
}

function validity(): { notBefore: Date; notAfter: Date } {
  const now = Date.now()
  return { notBefore: new Date(now - HOUR_MS), notAfter: new Date(now + 24 * HOUR_MS) }
}
