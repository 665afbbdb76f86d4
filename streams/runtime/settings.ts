/** The settings of an application, by Java's names. */
import path from 'node:path'

import {
  ClientProperties,
  type ClusterOptions,
  clusterOptionsOf,
  ConfigError,
  type ConsumerOptions,
  consumerOptionsOf,
  type ProducerOptions,
  producerOptionsOf,
} from '../../client/api.ts'
import { nearestKey } from '../../common/properties/nearest-key.ts'
import { stateFolder } from '../../common/runtime/state-folder.ts'
import { StreamsError } from '../errors.ts'
import { DEFAULT_MEMORY_BYTES } from '../state/memory.ts'
import type { OnError } from '../tasks/bad-records.ts'
import { tokenOf } from '../topology/lineage.ts'
import { sourcesOf, type Topology } from '../topology/plan.ts'

type Whole = number | `${number}`

export interface StreamsConfig {
  /** Processes with the same id share the work. It names the group, and begins the names of the internal topics. */
  readonly 'application.id': string
  readonly 'bootstrap.servers'?: string | readonly string[]
  /** Default: exactly_once_v2, which needs transactions. With at_least_once, records may count twice after a failure. */
  readonly 'processing.guarantee'?: 'at_least_once' | 'exactly_once_v2'
  /** Default: 100 ms, or 1 s with at_least_once and no repartition topic. */
  readonly 'commit.interval.ms'?: Whole
  /** Several processes may share it. Default: ~/.local/state/brokerkit/streams. */
  readonly 'state.dir'?: string
  /** The memory of all stores together. With 0, tables pass on every update, and stores get the default of 32 MiB. */
  readonly 'statestore.cache.max.bytes'?: Whole
  readonly 'num.standby.replicas'?: Whole
  /** After this silence, records stop waiting for earlier ones from a partition. Default: 1 s. With -1, no record waits for another. */
  readonly 'max.task.idle.ms'?: Whole
  /** After this silence of all inputs, time goes on with the wall clock, and windows close. By default, only records close windows. */
  readonly 'window.quiet.ms'?: Whole
  /** Gets the records whose window has closed. */
  readonly 'late.records.topic'?: string
  /** A record whose time is further in the future goes to `onError`. Default: 15 minutes. */
  readonly 'max.timestamp.ahead.ms'?: Whole
  /** The token from a refusal of a changed topology. With it, the stores go on with the state that they have. */
  readonly 'accept.topology.change'?: string
  /** The tokens of the warnings that you have checked, with commas between them. These warnings end. */
  readonly 'accept.warnings'?: string
  /** HOST:PORT at which this process answers queries over HTTP. */
  readonly 'query.listener'?: string
  /** The bearer token of queries. A listener beyond loopback needs one. */
  readonly 'query.token'?: string
  /** Java's other settings of Streams and of its clients. */
  readonly [key: `${string}.${string}`]: string | number | boolean | readonly string[] | undefined
  /** Settings from a file, as `readClientProperties` returns them. The keys beside it replace them. */
  readonly properties?: ClientProperties
  /** What happens to a record that does not decode, or whose step throws. Default: stop. */
  readonly onError?: OnError
  /** Default: a line on stderr. */
  readonly onWarning?: (message: string) => void
  /** Is called each second while a store restores, and at its end. Default: a line on stderr, unless it ends within a second. */
  readonly onRestore?: (progress: RestoreProgress) => void
}

/** The numbers count offsets. A compacted changelog has fewer records. */
export interface RestoreProgress {
  readonly store: string
  readonly partition: number
  readonly restored: number
  readonly total: number
  readonly elapsedMs: number
}

export type Settings = Readonly<Awaited<ReturnType<typeof settingsOf>>>

const MiB = 1024 * 1024
const DAY_MS = 86_400_000
const TRANSACTION_TIMEOUT_MS = 10_000
/** Brokers refuse transactions of over 15 minutes. */
const [MAX_INTERVAL_MS, MAX_STEP_MS] = [600_000, 300_000]
const MIN_MEMORY_BYTES = 64 * 1024
const OPTIONS = ['properties', 'onError', 'onWarning', 'onRestore']
/** The client reads these keys only when it needs them. */
const READ_ON_DEMAND = /^(ssl|sasl|config\.providers|compression)\b/
const INSTEAD: readonly (readonly [RegExp, string])[] = [
  [/^num\.stream\.threads$/, 'Start more processes instead.'],
  [/serde/, 'Give serdes to the steps of the topology instead.'],
  [/timestamp\.extractor/, 'Give a timestamp function to stream or table instead.'],
  [/exception\.handler|dead\.letter/, 'Use onError instead.'],
]

/** Notes which keys are read. A key with one of the prefixes replaces the key without it. */
class Prefixed extends ClientProperties {
  readonly #read: (key: string) => string | undefined
  readonly #prefixes: readonly string[]

  constructor(read: (key: string) => string | undefined, ...prefixes: string[]) {
    super([])
    this.#read = read
    this.#prefixes = [...prefixes, '']
  }

  override text(key: string): string | undefined {
    return this.#prefixes.map((prefix) => this.#read(prefix + key)).find((text) => text !== undefined)
  }
}

/** Throws a ConfigError for a wrong value, and for a key that looks like a slip of the pen. */
export async function settingsOf(config: StreamsConfig, topology: Topology) {
  const { properties, onError = 'stop', onWarning, onRestore, ...keys } = config
  const given = [new ClientProperties(keys as Record<string, string>), ...(properties ? [properties] : [])]
  for (const one of given) await one.resolve(process.env)
  const known = new Set<string>()
  // A client's file has auto.offset.reset for new groups. Here it would also skip the input that retention has deleted.
  const read = (key: string): string | undefined =>
    known.add(key) && (given[0]!.text(key) ?? (key === 'auto.offset.reset' ? undefined : given[1]?.text(key)))
  const own = new Prefixed(read)
  const names = given.flatMap((one) => one.keys())

  const applicationId = own.text('application.id') ?? ''
  const say = (message: string): void => void process.stderr.write(`${applicationId}: ${message}\n`)
  const warn = onWarning ?? say
  const isExactlyOnce =
    own.choice('processing.guarantee', ['at_least_once', 'exactly_once_v2']) !== 'at_least_once'
  const hasRepartition = topology.subtopologies.flatMap(sourcesOf).some(({ isRepartition }) => isRepartition)
  const consumer = consumerOf(new Prefixed(read, 'main.consumer.', 'consumer.'), isExactlyOnce)
  const producer = producerOf(new Prefixed(read, 'producer.'))
  const commitIntervalMs = Math.min(
    own.integer('commit.interval.ms') ?? (isExactlyOnce || hasRepartition ? 100 : 1000),
    // The tasks behind a repartition topic wait for commits. A user who has turned transactions off does not expect that delay.
    hasRepartition && !isExactlyOnce ? 1000 : MAX_INTERVAL_MS,
  )
  // A user with slow steps raises only session.timeout.ms.
  const stepMs = Math.min(consumer.sessionTimeoutMs!, MAX_STEP_MS)
  const cacheBytes = own.integer('statestore.cache.max.bytes') ?? own.integer('cache.max.bytes.buffering')
  const accepted: readonly string[] = own.text('accept.warnings')?.match(/\w+/g) ?? []
  // Java's optimizations give the internal topics other names.
  own.choice('topology.optimization', ['none'])
  const settings = {
    applicationId,
    isExactlyOnce,
    commitIntervalMs,
    holdsUpdates: cacheBytes !== 0,
    memoryBytes: Math.max(MIN_MEMORY_BYTES, cacheBytes || DEFAULT_MEMORY_BYTES),
    stateDir: path.resolve(own.text('state.dir') || stateFolder('streams')),
    cleanupDelayMs: own.integer('state.cleanup.delay.ms') ?? 600_000,
    standbys: own.integer('num.standby.replicas') ?? 0,
    acceptableLag: own.integer('acceptable.recovery.lag') ?? 10_000,
    maxIdleMs: own.integer('max.task.idle.ms', -1) ?? 1000,
    formerMarks: [] as readonly string[],
    acceptedChange: own.text('accept.topology.change'),
    quietMs: own.integer('window.quiet.ms'),
    lateTopic: own.text('late.records.topic') || undefined,
    maxAheadMs: own.integer('max.timestamp.ahead.ms') ?? 15 * 60_000,
    giveUpMs: own.integer('task.timeout.ms') ?? 600_000,
    purgeIntervalMs: own.integer('repartition.purge.interval.ms') ?? 30_000,
    replicationFactor: own.integer('replication.factor', -1),
    extraRetentionMs: own.integer('windowstore.changelog.additional.retention.ms') ?? DAY_MS,
    topicConfigs: Object.fromEntries(
      names
        .filter((name) => name.startsWith('topic.'))
        .map((name) => [name.slice('topic.'.length), own.text(name)!]),
    ),
    query: {
      listener: own.text('query.listener'),
      token: own.text('query.token'),
      advertised: own.text('application.server'),
    },
    cluster: { clientId: applicationId, ...(await clusterOptionsOf(own)), onWarning: warn } as ClusterOptions,
    consumer,
    producer: {
      transactionTimeoutMs: Math.max(TRANSACTION_TIMEOUT_MS, stepMs) + commitIntervalMs,
      ...producer,
    },
    onError,
    warn,
    warnUntilAccepted: warnerWithout(accepted, warn),
    refuseUntilAccepted: refuserWithout(accepted),
    onRestore:
      onRestore ??
      ((progress: RestoreProgress) => void (progress.elapsedMs >= 1000 && say(progressText(progress)))),
  }
  for (const name of names)
    if (!known.has(name) && !READ_ON_DEMAND.test(name)) warn(unknownKey(name, [...known, ...OPTIONS]))
  if (!/^[\w-][\w.-]{0,199}$/.test(applicationId))
    throw new ConfigError(
      `application.id is "${applicationId}". It must have 1 to 200 letters, digits, dots, dashes or underscores.`,
    )
  if (settings.cluster.bootstrap.length === 0)
    throw new ConfigError("bootstrap.servers is missing. Name a broker, such as 'localhost:9092'.")
  if (isExactlyOnce && settings.producer.transactionTimeoutMs <= commitIntervalMs)
    throw new ConfigError(
      `transaction.timeout.ms is ${settings.producer.transactionTimeoutMs}. It must be above commit.interval.ms, which is ${commitIntervalMs}.`,
    )
  if (settings.quietMs !== undefined && settings.maxIdleMs < 0)
    throw new ConfigError(
      'window.quiet.ms needs watermarks, and max.task.idle.ms=-1 turns them off. Remove one of the two.',
    )
  return settings
}

/** For warnings that would return at each start. `subject` identifies one whose text varies. */
function warnerWithout(accepted: readonly string[], warn: (message: string) => void) {
  const silent = new Set(accepted)
  return (message: string, subject = message): void => {
    const token = tokenOf([subject])
    if (!silent.has(token))
      warn(`${message}\nIf all is well, add ${token} to accept.warnings to end this warning.`)
    silent.add(token)
  }
}

function refuserWithout(accepted: readonly string[]): (message: string, subject?: string) => void {
  return (message, subject = message) => {
    const token = tokenOf([subject])
    if (!accepted.includes(token))
      throw new StreamsError(`${message}\nTo run it as it is, add ${token} to accept.warnings.`)
  }
}

function consumerOf(properties: ClientProperties, isExactlyOnce: boolean): ConsumerOptions {
  return {
    sessionTimeoutMs: 10_000,
    heartbeatIntervalMs: 500,
    // A partition that is resumed waits for the end of the fetch that is under way.
    fetchMaxWaitMs: 100,
    // A paused partition keeps its whole response, or has to fetch it again.
    fetchMaxBytes: 2 * MiB,
    maxPartitionFetchBytes: MiB / 2,
    // A new partition holds back time until a task has it.
    metadataMaxAgeMs: 5000,
    autoOffsetReset: 'none',
    ...consumerOptionsOf(properties),
    ...(isExactlyOnce && { readCommitted: true }),
    groupProtocol: 'classic',
    autoCommit: false,
  }
}

function producerOf(properties: ClientProperties): ProducerOptions {
  const { transactionalId: _, ...options } = producerOptionsOf(properties)
  if (options.acks === 0 || options.partitioner !== undefined || options.ignoreKeys)
    throw new ConfigError(
      'Streams cannot work with acks=0, partitioner.class or partitioner.ignore.keys. Remove that setting.',
    )
  return {
    bufferBytes: Math.max(8 * MiB, options.maxRequestBytes ?? 0),
    ...options,
  }
}

/** A misspelt processing.guarantee must not pass with a warning. */
function unknownKey(name: string, known: readonly string[]): string {
  const dotted = name.replaceAll(/(?<=[a-z])(?=[A-Z])|[_-]/g, '.').toLowerCase()
  const meant = nearestKey(name, known) ?? nearestKey(dotted, known)
  if (meant !== undefined) throw new ConfigError(`Streams has no setting ${name}. Write ${meant}.`)
  return `The setting ${name} has no effect. ${INSTEAD.find(([keys]) => keys.test(name))?.[1] ?? ''}`.trim()
}

function progressText({ store, partition, restored, total, elapsedMs }: RestoreProgress): string {
  const seconds = Math.round(elapsedMs / 1000)
  return restored === total
    ? `Store ${store}, partition ${partition}, is restored after ${seconds} s.`
    : `Restoring store ${store}, partition ${partition}: ${Math.floor((100 * restored) / total)} % of ${total} offsets after ${seconds} s.`
}
