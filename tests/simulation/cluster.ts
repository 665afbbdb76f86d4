/** Three nodes with a metadata quorum and a client, in one simulated world. */
import { isCurrent } from '../../broker/metadata/controller-decisions.ts'
import type { PartitionImage } from '../../broker/metadata/image.ts'
import { isReassigned } from '../../broker/metadata/reassignment.ts'
import { Client } from './client.ts'
import type { Ground } from './fault.ts'
import { Faults } from './faults.ts'
import { DeadProcessError } from './simulated-process.ts'
import { SimulatedBroker } from './simulated-broker.ts'
import { SimulatedBucket } from './simulated-bucket.ts'
import { SimulatedNetwork } from './simulated-network.ts'
import { SimulatedQuorum } from './simulated-quorum.ts'
import { segmentsOn, wholeEnd } from './logs-on-disk.ts'
import { StateRules } from './state-rules.ts'
import { checkMemory } from './memory-check.ts'
import { checkPartitions } from './partition-rules.ts'
import { Story } from './story.ts'
import { REPLICATION_FACTOR } from './topics.ts'
import { Truncations } from './truncations.ts'
import { World } from './world.ts'

const NODES = [1, 2, 3]
export const START_LIMIT_MS = 30_000
const CHECK_MS = 200
const NO_SYNC = '9223372036854775807'

const SETTINGS: Readonly<Record<string, string>> = {
  'default.replication.factor': String(REPLICATION_FACTOR),
  'min.insync.replicas': '2',
  'replica.lag.time.max.ms': '3000',
  'log.segment.bytes': String(1024 * 1024),
  'log.index.interval.bytes': '500',
  'log.initial.task.delay.ms': '1000',
  'log.retention.check.interval.ms': '2000',
  'log.segment.delete.delay.ms': '1000',
  'replica.high.watermark.checkpoint.interval.ms': '2000',
  'log.flush.offset.checkpoint.interval.ms': '3000',
  'log.flush.start.offset.checkpoint.interval.ms': '3000',
  // A broker's clock may be days behind the clocks of its clients.
  'log.message.timestamp.after.max.ms': String(Number.MAX_SAFE_INTEGER),
  // Compaction runs this often, so a broker that is away for some seconds misses tombstones and markers.
  'log.cleaner.backoff.ms': '1500',
  'log.cleaner.io.buffer.size': '65536',
  'log.cleaner.delete.retention.ms': '2000',
  'log.cleaner.min.cleanable.ratio': '0',
  'log.cleaner.max.compaction.lag.ms': '6000',
  'offsets.topic.num.partitions': '2',
  'offsets.topic.replication.factor': String(REPLICATION_FACTOR),
  'transaction.state.log.num.partitions': '2',
  'transaction.state.log.replication.factor': String(REPLICATION_FACTOR),
  'transaction.state.log.min.isr': '2',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': '1000',
  'group.initial.rebalance.delay.ms': '300',
  'group.min.session.timeout.ms': '1000',
  'group.consumer.min.session.timeout.ms': '1000',
  'group.consumer.session.timeout.ms': '5000',
  'group.consumer.min.heartbeat.interval.ms': '500',
  'group.consumer.heartbeat.interval.ms': '1000',
}

export class Cluster {
  readonly world: World
  readonly story: Story
  readonly network: SimulatedNetwork
  readonly quorum: SimulatedQuorum
  readonly brokers: readonly SimulatedBroker[]
  readonly client: Client
  /** Brokers use it if their settings name a bucket. */
  readonly bucket: SimulatedBucket
  /** Settings of every broker. */
  readonly settings: Record<string, string> = { ...SETTINGS }

  /** `processes`: the number of brokers on each node. With `mirroredBy`, this is a second cluster in that one's world. */
  constructor(seed: number, processes = 1, mirroredBy?: Cluster) {
    this.isDurable = seed % 4 !== 0
    this.world = mirroredBy?.world ?? new World(seed)
    this.story = mirroredBy?.story ?? new Story(this.world)
    this.network = new SimulatedNetwork(this.world)
    this.quorum = new SimulatedQuorum(this.world, this.network)
    const { world, story, network, quorum, settings } = this
    const rules = new StateRules(story)
    quorum.onWrite = (update) => rules.check(update)
    quorum.onDamage = (key) => rules.damaged(key)
    quorum.onRestore = () => rules.restart(quorum.wholeTree())
    const truncations = new Truncations(story)
    this.bucket = new SimulatedBucket(world, story)
    const cluster = {
      world,
      story,
      network,
      quorum,
      settings,
      truncations,
      bucket: this.bucket,
      hosts: mirroredBy ? 'source' : 'broker',
    }
    this.brokers = NODES.flatMap((node) => SimulatedBroker.ofNode(node, processes, cluster))
    checkMemory({ story, disks: this.brokers.map(({ disk }) => disk) })
    checkPartitions(story)
    const addresses = new Map(this.brokers.map(({ id, address }) => [id, address]))
    this.client = new Client(world, network, addresses)
  }

  /** Whether brokers that start acknowledge only what is on disk. Every fourth seed turns that off. */
  get isDurable(): boolean {
    return this.settings['log.flush.interval.messages'] === '1'
  }

  set isDurable(isOn: boolean) {
    this.settings['log.flush.interval.messages'] = isOn ? '1' : NO_SYNC
  }

  /** The world, story and client that further clients need. */
  get ground(): { readonly world: World; readonly story: Story; readonly client: Client } {
    const { world, story, client } = this
    return { world, story, client }
  }

  async start(): Promise<void> {
    for (const broker of this.brokers) broker.start()
    await this.world.until(
      this.poll(() => this.allServe()),
      START_LIMIT_MS,
      'all brokers serve',
    )
  }

  /** Starts the brokers, runs `work`, and kills them. Each error becomes a violation. */
  async guarded<T>(work: () => Promise<T>): Promise<T | undefined> {
    const { story } = this
    const onStray = (error: unknown): void => {
      if (!(error instanceof DeadProcessError)) story.violation(`nobody caught ${(error as Error).stack}`)
    }
    process.on('unhandledRejection', onStray)
    try {
      await this.start()
      return await work()
    } catch (error) {
      if (story.violations.length === 0) story.violation((error as Error).message)
      return undefined
    } finally {
      for (const broker of this.brokers) broker.kill()
      process.off('unhandledRejection', onStray)
    }
  }

  get outcome() {
    const { violations, lines, digest } = this.story
    return {
      violations,
      story: lines,
      digest,
      simulatedMs: this.world.nowMs,
      happenings: this.world.happenings,
    }
  }

  /** Begins faults with these names. None of them may lose an acknowledged record. */
  faults(only: readonly string[], progress: Ground['progress'] = () => []): Faults {
    const { world, network, quorum, brokers, story, bucket } = this
    const ground = { world, network, quorum, brokers, story, bucket }
    const faults = new Faults({
      ...ground,
      only,
      isWhole: () => this.isWhole(),
      holdsAlone: () => false,
      powerWentEverywhere() {},
      diskWentBack() {},
      isDurable: this.isDurable,
      progress,
    })
    faults.start()
    return faults
  }

  /** Resolves when the condition holds. */
  async poll(condition: () => boolean): Promise<void> {
    while (!condition()) await this.world.sleep(CHECK_MS)
  }

  /** Resolves when all replicas are in sync on brokers that serve. */
  async recovered(): Promise<void> {
    await this.poll(() => this.isWhole())
  }

  allServe(): boolean {
    return this.brokers.every(({ isServing, hasOfflineDirectory }) => isServing && !hasOfflineDirectory)
  }

  /** Whether all replicas are in sync, on brokers that serve. */
  isWhole(): boolean {
    const topics = [...this.quorum.image.topics.values()]
    return (
      topics.every(({ partitions }) => partitions.every((each) => this.#isInSync(each))) && this.allServe()
    )
  }

  /** A replica does not count if its broker has restarted and the controller has not noticed yet. */
  #isInSync(partition: PartitionImage): boolean {
    const { isr, leader, replicas } = partition
    return (
      !isReassigned(partition) &&
      leader !== -1 &&
      isr.length === replicas.length &&
      isr.every((id) => isCurrent(this.quorum.image.brokers.get(id), partition))
    )
  }

  /** Adds each partition that is not in sync to the story, with the ends of its logs. */
  tellUnwell(): void {
    for (const { name, id, partitions } of this.quorum.image.topics.values()) {
      for (const { index, leader, isr, replicas } of partitions.filter((each) => !this.#isInSync(each))) {
        const endOf = (broker: number): string =>
          `${broker} at ${wholeEnd(segmentsOn(this.broker(broker), `${name}-${index}`, id)).offset}`
        const ends = replicas.map(endOf).join(', ')
        this.story.tell(
          'CHECK',
          `${name}-${index}: leader ${leader}, in sync [${isr.join()}], logs end: ${ends}`,
        )
      }
    }
  }

  /** The ids of the brokers, node by node. */
  get nodes(): number[][] {
    return NODES.map((node) => this.broker(node).machine.map(({ id }) => id))
  }

  broker(id: number): SimulatedBroker {
    return this.brokers.find((broker) => broker.id === id)!
  }
}
