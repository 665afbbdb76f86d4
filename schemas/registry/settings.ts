/** Reads the registry's settings. They have the names that Confluent's server gives them. */
import { ClientProperties, clusterOptionsOf } from '../../client/properties.ts'
import type { ServerTls } from '../../common/http/server.ts'
import { ConfigError } from '../../common/properties/config-error.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { SCHEMAS_PORT } from '../../common/schemas-topic.ts'
import { LEVELS } from './records.ts'
import type { Listener, RegistryOptions } from './start.ts'

type Keys = Readonly<Record<string, string>>

const OF_CLIENT = 'kafkastore.'
const IN_VARIABLES = 'SCHEMA_REGISTRY_'
const KNOWN =
  /^(kafkastore\.|ssl\.key|config\.providers|(listeners|metrics\.listener|host\.name|authentication\.(method|sasl\.mechanism)|(schema|avro)\.compatibility\.level)$)/

export function keysInVariables(variables: NodeJS.ProcessEnv): Keys {
  const own = Object.entries(variables).filter(([name]) => name.startsWith(IN_VARIABLES))
  return Object.fromEntries(
    own.map(([name, value = '']) => [
      name.slice(IN_VARIABLES.length).toLowerCase().replaceAll('_', '.'),
      value,
    ]),
  )
}

/** Rejects with a ConfigError. */
export async function optionsOf(keys: Keys, logger: Logger): Promise<RegistryOptions> {
  const own = new ClientProperties(keys)
  const kafka = await clusterOptionsOf(clientOf(own))
  if (kafka.bootstrap.length === 0)
    throw new ConfigError(
      'It needs the brokers. Set kafkastore.bootstrap.servers, or pass --bootstrap-server HOST:PORT.',
    )
  if (/true|required/i.test(`${own.text('ssl.client.auth')} ${own.text('ssl.client.authentication')}`))
    throw new ConfigError(
      "It does not accept client certificates. Leave out ssl.client.auth: callers log in as the cluster's users.",
    )
  const method = own.choice('authentication.method', ['NONE', 'BASIC', 'OPTIONAL'])
  if (
    kafka.login === undefined &&
    method !== 'NONE' &&
    (method !== undefined || own.keys().some((key) => key.startsWith('kafkastore.ssl.key')))
  )
    throw new ConfigError(
      'It can check credentials only at a listener with SASL. Set kafkastore.security.protocol=SASL_SSL with credentials, or let anybody in with authentication.method=NONE.',
    )
  const ignored = own.keys().filter((key) => !KNOWN.test(key))
  if (ignored.length > 0) logger.warn({ keys: ignored }, 'these settings have no effect')
  const listenersOf = (key: string): Listener[] | undefined =>
    own.list(key)?.map((text) => listenerOf(key, text, tlsOf(own, logger, method === 'OPTIONAL')))
  const listeners = listenersOf('listeners')
  return {
    kafka: { ...kafka, onWarning: (warning) => logger.warn({ warning }, 'the client warns') },
    listeners: listeners?.length ? listeners : undefined,
    monitoring: listenersOf('metrics.listener'),
    logins:
      method === 'NONE'
        ? 'none'
        : own.choice('authentication.sasl.mechanism', ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512']),
    isLoginOptional: method === 'OPTIONAL',
    topic: own.text('kafkastore.topic') || undefined,
    replicas: own.integer('kafkastore.topic.replication.factor', 1),
    level: own.choice('schema.compatibility.level', LEVELS) ?? own.choice('avro.compatibility.level', LEVELS),
    logger,
  }
}

/** Confluent's files write the protocol before each broker, as in PLAINTEXT://kafka:9092. */
function clientOf(own: ClientProperties): ClientProperties {
  const keys = own.keys().filter((key) => key.startsWith(OF_CLIENT) || key.startsWith('config.providers'))
  const brokers = own.list(`${OF_CLIENT}bootstrap.servers`) ?? []
  return new ClientProperties([
    ...keys.map((key) => [key.replace(OF_CLIENT, ''), own.text(key)!] as const),
    ['bootstrap.servers', brokers.map((broker) => broker.replace(/^\w+:\/\//, '')).join()],
  ])
}

function listenerOf(key: string, text: string, tls: ServerTls): Listener {
  const [, protocol, host, port = SCHEMAS_PORT] = /^(https?):\/\/\[?(.+?)\]?(?::(\d+))?\/?$/i.exec(text) ?? []
  if (host === undefined || /^:\d+$|\//.test(host) || Number(port) > 65_535)
    throw new ConfigError(
      `${key} has ${text}. It must have addresses such as http://127.0.0.1:${SCHEMAS_PORT}.`,
    )
  return { host, port: Number(port), tls: protocol!.length > 'http'.length ? tls : undefined }
}

function tlsOf(own: ClientProperties, logger: Logger, alsoPlain: boolean): ServerTls {
  return {
    files: [own.text('ssl.keystore.location') ?? []].flat(),
    clock: systemClock,
    alsoPlain,
    async load() {
      const { readKeystore } = await import('../../common/security/keystores.ts')
      const store = await readKeystore({ get: (key) => own.text(key) ?? null, nameOf: (key) => key })
      if (store === undefined) throw new ConfigError('An https listener needs ssl.keystore.location.')
      return { key: store.key.export({ type: 'pkcs8', format: 'pem' }), cert: store.chain.join('') }
    },
    onRenewed: () => logger.info({}, 'the changed certificate is in use'),
    onUnusable: (error) => logger.error({ error }, 'the previous certificate stays in use'),
  }
}
