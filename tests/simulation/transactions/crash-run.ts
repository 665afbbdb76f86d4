/**
 * One transaction and one crash, in an otherwise idle cluster. A producer writes to two partitions and commits an
 * offset of a group. At one step of the protocol a broker or the producer is killed. The transaction must be there as a
 * whole or not at all, and must not stay open for longer than its timeout.
 */
import { OFFSETS_TOPIC } from '../../../broker/coordinator/group-coordinator.ts'
import { partitionOfKey } from '../../../common/protocol/java-hash.ts'
import { TRANSACTIONS_TOPIC } from '../../../broker/coordinator/transaction-coordinator.ts'
import { OffsetFetch } from '../../../common/protocol/apis/offset-fetch.ts'
import { Cluster } from '../cluster.ts'
import { Coordinator } from '../coordinators.ts'
import { Operator } from '../operator.ts'
import { between } from '../random.ts'
import type { Incarnation } from '../topics.ts'
import { fetchCommitted } from './committed-reads.ts'
import { type Outcome, TransactionalProducer } from './transactional-producer.ts'

export const STEPS = [
  'begin',
  'add the partitions',
  'write to one partition',
  'write to the other',
  'add the offsets',
  'commit the offsets',
  'commit',
] as const
export type Step = (typeof STEPS)[number]

export const VICTIMS = [
  'the transaction coordinator',
  'the leader of a partition',
  'the group coordinator',
  'the producer, which comes back',
  'the producer, for good',
  'the producer, its coordinator and the next one',
] as const
export type Victim = (typeof VICTIMS)[number]

/** Steps that transaction version 2 leaves out. */
export const IMPLIED: readonly Step[] = ['add the partitions', 'add the offsets']

export interface Crash {
  readonly version: 1 | 2
  readonly step: Step
  /** 'during': while the request or its answer is under way, or while a broker carries the request out. */
  readonly moment: 'during' | 'after'
  readonly victim: Victim
}

export interface Aftermath {
  /** The outcome of the commit. Undefined if the producer sent no commit or got no answer. */
  readonly told: Outcome | undefined
  /** The committed values of each partition, read after all transactions have ended. */
  readonly read: readonly (readonly string[])[]
  /** The committed offset of the group. */
  readonly offset: number
  /** The time from the crash until no transaction was open. */
  readonly openMs: number
  readonly violations: readonly string[]
}

const INPUT = { name: 'input', partitions: 1, configs: {} }
const OUTPUT = { name: 'output', partitions: 3, configs: {} }
const [ONE, OTHER] = [0, 1]
const OFFSET = 17
const RETRY_MS = 50
const BACK_AFTER_MS = 3_000
const LOOK_MS = 10
/** Links between brokers are this slow, so that replicas differ for a while. */
const SLOW_MS = 300
const IN_OFFICE_MS = { least: 10, most: 500 }
const MOST_UNDER_WAY_MS = 6
const LIMIT_MS = 60_000
const NOBODY = { memberId: '', instanceId: null, generation: -1, partitions: [] }
/** The value that the transaction after the crash writes. */
export const AFTERWARDS = 'afterwards'

export class CrashRun extends Cluster {
  readonly #crash: Crash
  #output: Incarnation | undefined
  /** Different brokers coordinate the transactional id and the group. If possible, neither of them leads partition ONE. */
  #transactionalId = ''
  #groupId = ''
  #crashedMs = 0

  constructor(crash: Crash, seed: number) {
    super(seed)
    this.#crash = crash
    for (const topic of ['offsets.topic', 'transaction.state.log']) {
      this.settings[`${topic}.num.partitions`] = String(this.brokers.length)
    }
  }

  async run(): Promise<Aftermath> {
    await this.start()
    try {
      return await this.world.until(this.#play(), LIMIT_MS, 'the transaction is over')
    } finally {
      for (const broker of this.brokers) broker.kill()
    }
  }

  async #play(): Promise<Aftermath> {
    await this.#prepare()
    const producer = this.#producer('first')
    const told = await this.#transact(producer)
    if (this.#crash.victim === 'the producer, which comes back') await this.#write('successor', [])
    await this.#untilStable()
    const openMs = this.world.nowMs - this.#crashedMs
    const offset = await this.#offset()
    await this.#write('another', [AFTERWARDS])
    const read = [await this.#read(ONE), await this.#read(OTHER)]
    return { told, read, offset, openMs, violations: this.story.violations }
  }

  async #prepare(): Promise<void> {
    const { world } = this
    const operator = new Operator({ ...this.ground, nodes: this.nodes })
    await operator.create(INPUT)
    this.#output = await operator.create(OUTPUT)
    // The first search for a coordinator creates the internal topics.
    for (const kind of ['group', 'transaction'] as const) {
      const coordinator = new Coordinator({ ...this.ground, kind, key: 'any', lane: 'first' })
      while ((await coordinator.find()) === undefined) await world.sleep(RETRY_MS)
    }
    await this.recovered()
    const leader = this.#leader(OUTPUT.name, ONE)
    const candidates = Array.from({ length: 50 }, (_unused, at) => `id-${at}`)
    const leads = (topic: string) => (id: string) => this.#leaderOfKey(topic, id)
    this.#transactionalId = candidates.find((id) => leads(TRANSACTIONS_TOPIC)(id) !== leader)!
    const coordinator = leads(TRANSACTIONS_TOPIC)(this.#transactionalId)
    this.#groupId = candidates.find((id) => ![leader, coordinator].includes(leads(OFFSETS_TOPIC)(id)))!
  }

  #leader(topic: string, index: number): number {
    return this.quorum.image.topics.get(topic)?.partitions[index]?.leader ?? -1
  }

  #leaderOfKey(topic: string, key: string): number {
    const { partitions } = this.quorum.image.topics.get(topic)!
    return this.#leader(topic, partitionOfKey(key, partitions.length))
  }

  #producer(name: string): TransactionalProducer {
    const { version } = this.#crash
    return new TransactionalProducer({
      ...this.ground,
      name,
      version,
      transactionalId: this.#transactionalId,
    })
  }

  #steps(producer: TransactionalProducer): Readonly<Record<Step, () => Promise<Outcome>>> {
    const group = new Coordinator({ ...this.ground, kind: 'group', key: this.#groupId, lane: 'offsets' })
    const to = { name: OUTPUT.name, topicId: this.#output!.topicId }
    return {
      begin: () => producer.init(),
      'add the partitions': () => {
        producer.begin()
        return producer.addPartitions(to, [ONE, OTHER])
      },
      'write to one partition': () => producer.write(to, ONE, ['first-0']),
      'write to the other': () => producer.write(to, OTHER, ['first-1']),
      'add the offsets': () => producer.addOffsets(this.#groupId),
      'commit the offsets': () =>
        producer.commitOffsets(
          group,
          { groupId: this.#groupId, topic: INPUT.name },
          NOBODY,
          new Map([[0, OFFSET]]),
        ),
      commit: () => producer.end(true),
    }
  }

  /** Undefined if the producer does not get as far as an answered commit. */
  async #transact(producer: TransactionalProducer): Promise<Outcome | undefined> {
    const { step: crashing, moment, victim } = this.#crash
    const steps = this.#steps(producer)
    for (const step of STEPS) {
      const outcome = steps[step]()
      const isHere = step === crashing
      if (isHere && moment === 'during') {
        await this.world.sleep(between(this.world.random, 0, MOST_UNDER_WAY_MS))
        this.#kill(producer)
      }
      const isDead = isHere && victim.startsWith('the producer')
      if (!(isDead && moment === 'during')) {
        const told = await outcome
        if (isHere && moment === 'after') this.#kill(producer)
        if (step === 'commit') return told
        if (told === 'abortable') await producer.end(false)
        if (told !== 'done') return undefined
      }
      if (isDead) return undefined
    }
    return undefined
  }

  #kill(producer: TransactionalProducer): void {
    const { victim } = this.#crash
    this.#crashedMs = this.world.nowMs
    this.story.tell('FAULT', `kills ${victim}`)
    if (victim.startsWith('the producer')) {
      producer.die()
      if (victim.endsWith('the next one')) void this.#killTwoCoordinators()
      return
    }
    const id =
      victim === 'the leader of a partition'
        ? this.#leader(OUTPUT.name, ONE)
        : victim === 'the group coordinator'
          ? this.#leaderOfKey(OFFSETS_TOPIC, this.#groupId)
          : this.#leaderOfKey(TRANSACTIONS_TOPIC, this.#transactionalId)
    this.#killBroker(id)
  }

  #killBroker(id: number): void {
    const broker = this.broker(id)
    broker.kill()
    this.world.after(BACK_AFTER_MS, () => broker.start())
  }

  /** Kills the coordinator and then its successor. The third broker may not follow the successor yet. */
  async #killTwoCoordinators(): Promise<void> {
    this.#slowDown(SLOW_MS)
    const coordinator = (): number => this.#leaderOfKey(TRANSACTIONS_TOPIC, this.#transactionalId)
    const first = coordinator()
    this.#killBroker(first)
    while ([first, -1].includes(coordinator())) await this.world.sleep(LOOK_MS)
    await this.world.sleep(between(this.world.random, IN_OFFICE_MS.least, IN_OFFICE_MS.most))
    this.#killBroker(coordinator())
    this.#slowDown(undefined)
  }

  /** Slows down all links between brokers. Undefined restores the usual speed. */
  #slowDown(mostMs: number | undefined): void {
    for (const { host: from } of this.brokers) {
      for (const { host: to } of this.brokers) this.network.slowDown(from, to, mostMs)
    }
  }

  /** Writes a transaction with another producer of the transactional id. Without values that producer only takes over the id. */
  async #write(name: string, values: readonly string[]): Promise<void> {
    const to = { name: OUTPUT.name, topicId: this.#output!.topicId }
    const producer = this.#producer(name)
    const steps = [
      () => producer.init(),
      () => {
        producer.begin()
        return producer.addPartitions(to, [ONE, OTHER])
      },
      () => producer.write(to, ONE, values),
      () => producer.write(to, OTHER, values),
      () => producer.end(true),
    ]
    for (const step of values.length === 0 ? steps.slice(0, 1) : steps) {
      const outcome = await step()
      if (outcome !== 'done') this.story.violation(`${name} cannot go on: ${outcome}`)
    }
  }

  /** Resolves when a reader with read_committed reaches the end of both partitions. */
  async #untilStable(): Promise<void> {
    await this.#read(ONE)
    await this.#read(OTHER)
  }

  async #read(index: number): Promise<string[]> {
    const { client, world } = this
    const { topicId } = this.#output!
    const values: string[] = []
    for (let offset = 0; ;) {
      const leader = await client.leaderOf(topicId, index)
      const found = leader && (await fetchCommitted(client, leader, { topicId, index, offset }))
      if (found?.error !== 'NONE') {
        await world.sleep(RETRY_MS)
        continue
      }
      values.push(...found.values.values())
      offset = found.next
      if (offset >= found.highWatermark) return values
    }
  }

  /** The committed offset of the group. Waits while a transaction with an offset is undecided. */
  async #offset(): Promise<number> {
    const group = new Coordinator({ ...this.ground, kind: 'group', key: this.#groupId, lane: 'offsets' })
    const topics = [{ name: INPUT.name, partitionIndexes: [0] }]
    const request = { groups: [{ groupId: this.#groupId, topics }], requireStable: true }
    for (;;) {
      const answer = (await group.ask(OffsetFetch, 8, request))?.groups[0]
      const partition = answer?.topics[0]?.partitions[0]
      if (answer?.errorCode === 0 && partition?.errorCode === 0) return partition.committedOffset
      group.told('NOT_COORDINATOR')
      await this.world.sleep(RETRY_MS)
    }
  }
}
