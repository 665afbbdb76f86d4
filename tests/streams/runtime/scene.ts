/** A broker inside the test, and applications that end with each test. Each test has its own application id, `name`. */
import {
  Cluster,
  type ConsumedRecord,
  Consumer,
  createTopics,
  Producer,
  type ProducerRecord,
} from '../../../client/api.ts'
import {
  KafkaStreams,
  type RestoreProgress,
  StreamsBuilder,
  type StreamsConfig,
  type Topology,
} from '../../../streams/api.ts'
import { runOurs } from '../../cli/harness/in-process.ts'
import { BrokerProxy } from '../../support/broker-proxy.ts'
import { freePorts } from '../../support/free-ports.ts'
import { InProcessCluster } from '../../support/in-process-cluster.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { Tally, wordCount } from './word-count.ts'

export const QUICK_GROUPS = {
  'group.initial.rebalance.delay.ms': '0',
  'group.min.session.timeout.ms': '500',
  'offsets.topic.num.partitions': '3',
  'transaction.state.log.num.partitions': '3',
}
export const EVERY_UPDATE = { 'statestore.cache.max.bytes': 0 }
/** The proxy can lose the requests of an application with this setting. */
export const WATCHED = { 'client.id': 'watched' }

export class Scene {
  readonly newPath = tempFolder()
  readonly proxy = new BrokerProxy(WATCHED['client.id'])
  brokers!: InProcessCluster
  cluster!: Cluster
  name = ''
  stateDir = ''
  warnings: string[] = []
  restores: RestoreProgress[] = []
  readonly #open: { close(): Promise<void> }[] = []

  constructor(settings: Record<string, string> = {}) {
    let tests = 0
    beforeAll(async () => {
      const address = `127.0.0.1:${(await this.proxy.start()).port}`
      this.proxy.target = await freePorts(1)
      this.brokers = new InProcessCluster(this.newPath('brokers'), {
        ...QUICK_GROUPS,
        // Many inputs have timestamps in 1970. The first check of retention would delete them under whichever test is running.
        'log.initial.task.delay.ms': '86400000',
        'transaction.state.log.replication.factor': '1',
        ...settings,
        listeners: `PLAINTEXT://127.0.0.1:${this.proxy.target}`,
        'advertised.listeners': `PLAINTEXT://${address}`,
        'offsets.topic.replication.factor': '1',
        'transaction.state.log.min.isr': '1',
      })
      await this.brokers.start(1)
      this.cluster = new Cluster({ bootstrap: [address], retryBackoffMs: 10, onWarning() {} })
    })
    beforeEach(() => {
      Object.assign(this, {
        name: `app${(tests += 1)}`,
        stateDir: this.newPath('state'),
        warnings: [],
        restores: [],
      })
    })
    afterEach(async () => {
      this.proxy.swallows = () => false
      await Promise.all(this.#open.splice(0).map((one) => one.close()))
    })
    afterAll(async () => {
      this.cluster.close()
      await this.brokers.stop()
      this.proxy.stop()
    })
  }

  /** The offsets of changelogs that the applications have restored since the last call. */
  takeRestored(): number {
    return this.restores
      .splice(0)
      .reduce((sum, { restored, total }) => sum + (restored === total ? total : 0), 0)
  }

  application(
    config: Partial<StreamsConfig> = {},
    topology: Topology = wordCount(this.name),
    Streams = KafkaStreams,
  ): KafkaStreams {
    const streams = new Streams(topology, {
      'application.id': this.name,
      'bootstrap.servers': this.cluster.settings.bootstrap,
      'state.dir': this.stateDir,
      'commit.interval.ms': 20,
      'heartbeat.interval.ms': 50,
      'retry.backoff.ms': 10,
      'session.timeout.ms': 60_000,
      'transaction.timeout.ms': 60_000,
      // Any stop may be slow on a busy machine.
      onWarning: (message) => message.startsWith('Stopping.') || this.warnings.push(message),
      onRestore: (progress) => this.restores.push(progress),
      ...config,
    })
    this.#open.push(streams)
    return streams
  }

  async start(config?: Partial<StreamsConfig>, topology?: Topology): Promise<KafkaStreams> {
    const streams = this.application(config, topology)
    await streams.start()
    return streams
  }

  /** The message with which the application ends. */
  failureOf(config?: Partial<StreamsConfig>, topology?: Topology): Promise<string> {
    const running = this.application(config, topology).run({ signal: new AbortController().signal })
    return running.then(
      () => 'It has ended well.',
      (error: Error) => error.message,
    )
  }

  /** Runs each command of this tool that the message has. */
  async follow(message: string, tool = 'kafka-streams-application-reset'): Promise<void> {
    for (const line of message.match(new RegExp(`${tool} --[^;\n]*`, 'g'))!)
      expect(await runOurs(line)).toMatchObject({ code: 0 })
  }

  async tally(partitions = 2): Promise<Tally> {
    const tally = await Tally.start(this.cluster, this.name, partitions)
    this.#open.push(tally)
    return tally
  }

  /** Creates NAME.`suffix`, and returns that name. */
  async topic(suffix: string, partitions = 1, configs = {}): Promise<string> {
    const name = `${this.name}.${suffix}`
    await createTopics(this.cluster, [{ name, partitions, configs }])
    return name
  }

  async write(topic: string, records: readonly Omit<ProducerRecord, 'topic'>[]): Promise<void> {
    const producer = new Producer(this.cluster)
    await producer.sendAll(records.map((record) => ({ ...record, topic })))
    await producer.close()
  }

  /** Waits for at least `count` committed records of partition 0. */
  async read(topic: string, count: number, timeoutMs?: number): Promise<ConsumedRecord[]> {
    const consumer = new Consumer(this.cluster, { readCommitted: true, maxPollRecords: 100_000 })
    const records: ConsumedRecord[] = []
    consumer.assign([{ topic, partition: 0, offset: 0 }])
    const hasAll = async (): Promise<boolean> =>
      records.push(...(await consumer.poll({ timeoutMs: 0 }))) >= count
    this.#open.push(consumer)
    await waitUntil(hasAll, `${topic} has ${count} records`, timeoutMs)
    return records
  }

  async values(topic: string, count: number): Promise<string[]> {
    return (await this.read(topic, count)).map(({ value }) => String(value))
  }
}

export const numbers = (length: number) => Array.from({ length }, (_, index) => index)

export function built(add: (builder: StreamsBuilder) => unknown): Topology {
  const builder = new StreamsBuilder()
  add(builder)
  return builder.build()
}

export function tasksOf(streams: KafkaStreams, wanted = 'running'): string[] {
  return streams
    .status()
    .tasks.flatMap(({ id, state }) => (state === wanted ? id : []))
    .sort()
}

export function untilEachRuns(count: number, ...all: KafkaStreams[]): Promise<void> {
  return waitUntil(
    () => all.every((one) => tasksOf(one).length === count),
    `each process runs ${count} tasks`,
  )
}
