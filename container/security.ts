/**
 * Turns the images' own variables for TLS and logins into settings. It throws a ConfigError if the broker would start
 * open although the variables have users or keys. It never makes up a password, as Bitnami's image does.
 */
import { ConfigError } from '../common/properties/config-error.ts'
import { type Config, loadConfig } from '../broker/config/config.ts'
import { listOf } from '../broker/config/kafka-node.ts'
import { prefixedKey } from '../broker/config/listener-keys.ts'
import { usesSasl, usesTls } from '../broker/config/listeners.ts'
import { pemBlocks } from '../common/runtime/text-file.ts'
import { isScramMechanism } from '../common/security/scram.ts'
import type { FirstPassword } from '../broker/security/first-users.ts'
import { dotted } from './listeners.ts'
import type { Machine } from './machine.ts'
import { readValue, type Settings, variableOf } from './variables.ts'

const APACHE_SECRETS = '/etc/kafka/secrets'
const BITNAMI_FOLDERS = ['/opt/bitnami/kafka/config', '/bitnami/kafka/config']
const BITNAMI_CERTIFICATES = BITNAMI_FOLDERS.map((folder) => `${folder}/certs`)
const BITNAMI_USER = 'user'
const BITNAMI_MECHANISMS = 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512'
const OF_LISTENERS =
  /^(advertised\.)?listeners$|^listener\.security|^inter\.broker\.listener|^security\.inter/

type Listeners = Pick<Config, 'listeners' | 'interBrokerListener'>
type Login = readonly [user: string, password: string]

/** Returns the users that a new cluster begins with. */
export function completeSecurity(settings: Settings, machine: Machine): FirstPassword[] {
  const ofListeners = [...settings].filter(([key]) => OF_LISTENERS.test(key))
  const config = loadConfig(
    { ...Object.fromEntries(ofListeners), 'node.id': '0', 'quorum.connect': 'unused:1' },
    { file: 'variables' },
  )
  if (!config.hasSecureListener) refuseCredentials(settings)
  takeApacheStores(settings, machine)
  takeBitnamiStores(settings, config, machine)
  return takeBitnamiUsers(settings, config)
}

/** Bitnami's image finds a JAAS file by its name. A file in KAFKA_OPTS wins. */
export function unnamedJaasFile(settings: Settings, machine: Machine): string | undefined {
  if (settings.get('opts')?.includes('java.security.auth.login.config')) return undefined
  return BITNAMI_FOLDERS.map((folder) => `${machine.root}${folder}/kafka_jaas.conf`).find((file) =>
    machine.exists(file),
  )
}

function refuseCredentials(settings: Settings): void {
  const key = [...settings.keys()].find((one) =>
    /^certificate\.password$|ssl\.keystore\.(filename|location|key)$|\.plain\.sasl\.jaas\.config$/.test(one),
  )
  if (key !== undefined) throw withoutListener(key, 'SSL or SASL_SSL')
}

function withoutListener(key: string, protocols: string): ConfigError {
  return new ConfigError(
    `${variableOf(key)} is set, but no listener uses it, so clients would get in without it. Give a listener the protocol ${protocols} in KAFKA_LISTENER_SECURITY_PROTOCOL_MAP, or remove the variable.`,
  )
}

/** Apache's and Confluent's images name files in one folder. Each password is in a file, too. */
function takeApacheStores(settings: Settings, machine: Machine): void {
  const take = (key: string): string | undefined => {
    const name = settings.take(key)
    return name === undefined ? undefined : `${machine.root}${APACHE_SECRETS}/${name}`
  }
  for (const store of ['keystore', 'truststore']) {
    const file = take(`ssl.${store}.filename`)
    if (file !== undefined) settings.set(`ssl.${store}.location`, file)
  }
  for (const what of ['keystore', 'truststore', 'key']) {
    const key = `ssl.${what}.credentials`
    const file = take(key)
    if (file !== undefined) settings.set(`ssl.${what}.password`, readValue(file, variableOf(key), machine))
  }
}

/** Bitnami's image finds its files by fixed names, and asks clients for certificates unless a variable turns that off. */
function takeBitnamiStores(settings: Settings, { listeners }: Listeners, machine: Machine): void {
  const [type = 'JKS', password] = [
    settings.take('tls.type')?.toUpperCase(),
    settings.take('certificate.password'),
  ]
  const [clientAuth, namedTruststore] = [
    settings.take('tls.client.auth'),
    settings.take('tls.truststore.file'),
  ]
  const secured = listeners.filter(({ securityProtocol }) => usesTls(securityProtocol))
  if (secured.length === 0) return
  settings.setDefault('ssl.client.auth', clientAuth)
  for (const { name } of secured)
    settings.setDefault(
      prefixedKey(name, 'ssl.client.auth'),
      settings.take(`tls.${dotted(name)}.client.auth`),
    )
  if ([...settings.keys()].some((key) => /ssl\.keystore\.(location|key)$/.test(key))) return
  if (type !== 'JKS' && type !== 'PEM') throw new ConfigError(`KAFKA_TLS_TYPE=${type}: must be JKS or PEM`)
  const find = (name: string): string => {
    const file = BITNAMI_CERTIFICATES.map((folder) => `${machine.root}${folder}/${name}`).find((one) =>
      machine.exists(one),
    )
    if (file !== undefined) return file
    throw new ConfigError(
      `The listener ${secured[0]!.name} uses TLS, but ${name} is missing. Mount it in ${BITNAMI_CERTIFICATES.join(' or ')}, or name a file in ${APACHE_SECRETS} with KAFKA_SSL_KEYSTORE_FILENAME.`,
    )
  }
  if (type === 'PEM') {
    settings.set(
      'ssl.keystore.key',
      readValue(find('kafka.keystore.key'), 'KAFKA_TLS_TYPE', machine, pemBlocks),
    )
    settings.set(
      'ssl.keystore.certificate.chain',
      readValue(find('kafka.keystore.pem'), 'KAFKA_TLS_TYPE', machine, pemBlocks),
    )
  } else {
    settings.set('ssl.keystore.location', find('kafka.keystore.jks'))
    for (const store of ['keystore', 'truststore']) settings.setDefault(`ssl.${store}.password`, password)
  }
  if (!settings.has('ssl.truststore.location') && !settings.has('ssl.truststore.certificates'))
    settings.set('ssl.truststore.location', namedTruststore ?? find(`kafka.truststore.${type.toLowerCase()}`))
  for (const store of ['keystore', 'truststore']) settings.setDefault(`ssl.${store}.type`, type)
  settings.setDefault('ssl.key.password', password)
  settings.setDefault('ssl.client.auth', 'required')
}

function takeBitnamiUsers(
  settings: Settings,
  { listeners, interBrokerListener }: Listeners,
): FirstPassword[] {
  const withLogins = listeners
    .filter(({ securityProtocol }) => usesSasl(securityProtocol))
    .map(({ name }) => name)
  const key = ['client.users', 'client.passwords'].find((one) => settings.has(one))
  if (key !== undefined && withLogins.length === 0) throw withoutListener(key, 'SASL_PLAINTEXT or SASL_SSL')
  const clients = takeClients(settings)
  const broker = takeBrokerLogin(settings, clients)
  if (withLogins.length === 0 || (clients.length === 0 && broker === undefined)) return []
  settings.setDefault('sasl.enabled.mechanisms', BITNAMI_MECHANISMS)
  const scram = new Set<string>()
  for (const name of withLogins) {
    const own = name === interBrokerListener ? broker : undefined
    const mechanisms =
      settings.get(prefixedKey(name, 'sasl.enabled.mechanisms')) ?? settings.get('sasl.enabled.mechanisms')
    for (const mechanism of listOf(mechanisms)) {
      if (isScramMechanism(mechanism)) scram.add(mechanism)
      else if (mechanism !== 'PLAIN') continue
      settings.setDefault(
        prefixedKey(`${name}.${mechanism}`, 'sasl.jaas.config'),
        loginModule(mechanism, own, clients),
      )
    }
  }
  if (broker === undefined && withLogins.includes(interBrokerListener) && !hasBrokerLogin(settings)) {
    throw new ConfigError(
      `Brokers log in to each other, because their listener ${interBrokerListener} uses SASL. Set KAFKA_INTER_BROKER_USER and KAFKA_INTER_BROKER_PASSWORD. There is no default password.`,
    )
  }
  return [...scram]
    .filter(isScramMechanism)
    .flatMap((mechanism) => clients.map(([name, password]) => ({ name, mechanism, password })))
}

function hasBrokerLogin(settings: Settings): boolean {
  return [...settings].some(
    ([key, value]) => key.endsWith('sasl.jaas.config') && /\susername\s*=/.test(value),
  )
}

function takeClients(settings: Settings): Login[] {
  const split = (text: string | undefined): string[] => text?.split(/[,;\s]+/).filter(Boolean) ?? []
  const passwords = split(settings.take('client.passwords'))
  const users = split(settings.take('client.users') ?? (passwords.length > 0 ? BITNAMI_USER : ''))
  if (users.length === passwords.length) return users.map((user, at) => [user, passwords[at]!])
  throw new ConfigError(
    `KAFKA_CLIENT_USERS names ${users.length} and KAFKA_CLIENT_PASSWORDS ${passwords.length}. Give one password for each user, separated by commas. There is no default password.`,
  )
}

function takeBrokerLogin(settings: Settings, clients: readonly Login[]): Login | undefined {
  const [user = BITNAMI_USER, password] = [
    settings.take('inter.broker.user'),
    settings.take('inter.broker.password'),
  ]
  if (password === undefined) return undefined
  if (clients.some(([name, other]) => name === user && other !== password))
    throw new ConfigError(
      `The user ${user} has two passwords. Set KAFKA_INTER_BROKER_USER to a name that no client has.`,
    )
  return [user, password]
}

/** `own` is the login of this broker at the others. PLAIN also lists its users here. */
function loginModule(mechanism: string, own: Login | undefined, clients: readonly Login[]): string {
  const isPlain = mechanism === 'PLAIN'
  const listed = isPlain ? [...clients, ...(own ? [own] : [])] : []
  const options = [
    ...(own ? [`username=${quoted(own[0])}`, `password=${quoted(own[1])}`] : []),
    ...listed.map(([user, password]) => `${quoted(`user_${user}`)}=${quoted(password)}`),
  ]
  const module = isPlain ? 'plain.PlainLoginModule' : 'scram.ScramLoginModule'
  return `org.apache.kafka.common.security.${module} required ${options.join(' ')};`
}

/** The brace is escaped so that `${a:b}` in a password is no reference to a provider of settings. */
function quoted(text: string): string {
  return `"${text.replaceAll(/["\\{]/g, '\\$&').replaceAll('\n', '\\n')}"`
}
