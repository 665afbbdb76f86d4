/**
 * Finds mistakes in the security settings when the broker starts. The broker does not start if it would be less secure
 * than its settings ask for, or if it could serve nobody. Other mistakes go to the log.
 */
import type { X509Certificate } from 'node:crypto'
import type { Config } from '../config/config.ts'
import { ConfigError } from '../../common/properties/config-error.ts'
import { splitKey } from '../config/listener-keys.ts'
import { type ListenerConfig, nameAmong, usesSasl, usesTls } from '../config/listeners.ts'
import type { ClusterMetadata } from '../metadata/cluster-metadata.ts'
import { CLUSTER_NAME } from '../../common/protocol/acl-codes.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { ANONYMOUS } from './access.ts'
import { Authorizer, hasAuthorizer } from './authorizer.ts'

const AUTHORIZERS = [
  'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'kafka.security.authorizer.AclAuthorizer',
  'kafka.security.auth.SimpleAclAuthorizer',
]
const WITHOUT_ACLS =
  'Earlier releases ignored authorizer.class.name. To run without ACLs as they did, remove that line'

/** Returns warnings. Throws ConfigError. */
export function checkSecuritySettings(config: Config): string[] {
  const authorizer = config.get('authorizer.class.name')
  if (authorizer !== '' && !AUTHORIZERS.includes(authorizer)) {
    throw new ConfigError(
      `authorizer.class.name=${authorizer}: this broker cannot load Java classes. To use ACLs, set ${AUTHORIZERS[0]}. ${WITHOUT_ACLS}`,
    )
  }
  // Another class may give users other names, and then ACLs would apply to the wrong users.
  const builder = [...config.others].find(
    ([key, value]) =>
      key.endsWith('principal.builder.class') && !/^$|\.DefaultKafkaPrincipalBuilder$/.test(value.trim()),
  )
  if (builder !== undefined && config.hasSecureListener)
    throw new ConfigError(
      `${builder[0]}: this broker cannot load Java classes; remove the line, and use ssl.principal.mapping.rules`,
    )
  return [...checkInterBroker(config), ...superUserMistakes(config), ...idleSettings(config)]
}

function interBrokerListener(config: Config): ListenerConfig {
  return config.listeners.find(({ name }) => name === config.interBrokerListener)!
}

function* checkInterBroker(config: Config): Generator<string> {
  const { name, securityProtocol } = interBrokerListener(config)
  const found = `the inter-broker listener ${name} uses ${securityProtocol}; set inter.broker.listener.name`
  if (config.isForBrokersOnly(name) && securityProtocol !== 'SSL')
    throw new ConfigError(`inter.broker.certificate.name needs SSL, but ${found}`)
  const wanted = config.get('security.inter.broker.protocol')
  if (wanted === 'PLAINTEXT' || wanted === securityProtocol) return
  const mistake = `security.inter.broker.protocol is ${wanted}, but ${found}`
  if (config.hasSecureListener) throw new ConfigError(mistake)
  yield mistake
}

function* superUserMistakes(config: Config): Generator<string> {
  const principals = config
    .get('super.users')
    .split(';')
    .map((one) => one.trim())
    .filter(Boolean)
  if (principals.length > 0 && !hasAuthorizer(config))
    yield 'super.users has no effect: without authorizer.class.name, every client may do everything'
  for (const principal of principals) {
    if (/,\s*User:/.test(principal))
      yield `super.users: "${principal}" is one user; separate users with semicolons`
    else if (!principal.startsWith('User:'))
      yield `super.users: "${principal}" matches nobody; write User:NAME`
    else if (/[^\\], +[A-Z]+=/.test(principal))
      yield `super.users: "${principal}" matches no certificate; remove the blanks after the commas`
    else if (principal === 'User:ANONYMOUS')
      yield 'super.users has User:ANONYMOUS: every client without a login or a certificate may do everything'
  }
}

/** Settings that look like protection and give none. */
function* idleSettings(config: Config): Generator<string> {
  const { listeners } = config
  for (const setting of config.givenNames) {
    const { scope, key = setting } = splitKey(setting) ?? {}
    const [kind, uses] = key.startsWith('ssl.') ? ['TLS', usesTls] : ['SASL', usesSasl]
    if (scope === undefined && !/^(ssl|sasl)\./.test(key)) continue
    const meant = listeners.filter(
      ({ name }) => scope === undefined || `${scope}.`.startsWith(`${name.toLowerCase()}.`),
    )
    if (!meant.some(({ securityProtocol }) => uses(securityProtocol)))
      yield `${setting} has no effect: no listener${scope === undefined ? '' : ' of that name'} uses ${kind}`
  }
  for (const listener of listeners) {
    if (
      listener.securityProtocol === 'SASL_SSL' &&
      config.ofListener(listener.name).get('ssl.client.auth') !== config.clientAuthOf(listener)
    )
      yield `ssl.client.auth has no effect on ${listener.name}: set listener.name.${listener.name.toLowerCase()}.ssl.client.auth`
  }
  for (const name of config.get('security.optional.listeners')) {
    const listener = nameAmong(listeners, name)
    if (listener === undefined || !config.mayBeOptional(listener))
      yield `security.optional.listeners: ${name} is not a client listener`
  }
}

interface BrokerRightsOptions {
  readonly config: Config
  readonly metadata: ClusterMetadata
  /** The certificate that this broker shows to other brokers. */
  readonly certificate: X509Certificate | undefined
  readonly logger: Logger
}

/** Checks that brokers may replicate. Rejects with ConfigError if no client could give them that right either. */
export async function checkBrokerRights({
  config,
  metadata,
  certificate,
  logger,
}: BrokerRightsOptions): Promise<void> {
  const listener = interBrokerListener(config)
  if (!hasAuthorizer(config) || config.isForBrokersOnly(listener.name)) return
  const user = await userOfBrokers(config, listener, certificate)
  const authorizer = new Authorizer({ config, metadata, onRefusal: () => {} })
  const access = authorizer.accessOf({ ...ANONYMOUS, user }, listener.advertisedHost)
  const mayReplicate = access.has('clusterAction', 'Cluster', CLUSTER_NAME)
  authorizer.close()
  if (mayReplicate) return
  if (!config.hasSecureListener && metadata.image.acls.size === 0) {
    throw new ConfigError(
      `authorizer.class.name would refuse every client and broker: all listeners are PLAINTEXT, and User:ANONYMOUS has no permissions. To use ACLs, see docs/security/tls.md. ${WITHOUT_ACLS}`,
    )
  }
  const advice =
    user === ANONYMOUS.user
      ? 'give brokers a listener with SSL, and set inter.broker.certificate.name'
      : 'add the principal of each broker to super.users'
  logger.error(
    { listener: listener.name, principal: `User:${user}`, advice },
    'brokers cannot replicate: they lack the permission ClusterAction',
  )
}

async function userOfBrokers(
  config: Config,
  listener: ListenerConfig,
  certificate: X509Certificate | undefined,
): Promise<string> {
  if (usesSasl(listener.securityProtocol)) {
    const { jaasOptions } = await import('./sasl/jaas.ts')
    const options = jaasOptions(config, listener.name, config.get('sasl.mechanism.inter.broker.protocol'))
    return options.get('username') ?? ANONYMOUS.user
  }
  if (certificate === undefined || config.clientAuthOf(listener) === 'none') return ANONYMOUS.user
  const { loadPrincipalRules } = await import('./principal-rules.ts')
  const principalOf = await loadPrincipalRules(
    config.ofListener(listener.name).get('ssl.principal.mapping.rules'),
  )
  return principalOf(certificate) ?? ANONYMOUS.user
}
