/**
 * Makes certificates (RFC 5280): a self-signed authority, and the leaf certificates that it issues. Only this file knows how
 * they are encoded; node:crypto reads them. Keys are P-256, signatures are ECDSA with SHA-256.
 */
import { createECDH, createPrivateKey, createPublicKey, hash, type KeyObject, webcrypto } from 'node:crypto'
import { isIP } from 'node:net'

import type * as Library from '@peculiar/x509'

export interface KeyAndCertificate {
  /** PEM (PKCS #8). */
  readonly key: string
  /** PEM. */
  readonly certificate: string
}

export interface Validity {
  readonly notBefore: Date
  readonly notAfter: Date
}

export interface LeafRequest extends Validity {
  readonly commonName: string
  /** IP addresses and DNS names. */
  readonly addresses: readonly string[]
  /** Whether a server, a client or either may use the certificate. */
  readonly uses: readonly ('server' | 'client')[]
}

const KEY = { name: 'ECDSA', namedCurve: 'P-256' } as const
const SIGNATURE = { name: 'ECDSA', hash: 'SHA-256' } as const
const USES = { server: 'serverAuth', client: 'clientAuth' } as const

/** The library loads slowly, and most commands only read certificates. */
async function library(): Promise<typeof Library> {
  await import('reflect-metadata')
  return import('@peculiar/x509')
}

/** Makes an authority that can issue leaf certificates, but no other authorities. The same seed gives the same key. */
export async function makeAuthority(
  commonName: string,
  validity: Validity,
  seed?: Buffer,
): Promise<KeyAndCertificate> {
  const x509 = await library()
  const own = seed === undefined ? undefined : keyFromSeed(seed)
  const keys = own
    ? {
        privateKey: own.toCryptoKey(KEY, true, ['sign']),
        publicKey: createPublicKey(own).toCryptoKey(KEY, true, ['verify']),
      }
    : await webcrypto.subtle.generateKey(KEY, true, ['sign', 'verify'])
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    ...validity,
    name: new x509.Name([{ CN: [commonName] }]),
    keys,
    signingAlgorithm: SIGNATURE,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  })
  return { key: await privatePem(keys.privateKey), certificate: pemOf(certificate) }
}

/** The seed must be a secret with 256 random bits. */
function keyFromSeed(seed: Buffer): KeyObject {
  // Without its first bit, each digest is below the order of the curve.
  const secret = hash('sha256', seed, 'buffer')
  secret[0] = (secret[0]! >> 1) | 1
  const pair = createECDH('prime256v1')
  pair.setPrivateKey(secret)
  const point = pair.getPublicKey()
  const [d, x, y] = [secret, point.subarray(1, 33), point.subarray(33)].map((part) =>
    part.toString('base64url'),
  )
  return createPrivateKey({ format: 'jwk', key: { kty: 'EC', crv: KEY.namedCurve, d: d!, x: x!, y: y! } })
}

/** Makes a new key, and issues a certificate for it. */
export async function issueLeaf(
  authority: KeyAndCertificate,
  { commonName, addresses, uses, notBefore, notAfter }: LeafRequest,
): Promise<KeyAndCertificate> {
  const x509 = await library()
  const keys = await webcrypto.subtle.generateKey(KEY, true, ['sign', 'verify'])
  const names = addresses.map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }) as const)
  const issuer = new x509.X509Certificate(authority.certificate)
  const certificate = await x509.X509CertificateGenerator.create({
    notBefore,
    notAfter,
    subject: new x509.Name([{ CN: [commonName] }]),
    issuer: issuer.subjectName,
    publicKey: keys.publicKey,
    signingKey: await signingKey(authority.key),
    signingAlgorithm: SIGNATURE,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension(uses.map((use) => x509.ExtendedKeyUsage[USES[use]])),
      // RFC 5280 forbids an empty list of names.
      ...(names.length === 0 ? [] : [new x509.SubjectAlternativeNameExtension(names)]),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
      await x509.AuthorityKeyIdentifierExtension.create(issuer),
    ],
  })
  return { key: await privatePem(keys.privateKey), certificate: pemOf(certificate) }
}

async function signingKey(pem: string): Promise<webcrypto.CryptoKey> {
  const der = createPrivateKey(pem).export({ type: 'pkcs8', format: 'der' })
  return webcrypto.subtle.importKey('pkcs8', der, KEY, false, ['sign'])
}

async function privatePem(key: webcrypto.CryptoKey): Promise<string> {
  const x509 = await library()
  return x509.PemConverter.encode(await webcrypto.subtle.exportKey('pkcs8', key), 'PRIVATE KEY').concat('\n')
}

function pemOf(certificate: Library.X509Certificate): string {
  return `${certificate.toString('pem')}\n`
}
