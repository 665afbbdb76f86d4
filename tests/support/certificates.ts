/** Authorities and certificates for tests. Each takes a few milliseconds. */
import {
  issueLeaf,
  type KeyAndCertificate,
  type LeafRequest,
  makeAuthority,
  type Validity,
} from '../../provision/certificates/x509.ts'

const DAY_MS = 86_400_000

/** The fields have the names of the options of node:tls: `connect({ port, ...leaf })`. */
export interface TestLeaf {
  readonly key: string
  readonly cert: string
  /** The certificate of the authority. */
  readonly ca: string
}

export interface TestAuthority extends KeyAndCertificate {
  /** By default the certificate is valid for a year, for servers on loopback and for clients. */
  issue(commonName: string, request?: Partial<LeafRequest>): Promise<TestLeaf>
}

/** A validity that ends in this many days. With a negative number, it has ended. */
export function endingIn(days: number): Validity {
  return { notBefore: new Date(Date.now() - 100 * DAY_MS), notAfter: new Date(Date.now() + days * DAY_MS) }
}

export async function testAuthority(name = 'test authority', days = 3_650): Promise<TestAuthority> {
  const authority = await makeAuthority(name, endingIn(days))
  return {
    ...authority,
    async issue(commonName, request) {
      const { key, certificate } = await issueLeaf(authority, {
        commonName,
        addresses: ['127.0.0.1', 'localhost'],
        uses: ['server', 'client'],
        ...endingIn(365),
        ...request,
      })
      return { key, cert: certificate, ca: authority.certificate }
    },
  }
}

/** The settings of a broker or a Java client that shows this certificate and trusts its authority. Each is one line. */
export function tlsSettings({ key, cert, ca }: TestLeaf): Record<string, string> {
  return {
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.key': key.replaceAll('\n', ' '),
    'ssl.keystore.certificate.chain': cert.replaceAll('\n', ' '),
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.certificates': ca.replaceAll('\n', ' '),
  }
}
