/** What to change when TLS or a login fails. The advice names the settings of Kafka's Java clients. */
import type { X509Certificate } from 'node:crypto'
import { KafkaError } from '../common/protocol/errors.ts'
import type { ClientLogin } from '../common/security/log-in.ts'
import { STRONG_ENOUGH, TOO_WEAK } from '../common/security/weak-keys.ts'
import { TlsError } from './errors.ts'

/** A broker that expects something else just closes the connection. These are the likely reasons at each step. */
export const HINTS = {
  needsTls: ' If the broker expects TLS, set security.protocol=SSL or SASL_SSL.',
  needsPlainText: ' If the broker expects plain text, set security.protocol=PLAINTEXT or SASL_PLAINTEXT.',
  needsCertificate:
    " If the broker expects a client's certificate, set ssl.keystore.location to one that it trusts.",
  needsLogin: {
    plain:
      ' If the broker expects a login, set security.protocol=SASL_PLAINTEXT, sasl.mechanism and sasl.jaas.config.',
    tls: ' If the broker expects a login, set security.protocol=SASL_SSL, sasl.mechanism and sasl.jaas.config.',
  },
} as const

/** The advice for each code or reason of Node's errors. The first row that fits counts. */
const TLS_ADVICE: readonly (readonly [RegExp, string])[] = [
  [
    /ALERT_UNSUPPORTED_CERTIFICATE/,
    'Set ssl.keystore.location to a certificate with the extended key usage clientAuth.',
  ],
  [
    /ALERT_(CERTIFICATE_|BAD_CERTIFICATE|UNKNOWN_CA)/,
    "Set ssl.keystore.location to a valid client's certificate that the broker trusts.",
  ],
  [
    /ALERT_PROTOCOL_VERSION|UNSUPPORTED_PROTOCOL/,
    'Set ssl.enabled.protocols to a version that the broker has.',
  ],
  [
    /ALERT_HANDSHAKE_FAILURE/,
    "Check ssl.cipher.suites, and whether the broker expects a client's certificate in ssl.keystore.location.",
  ],
  [/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/, HINTS.needsPlainText.trim()],
  [
    /ALTNAME/,
    'Use a name that the certificate has. To turn this check off, set ssl.endpoint.identification.algorithm to an empty value.',
  ],
  [
    /CERT_HAS_EXPIRED|CERT_NOT_YET_VALID/,
    "Renew the broker's certificate, or check the clock of this machine.",
  ],
  [
    /SELF_SIGNED|UNABLE_TO_|CERT_SIGNATURE|UNTRUSTED/,
    "Set ssl.truststore.location to the CA that has signed the broker's certificate.",
  ],
  [
    TOO_WEAK,
    `Give the broker a new certificate: ${STRONG_ENOUGH}. Until then, see "Older keys and certificates" in docs/security/tls.md.`,
  ],
]

/** Adds the client's certificate to advice about the keystore. Java picks one of several keys, and Node cannot. */
export function withCertificate(advice: string, own: X509Certificate | undefined): string {
  if (own === undefined || !advice.includes('ssl.keystore.location')) return advice
  const names = `"${own.subject ?? ''}", issued by "${own.issuer}"`.replaceAll('\n', ', ')
  return `${advice} The client uses the first key of its keystore: ${names}.`
}

export function tlsFailure(address: string, code: string, message: string, own?: X509Certificate): TlsError {
  // Node's advice about its own options does not apply here.
  const reason = /SSL routines:[^:]*:([^:]+)/.exec(message)?.[1] ?? message.replace(/; if the root CA.*/s, '')
  const advice = TLS_ADVICE.find(([codes]) => codes.test(code) || codes.test(reason))?.[1] ?? ''
  return new TlsError(
    `The TLS handshake with ${address} failed: ${reason.trim()}. ${withCertificate(advice, own)}`.trim(),
  )
}

const OUTSIDE_ASCII =
  ' Java reads characters outside ASCII in properties files differently. Write them like \\u00fc in the files of the broker and of all its clients.'

/** Adds advice to the broker's refusal of a login. Returns other errors as they are. */
export function loginFailure(error: unknown, address: string, login: ClientLogin): unknown {
  if (!(error instanceof KafkaError)) return error
  const saying = (text: string): KafkaError => new KafkaError(error.error, text)
  const reason = error.text.replace(/\.$/, '')
  if (error.error === 'UNSUPPORTED_SASL_MECHANISM')
    return saying(`${address} refuses ${login.mechanism}: ${reason}. Change sasl.mechanism.`)
  if (error.error === 'ILLEGAL_SASL_STATE')
    return saying(
      `The broker at ${address} expects no login. Set security.protocol=PLAINTEXT or SSL, or use another port.`,
    )
  if (error.error !== 'SASL_AUTHENTICATION_FAILED') return error
  if (login.mechanism === 'OAUTHBEARER')
    return saying(`${reason}. Check that the token is meant for this cluster.`)
  const what = login.isToken
    ? 'that the token in sasl.jaas.config is still valid'
    : 'the username and the password in sasl.jaas.config'
  const encoding = /\P{ASCII}/u.test(login.user + login.password) ? OUTSIDE_ASCII : ''
  return saying(`${reason}. Check ${what}.${encoding}`)
}
