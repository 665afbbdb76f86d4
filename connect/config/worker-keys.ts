/** The keys of a worker's file. Beside them it has the keys of Kafka's clients, such as `security.protocol`. */
import { registryUrls } from '../convert/registry/urls.ts'
import { type Configurable, setting, type ValuesOf } from '../plugin/settings.ts'

const MAX_TIMER_MS = 2 ** 31 - 1

const milliseconds = (usual: number, doc: string) =>
  setting.integer({ default: usual, max: MAX_TIMER_MS, doc })
const replicas = setting.integer({
  default: -1,
  min: -1,
  max: 32_767,
  doc: "For a new topic. -1 is the broker's default.",
})
const partitions = (usual: number) =>
  setting.integer({ default: usual, min: -1, max: 10_000, doc: 'For a new topic.' })

const OF_ALL = {
  'bootstrap.servers': setting.list({ default: 'localhost:9092', doc: 'The addresses of some brokers.' }),
  'key.converter': setting.text({ default: 'JsonConverter', doc: 'For connectors that name none.' }),
  'value.converter': setting.text({ default: 'JsonConverter', doc: 'For connectors that name none.' }),
  'header.converter': setting.text({
    default: 'SimpleHeaderConverter',
    doc: 'For connectors that name none.',
  }),
  'schema.registry.url': registryUrls(
    'For converters that name no registry. They log in there with the same credentials as at the brokers.',
  ),
  'offset.flush.interval.ms': milliseconds(
    5000,
    'How often tasks store their offsets. Without exactly once, a crash repeats the records since then.',
  ),
  'plugin.path': setting.list({ default: '', doc: 'Files and folders with your own plugins.' }),
  'file.folders': setting.list({
    optional: true,
    doc: 'The folders whose files connectors may use. Without it, only a standalone worker on loopback allows files.',
  }),
  listeners: setting.list({
    optional: true,
    doc: 'The addresses of the REST API. Default: `http://127.0.0.1:8083`.',
  }),
  'rest.host.name': setting.text({ default: '127.0.0.1', doc: 'Applies only without `listeners`.' }),
  'rest.port': setting.integer({ default: 8083, max: 65_535, doc: 'Applies only without `listeners`.' }),
  'rest.advertised.host.name': setting.text({ optional: true, doc: 'The host in `worker_id`.' }),
  'rest.advertised.port': setting.integer({ optional: true, max: 65_535, doc: 'The port in `worker_id`.' }),
  'rest.users.file': setting.text({
    optional: true,
    doc: 'A file with lines `NAME=PASSWORD`. The REST API then requires authentication.',
  }),
  'access.control.allow.origin': setting.list({
    default: '',
    doc: 'The web pages that may call the REST API, or `*`.',
  }),
  'connector.isolation': setting.choice(['process', 'none'], {
    default: 'process',
    doc: 'With `none`, tasks run inside the worker. That saves memory, but one faulty plugin can end them all.',
  }),
  'connector.heap.mb': setting.integer({
    default: 1024,
    min: 32,
    doc: "A connector's process ends and starts again beyond this heap.",
  }),
  'connector.blocked.timeout.ms': setting.integer({
    default: 60_000,
    min: 100,
    max: MAX_TIMER_MS,
    doc: "A connector's process ends and starts again if it does not respond for this long.",
  }),
  'connector.client.config.override.policy': setting.choice(['All', 'None', 'Principal', 'Allowlist'], {
    default: 'All',
    doc: 'Which client keys a connector may replace. `Principal` allows only the credentials.',
  }),
  'connector.client.config.override.allowlist': setting.list({
    default: '',
    doc: 'The client keys for the policy `Allowlist`.',
  }),
  'task.restart.backoff.ms': milliseconds(
    1000,
    'The pause before a failed task starts again. It doubles with each failure.',
  ),
  'task.restart.backoff.max.ms': milliseconds(300_000, 'The longest such pause.'),
  'task.shutdown.graceful.timeout.ms': milliseconds(5000, 'The time in which a task must stop.'),
  'task.stalled.warning.ms': milliseconds(
    240_000,
    'A task that waits this long without progress gets a warning.',
  ),
  'source.retained.interval.ms': milliseconds(30_000, 'How often the worker asks how much WAL a slot holds.'),
  'source.retained.warning.bytes': setting.integer({
    default: 2 ** 30,
    doc: 'A connector whose slot holds this much WAL gets a warning.',
  }),
  'topic.creation.enable': setting.boolean({
    default: true,
    doc: 'Sources create the topics that they write to.',
  }),
  'topic.tracking.enable': setting.boolean({
    default: true,
    doc: 'The worker stores which topics each connector has used.',
  }),
  'topic.tracking.allow.reset': setting.boolean({ default: true, doc: 'The REST API may empty that list.' }),
}

const STANDALONE = {
  'offset.storage.file.filename': setting.text({
    optional: true,
    doc: 'The file with the offsets of the sources. Default: `~/.local/state/brokerkit/connect/CLUSTER_ID.offsets`.',
  }),
}

const DISTRIBUTED = {
  'group.id': setting.text({ doc: 'Workers with the same group share their connectors.' }),
  'config.storage.topic': setting.topic({ doc: 'The topic with the connectors.' }),
  'config.storage.replication.factor': replicas,
  'offset.storage.topic': setting.topic({ doc: 'The topic with the offsets of the sources.' }),
  'offset.storage.partitions': partitions(25),
  'offset.storage.replication.factor': replicas,
  'status.storage.topic': setting.topic({ doc: 'The topic with the states of connectors and tasks.' }),
  'status.storage.partitions': partitions(5),
  'status.storage.replication.factor': replicas,
  'session.timeout.ms': milliseconds(
    10_000,
    'The tasks of a worker that is silent for this long go to the others.',
  ),
  'heartbeat.interval.ms': milliseconds(1000, 'How often the worker sends a heartbeat to the group.'),
  'rebalance.timeout.ms': milliseconds(60_000, 'How long the group waits for its workers in a rebalance.'),
  'exactly.once.source.support': setting.choice(['disabled', 'preparing', 'enabled'], {
    default: 'enabled',
    doc: 'With `enabled`, sources write records and offsets in one transaction. Otherwise a crash repeats records.',
  }),
}

export const WORKER_KEYS = { all: OF_ALL, standalone: STANDALONE, distributed: DISTRIBUTED }

export type WorkerSettings = ValuesOf<typeof OF_ALL>
export type GroupSettings = ValuesOf<typeof DISTRIBUTED>
export type Mode = 'standalone' | 'distributed'

export function workerTable(mode: Mode): Configurable {
  return {
    settings: { ...OF_ALL, ...WORKER_KEYS[mode] },
    ignored:
      `producer.* consumer.* admin.* *.converter.* *.storage.* ssl.* sasl.* security.* listeners.https.* client.* socket.* retry.*
      reconnect.* request.timeout.ms default.api.timeout.ms metric* internal.* inter.worker.* worker.* access.control.allow.methods
      offset.flush.timeout.ms plugin.discovery connect.protocol scheduled.rebalance.max.delay.ms rest.advertised.listener
      schema.registry.* basic.auth.* bearer.auth.* auto.offset.reset isolation.level`.split(/\s+/),
    refused: {
      'rest.extension.classes': { advice: 'For authentication, set rest.users.file instead.' },
      'admin.listeners': { advice: 'Remove it: /admin is served at the addresses in listeners.' },
      'exactly.once.source.support': {
        unless: 'disabled',
        advice: 'Exactly once needs connect-distributed.',
      },
    },
  }
}
