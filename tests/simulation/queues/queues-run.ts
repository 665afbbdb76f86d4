/**
 * Workers of a share group do jobs while brokers, links and the quorum fail. Each job must end accepted, as a dead letter,
 * or counted as discarded, and none may come back after its end was confirmed. The seed chooses the group's settings.
 */
import { DescribeShareGroupOffsets } from '../../../common/protocol/apis/describe-share-group-offsets.ts'
import { IncrementalAlterConfigs } from '../../../common/protocol/apis/incremental-alter-configs.ts'
import { ShareGroupHeartbeat } from '../../../common/protocol/apis/share-group-heartbeat.ts'
import { errorName } from '../../../common/protocol/errors.ts'
import { decodeRecords } from '../../../common/protocol/record-codec.ts'
import { DEAD_LETTER_HEADERS } from '../../../common/share-groups.ts'
import { Cluster } from '../cluster.ts'
import { Coordinator } from '../coordinators.ts'
import { Operator } from '../operator.ts'
import { between, pick } from '../random.ts'
import { fetchBatches, nextOffset } from '../reads.ts'
import { BUCKET_SETTINGS } from '../simulated-bucket.ts'
import type { Plant, SimulationResult } from '../simulation.ts'
import { withTiers } from '../topics.ts'
import { type Output, TransactionalProducer } from '../transactions/transactional-producer.ts'
import { Jobs, KINDS, type Letter } from './jobs.ts'
import { GROUP, LOCK_MS, Worker } from './worker.ts'

const [FAULTS_MS, LIMIT_MS, PAUSE_MS] = [40_000, 180_000, 300]
const PARTITIONS = [0, 1]
const FAULTS = [
  ['kill', 'kill in a write', 'stop', 'pause', 'successor', 'power cut', 'reset', 'clock jump'],
  ['isolation', 'cut link', 'cut from the quorum', 'slow link', 'reset connections'],
  ['power cut everywhere and one stays off'],
  ['slow disk', 'stalled disk', 'full disk'],
  ['unreachable quorum', 'quorum without majority', 'stalled watch', 'unknown outcomes'],
].flat()

export class QueuesRun extends Cluster {
  readonly #seed: number
  readonly #operator = new Operator({ ...this.ground, nodes: this.nodes })
  readonly #deliveryLimit = pick(this.world.random, [2, 3, 5])
  readonly #jobs = new Jobs(this.story, this.#deliveryLimit)
  #count = 0
  #faults = 0

  constructor(seed: number, plant?: Plant) {
    super(seed)
    this.#seed = seed
    Object.assign(this.settings, BUCKET_SETTINGS, { 'group.share.min.record.lock.duration.ms': '1000' })
    plant?.(this)
  }

  async run(): Promise<SimulationResult> {
    await this.guarded(() => this.#play())
    const counts = {
      acknowledged: this.#jobs.sent.size,
      committed: this.#jobs.ended,
      copied: 0,
      faults: this.#faults,
    }
    return { ...this.outcome, ...counts, seed: this.#seed }
  }

  #until<T>(what: string, work: Promise<T>): Promise<T> {
    return this.world.until(work, LIMIT_MS, what)
  }

  /** Returns a function that ends the repetition. */
  #repeat(work: () => Promise<unknown>): () => Promise<void> {
    const state = { isOver: false }
    const running = (async () => {
      while (!state.isOver) await work()
    })()
    return () => {
      state.isOver = true
      return running
    }
  }

  async #play(): Promise<void> {
    const { world } = this
    const [plan] = withTiers([{ name: 'jobs', partitions: PARTITIONS.length, configs: {} }], world.random)
    const { topicId } = await this.#until('the topic exists', this.#operator.create(plan!))
    const configs = { 'errors.deadletterqueue.group.enable': 'true' }
    const letters = await this.#until(
      'the dead-letter topic exists',
      this.#operator.create({ name: 'dlq.jobs', partitions: 1, configs }),
    )
    const hasLetters = this.#seed % 4 !== 0
    await this.#until('the group has its settings', this.#configure(hasLetters))
    await this.#until('the replicas are in sync', this.recovered())
    const stopSending = this.#repeat(() => this.#send({ name: 'jobs', topicId }))
    await this.#until('a backlog grows', world.sleep(between(world.random, 0, 8000)))
    this.#repeat(this.#member())
    for (const [at, index] of [...PARTITIONS, ...PARTITIONS].entries()) {
      const worker = new Worker(this, this.#jobs, { memberId: `worker ${at}`, topicId, index })
      this.#repeat(() => worker.step())
    }
    void this.#operator.electPreferred()
    const faults = this.faults(FAULTS, () => [this.#jobs.sent.size, this.#jobs.ended])
    await this.#until('time passes', world.sleep(FAULTS_MS))
    faults.stop()
    this.#faults = faults.count
    this.#operator.stop()
    await this.#until('all replicas are in sync', this.recovered())
    await this.#until('the last jobs are sent', stopSending())
    const discarded = await this.#until('the queue is empty', this.#drained())
    if (hasLetters && discarded > 0)
      this.story.violation(`${discarded} jobs were discarded without a dead letter`)
    this.#jobs.checkEnd(
      await this.#until('the dead letters are read', this.#letters(letters.topicId)),
      discarded,
    )
  }

  async #configure(hasLetters: boolean): Promise<void> {
    const { world, client } = this
    const settings = {
      'share.auto.offset.reset': 'earliest',
      'share.isolation.level': 'read_committed',
      'share.record.lock.duration.ms': LOCK_MS,
      'share.delivery.count.limit': this.#deliveryLimit,
      'share.partition.max.record.locks': pick(world.random, [100, 2000]),
      'share.retry.backoff.ms': pick(world.random, [0, 300]),
      'errors.deadletterqueue.topic.name': hasLetters ? 'dlq.jobs' : '',
      'errors.deadletterqueue.copy.record.enable': true,
    }
    this.story.tell('FAULT', JSON.stringify(settings))
    const configs = Object.entries(settings).map(([name, value]) => ({
      name,
      configOperation: 0,
      value: String(value),
    }))
    const resources = [{ resourceType: 32, resourceName: GROUP, configs }]
    const response = await client.send('admin', 1, IncrementalAlterConfigs, 1, {
      resources,
      validateOnly: false,
    })
    if (response?.responses[0]!.errorCode !== 0)
      this.story.violation(`the settings were refused: ${JSON.stringify(response)}`)
  }

  /** Sends the jobs of one producer, in transactions of which some are aborted. */
  async #send(topic: Output): Promise<void> {
    const { random } = this.world
    const producer = new TransactionalProducer({
      ...this.ground,
      transactionalId: 'jobs',
      name: 'producer',
      version: 2,
    })
    let isAlive = (await producer.init()) === 'done'
    for (let left = 5; isAlive && left > 0; left--) {
      const kindOf = (): string => pick(random, random() < 0.8 ? KINDS.slice(0, 1) : KINDS)
      const values = Array.from(
        { length: pick(random, [1, 3, 20]) },
        () => `job ${this.#count++} ${kindOf()}`,
      )
      const commits = random() < 0.8
      if (!commits) for (const value of values) this.#jobs.aborted.add(value)
      producer.begin()
      isAlive =
        (await producer.write(topic, pick(random, PARTITIONS), values)) === 'done' &&
        (await producer.end(commits)) === 'done'
      if (isAlive && commits) for (const value of values) this.#jobs.sent.add(value)
      await this.world.sleep(between(random, 0, PAUSE_MS))
    }
    // The next producer aborts what is open.
    while (!isAlive) isAlive = (await producer.init()) === 'done'
  }

  /** A member's heartbeats. It must keep its epoch through every change of the coordinator. */
  #member(): () => Promise<void> {
    const coordinator = new Coordinator({ ...this.ground, kind: 'group', key: GROUP, lane: 'member' })
    let memberEpoch = 0
    return async () => {
      const request = {
        groupId: GROUP,
        memberId: 'member',
        memberEpoch,
        subscribedTopicNames: memberEpoch === 0 ? ['jobs'] : null,
      }
      const response = await coordinator.ask(ShareGroupHeartbeat, 1, request)
      const error = errorName(response?.errorCode ?? 0)
      coordinator.told(error)
      if (error === 'NONE') memberEpoch = response?.memberEpoch ?? memberEpoch
      else if (!error.includes('COORDINATOR')) this.story.violation(`the member got ${error}`)
      await this.world.sleep(PAUSE_MS)
    }
  }

  /** Resolves with the number of discarded records when no partition has a lag. */
  async #drained(): Promise<number> {
    const coordinator = new Coordinator({ ...this.ground, kind: 'group', key: GROUP, lane: 'admin' })
    const groups = [{ groupId: GROUP, topics: [{ topicName: 'jobs', partitions: PARTITIONS }] }]
    for (; ; await this.world.sleep(PAUSE_MS)) {
      const group = (await coordinator.ask(DescribeShareGroupOffsets, 1, { groups }))?.groups[0]
      coordinator.told(errorName(group?.errorCode ?? 0))
      const partitions = group?.topics[0]?.partitions
      if (partitions?.every(({ lag }) => lag === 0))
        return partitions.reduce((sum, { discarded }) => sum + discarded, 0)
    }
  }

  async #letters(topicId: string): Promise<Letter[]> {
    const letters: Letter[] = []
    for (let offset = 0; ; await this.world.sleep(PAUSE_MS)) {
      const position = { topicId, index: 0, offset }
      const leader = await this.client.leaderOf(topicId, 0)
      const found = leader && (await fetchBatches(this.client, leader, position))
      if (found?.error !== 'NONE') continue
      for (const { value, headers } of found.batches.flatMap((batch) => decodeRecords(batch))) {
        const deliveries = headers.find(({ key }) => key === DEAD_LETTER_HEADERS.deliveryCount)?.value
        letters.push({ value: String(value), deliveries: Number(String(deliveries)) })
      }
      offset = nextOffset(position, found)
      if (offset >= found.highWatermark) return letters
    }
  }
}
