/** Turns Java's `sasl.*` settings into the client's login. */
import { ConfigError } from '../common/properties/config-error.ts'
import type { Environment } from '../common/properties/config-providers.ts'
import { filledOptions, type LoginModule, modulesInFile, parseJaas } from '../common/security/jaas.ts'
import type { ConnectionSettings } from './connection.ts'
import type { ClientProperties } from './properties.ts'

const MODULES = {
  PLAIN: 'plain.PlainLoginModule',
  'SCRAM-SHA-256': 'scram.ScramLoginModule',
  'SCRAM-SHA-512': 'scram.ScramLoginModule',
  OAUTHBEARER: 'oauthbearer.OAuthBearerLoginModule',
} as const

type Mechanism = keyof typeof MODULES
const MECHANISMS = Object.keys(MODULES) as readonly Mechanism[]

/** The login comes from `sasl.jaas.config`, or from the section KafkaClient of the JAAS file that KAFKA_OPTS names. Rejects with a ConfigError. */
export async function loginOf(
  properties: ClientProperties,
  environment: Environment,
): Promise<ConnectionSettings['login']> {
  const mechanism = mechanismOf(properties)
  const className = `org.apache.kafka.common.security.${MODULES[mechanism]}`
  const [place, options] = optionsOf(className, properties, environment['KAFKA_OPTS'] ?? '')
  if (mechanism === 'OAUTHBEARER')
    return (await import('./oauth/properties.ts')).bearerLoginOf(
      properties,
      options ?? new Map(),
      environment,
    )
  const [user, password] = [options?.get('username'), options?.get('password')]
  if (user === undefined || password === undefined)
    throw new ConfigError(
      `${place} needs a username and a password for ${mechanism}. Write: ${className} required username="…" password="…";`,
    )
  return { mechanism, user, password, isToken: options?.get('tokenauth')?.toLowerCase() === 'true' }
}

function mechanismOf(properties: ClientProperties): Mechanism {
  const advice = `Set sasl.mechanism to one of ${MECHANISMS.join(', ')}.`
  const text = properties.text('sasl.mechanism')
  if (!text)
    throw new ConfigError(`security.protocol asks for a login, and sasl.mechanism is missing. ${advice}`)
  if (text.toUpperCase() === 'GSSAPI')
    throw new ConfigError(`sasl.mechanism=GSSAPI is Kerberos, which this client does not have. ${advice}`)
  return properties.choice('sasl.mechanism', MECHANISMS)!
}

/** Also returns where the options come from, for messages. */
function optionsOf(
  className: string,
  properties: ClientProperties,
  kafkaOpts: string,
): [string, LoginModule['options'] | undefined] {
  const text = properties.text('sasl.jaas.config')
  const modules = text ? parseJaas(text, 'sasl.jaas.config') : modulesInFile(kafkaOpts, ['KafkaClient'])
  // Java's clients take the options of the first module, whatever its class.
  const module = modules.find((one) => one.className === className) ?? modules[0]
  if (text || module === undefined) return ['sasl.jaas.config', module?.options]
  return ['The section KafkaClient of the JAAS file in KAFKA_OPTS', filledOptions(module, kafkaOpts)]
}
