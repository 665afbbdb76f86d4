/** Computes the settings of a node's worker, and the keys that the workers get for a connector. The functions are pure. */
import path from 'node:path'

import { MANAGED_KEY } from '../../connect/config/literal-secrets.ts'
import type { Properties } from '../../connect/plugin/settings.ts'
import { CONNECT_USER, SECRET_REFERENCE } from '../cluster-file/connectors.ts'
import {
  CONNECT_FILES,
  CONNECT_PLUGINS,
  CONNECT_STATE_FOLDER,
  CONNECT_UNIT,
} from '../commands/host-layout.ts'
import { storageTopicsOf, type Grant } from './connect-rights.ts'
import { bootstrapServersOf, type ConsoleFacts } from './console.ts'
import { registryKeys } from '../cluster-file/companions/schemas.ts'

/** What cluster.yaml says of the workers. The hosts keep a copy, for the same reason as of `DesiredConsole`. */
export interface DesiredWorkers {
  readonly memoryMiB: number
  readonly port: number
  readonly settings: Properties
  /** The text of each file, by its name. */
  readonly plugins: Readonly<Record<string, string>>
  readonly grants: readonly Grant[]
  /** These two are as in `DesiredConsole`. */
  readonly registryPort?: number
  readonly trust?: string | null
}

const JSON_CONVERTER = 'org.apache.kafka.connect.json.JsonConverter'
const REFERENCE_START = `\${file:${asCredential(CONNECT_FILES.references)}:`

/** Where systemd shows a file of root to the worker. */
function asCredential(file: string): string {
  return `/run/credentials/${CONNECT_UNIT}/${path.posix.basename(file)}`
}

/** `login` is undefined on a cluster without security. */
export function workerSettingsOf(
  desired: DesiredWorkers,
  facts: Pick<ConsoleFacts, 'nodes' | 'plan'>,
  login: Properties | undefined,
): Properties {
  return {
    'bootstrap.servers': bootstrapServersOf(facts),
    // By this id, `secure` tells the workers from the clients that it must wait for.
    ...Object.fromEntries(
      ['', 'producer.', 'consumer.', 'admin.'].map((role) => [`${role}client.id`, CONNECT_USER]),
    ),
    ...(login && { 'security.protocol': 'SASL_SSL', ...login }),
    ...(login &&
      desired.trust !== null && {
        'ssl.truststore.type': 'PEM',
        'ssl.truststore.location': CONNECT_FILES.trust,
      }),
    listeners: `http://127.0.0.1:${desired.port}`,
    'rest.advertised.host.name': `node-${facts.plan.node.id}`,
    'rest.users.file': asCredential(CONNECT_FILES.restUsers),
    'config.providers': 'file',
    'config.providers.file.class': 'org.apache.kafka.common.config.provider.FileConfigProvider',
    'config.providers.file.param.allowed.paths': asCredential(CONNECT_FILES.references),
    'plugin.path': CONNECT_PLUGINS,
    // The worker's password must not go to a registry that the operator names.
    ...(!('schema.registry.url' in desired.settings) &&
      registryKeys(desired.registryPort, login !== undefined)),
    ...groupSettingsOf(desired.settings),
  }
}

/** The settings that depend on no host. `own` are those of cluster.yaml. */
export function groupSettingsOf(own: Properties): Properties {
  const topics = storageTopicsOf(CONNECT_USER)
  return {
    'group.id': CONNECT_USER,
    'config.storage.topic': topics.config,
    'offset.storage.topic': topics.offset,
    'status.storage.topic': topics.status,
    // One partition is enough, and every console reads all of them.
    'status.storage.partitions': '1',
    'file.folders': CONNECT_STATE_FOLDER,
    'key.converter': JSON_CONVERTER,
    'value.converter': JSON_CONVERTER,
    // `rollback` gives these settings to workers of 0.6, which would replace null without them.
    'key.converter.replace.null.with.default': 'false',
    'value.converter.replace.null.with.default': 'false',
    ...own,
  }
}

export function keysForWorkers(name: string, keys: Properties): Properties {
  const resolvable = Object.entries(keys).map(
    ([key, value]) =>
      [
        key,
        value.replaceAll(SECRET_REFERENCE, (_, secret: string) => `${REFERENCE_START}${secret}}`),
      ] as const,
  )
  return { ...Object.fromEntries(resolvable), name, [MANAGED_KEY]: 'cluster.yaml' }
}

/** A value of `keysForWorkers`, as cluster.yaml has it. */
export function asWritten(value: string): string {
  return value.replaceAll(REFERENCE_START, '${secret:')
}
