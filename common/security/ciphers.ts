/** Translates `ssl.enabled.protocols` and `ssl.cipher.suites` from the names of Java into the options of OpenSSL. */
import { getCiphers, type SecureContextOptions } from 'node:tls'
import { ConfigError } from '../properties/config-error.ts'

type CipherKey = 'ssl.enabled.protocols' | 'ssl.cipher.suites'

interface CipherSettings {
  get(key: CipherKey): readonly string[]
  nameOf(key: CipherKey): string
}

const VERSIONS = ['TLSv1.2', 'TLSv1.3'] as const

/** AES-128 is first, because it costs the least processor time. */
const DEFAULT_SUITES = [
  'TLS_AES_128_GCM_SHA256',
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
  ...['AES128-GCM-SHA256', 'AES256-GCM-SHA384', 'CHACHA20-POLY1305'].flatMap((cipher) => [
    `ECDHE-ECDSA-${cipher}`,
    `ECDHE-RSA-${cipher}`,
  ]),
]

/**
 * The groups for the key exchange: first the post-quantum groups, then the cheap ones. A client sends keys
 * for the groups with a star. A server picks from the first part, between slashes, of which the client knows a group.
 *
 * Node's own list has P-384 before X25519. A Java client then needs a second round trip and three times the processor
 * time for a handshake, and a client on Node makes a P-384 key for each connection. OpenSSL before 3.5 cannot read
 * this list, and prefers X25519 anyway.
 */
export const KEY_EXCHANGE = /^3\.[0-4]\./.test(process.versions.openssl)
  ? 'auto'
  : '*X25519MLKEM768:SecP384r1MLKEM1024/*X25519:P-256/P-384:P-521'

/** Leaves out old versions and unknown suites. Throws ConfigError if nothing is left. */
export function cipherOptions(settings: CipherSettings): SecureContextOptions {
  const protocols = settings.get('ssl.enabled.protocols')
  const enabled = VERSIONS.filter((version) => protocols.length === 0 || protocols.includes(version))
  if (enabled.length === 0)
    throw new ConfigError(`${settings.nameOf('ssl.enabled.protocols')} must name ${VERSIONS.join(' or ')}`)
  const given = settings.get('ssl.cipher.suites')
  const suites = given.length === 0 ? DEFAULT_SUITES : given.flatMap((name) => openSslName(name) ?? [])
  // As in Java, a version without a suite is off. OpenSSL would use its own suites.
  const versions = enabled.filter((version) =>
    suites.some((suite) => suite.startsWith('TLS_') === (version === 'TLSv1.3')),
  )
  if (versions.length === 0) {
    throw new ConfigError(
      `${settings.nameOf('ssl.cipher.suites')} names no suite that this broker has for ${enabled.join(' or ')}; remove the setting to use the default`,
    )
  }
  return {
    minVersion: versions[0],
    maxVersion: versions.at(-1),
    ciphers: suites.join(':'),
    honorCipherOrder: true,
    ecdhCurve: KEY_EXCHANGE,
    dhparam: 'auto',
  }
}

/** TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256 becomes ECDHE-RSA-AES128-SHA256. Undefined if OpenSSL lacks the suite. */
export function openSslName(suite: string): string | undefined {
  const name = suite.includes('_WITH_')
    ? suite.replaceAll(/^TLS_(RSA_)?|WITH_|CBC_|(?<=AES)_|(?<=POLY1305)_SHA256/g, '').replaceAll('_', '-')
    : suite.toUpperCase()
  return getCiphers().includes(name.toLowerCase()) ? name : undefined
}
