/** Turns Java's `ssl.*` and `sasl.*` settings into options of the client. Keystores may be PEM, PKCS12 or JKS. */
import type { ConnectionOptions as TlsOptions } from 'node:tls'

import { ConfigError } from '../broker/config/config-error.ts'
import type { SettingsOfListener } from '../broker/config/listener-keys.ts'
import { readKeystore, readTruststore } from '../broker/network/tls/keystores.ts'
import { parseJaas } from '../broker/security/sasl/jaas.ts'
import type { ConnectionSettings } from './connection.ts'
import type { ClientProperties } from './properties.ts'

export async function tlsOf(properties: ClientProperties): Promise<TlsOptions> {
  const settings = {
    get: (key) => properties.text(key) ?? (key.endsWith('.type') ? 'JKS' : null),
    nameOf: (key) => key,
  } as SettingsOfListener
  const [own, trusted] = await Promise.all([readKeystore(settings), readTruststore(settings)])
  return {
    ...(trusted && { ca: trusted.map(String) }),
    ...(own && { key: own.key.export({ type: 'pkcs8', format: 'pem' }), cert: own.chain.join('') }),
    ...(properties.text('ssl.endpoint.identification.algorithm') === '' && {
      checkServerIdentity: () => undefined,
    }),
  }
}

export function loginOf(properties: ClientProperties): ConnectionSettings['login'] {
  const mechanism = properties.choice('sasl.mechanism', ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'])
  if (mechanism === undefined)
    throw new ConfigError('security.protocol asks for a login, so set sasl.mechanism.')
  const options = parseJaas(properties.text('sasl.jaas.config') ?? '', 'sasl.jaas.config')[0]?.options
  const [user, password] = [options?.get('username'), options?.get('password')]
  if (user === undefined || password === undefined)
    throw new ConfigError(`sasl.jaas.config must have a username and a password for ${mechanism}.`)
  return { mechanism, user, password, isToken: options?.get('tokenauth') === 'true' }
}
