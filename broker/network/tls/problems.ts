/** Explains why a client's TLS handshake has failed, and what to do. */
import type { X509Certificate } from 'node:crypto'
import { STRONG_ENOUGH, TOO_WEAK } from '../../../common/security/weak-keys.ts'

const REASONS = {
  'plain text': 'the client speaks PLAINTEXT; set its security.protocol to the protocol of this listener',
  'old protocol': 'the client offers no protocol version of ssl.enabled.protocols; update the client',
  'no shared cipher': "the client offers no cipher suite that fits ssl.cipher.suites and the broker's key",
  distrusted:
    "the client refuses the broker's certificate; give it the certificate of this cluster's CA, and an address that the broker's certificate names",
  'our certificate expired':
    "the client says that the broker's certificate has expired; renew it, or check the client's clock",
  'hung up': "the client closed the connection; it may not trust this cluster's CA",
  'no certificate':
    'the client has shown no certificate; give it a keystore with a certificate from a CA in the truststore',
  expired: "the client's certificate has expired; renew it",
  'not yet valid': "the client's certificate is not valid yet; check the clocks",
  'foreign authority': "the client's certificate is from another CA; add that CA to the truststore",
  'wrong purpose':
    "the client's certificate is not meant for clients; issue it with the extended key usage clientAuth",
  'too weak': `the client's certificate is too weak; issue a new one: ${STRONG_ENOUGH}`,
  'not a broker':
    'this listener accepts only brokers (inter.broker.certificate.name); use the port for clients',
  timeout: 'the client has not finished the handshake in time',
  'too many': 'too many handshakes are unfinished, and this was the oldest',
  other: 'OpenSSL has refused the handshake',
} as const

export type HandshakeProblem = keyof typeof REASONS

/** By the error codes of OpenSSL and the system. The first match counts. */
const CODES: readonly (readonly [RegExp, HandshakeProblem])[] = [
  [/UNSUPPORTED_PROTOCOL|VERSION_TOO_LOW|ALERT_PROTOCOL_VERSION/, 'old protocol'],
  [/NO_SHARED|NO_SUITABLE/, 'no shared cipher'],
  [/ALERT_CERTIFICATE_EXPIRED/, 'our certificate expired'],
  [/ALERT_(UNKNOWN_CA|CERTIFICATE_UNKNOWN|BAD_CERTIFICATE|DECRYPT_ERROR)/, 'distrusted'],
  [/ECONNRESET|EPIPE|UNEXPECTED_EOF/, 'hung up'],
  [/DID_NOT_RETURN_A_CERTIFICATE/, 'no certificate'],
  [/CERT_HAS_EXPIRED/, 'expired'],
  [/CERT_NOT_YET_VALID/, 'not yet valid'],
  [/UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)|SELF_SIGNED|CERT_SIGNATURE_FAILURE/, 'foreign authority'],
  [/INVALID_PURPOSE/, 'wrong purpose'],
  [TOO_WEAK, 'too weak'],
]

interface Details {
  readonly code?: string
  readonly certificate?: X509Certificate | undefined
}

export class HandshakeError extends Error {
  override readonly name = 'HandshakeError'
  readonly problem: HandshakeProblem
  readonly details: Details

  constructor(problem: HandshakeProblem, details: Details = {}) {
    super(REASONS[problem])
    this.problem = problem
    this.details = details
  }
}

export function problemOf(error: NodeJS.ErrnoException, certificate?: X509Certificate): HandshakeError {
  const code = error.code === undefined || error.code === 'UNSPECIFIED' ? error.message : error.code
  return new HandshakeError(CODES.find(([codes]) => codes.test(code))?.[1] ?? 'other', { code, certificate })
}

/** Names a certificate in a log line. An empty name is undefined in Node. */
export function certificateFields({ subject, issuer, validToDate }: Partial<X509Certificate>): object {
  return {
    subject: subject?.replaceAll('\n', ', '),
    issuer: issuer?.replaceAll('\n', ', '),
    expires: validToDate?.toJSON(),
  }
}
