/**
 * A model of one partition's replication. Leaders append, followers fetch and truncate, and the ISR shrinks and
 * grows. Leaders that are cut off and deposed still append. Everything stops at a random moment, and the snapshot has
 * a random age. Every replica that `rebuild` puts into the ISR must have every acknowledged record.
 */
import * as keys from '../../../broker/metadata/keys.ts'
import { rebuild } from '../../../provision/recovery/rebuild.ts'
import { randomFrom } from '../../support/seeded-random.ts'

const CLUSTER = 'S655TMcnTLS_fixbGP-bEg'
const ID = 'topicAAAAAAAAAAAAAAAAA'
const NODES = [1, 2, 3, 4]
const LIVES = 400
const STEPS = 200

interface Record {
  readonly epoch: number
  readonly value: number
}

interface State {
  leader: number
  epoch: number
  isr: readonly number[]
}

class Life {
  readonly logs = new Map<number, Record[]>(NODES.map((id) => [id, []]))
  /** The state that each node knows. A node that is cut off knows an old state. */
  readonly believed = new Map<number, State>()
  /** The records below the high watermark. */
  readonly committed: Record[] = []
  /** The values by offset. The leader that took a record acknowledges it to the producer, in the same leader epoch. */
  readonly acknowledged = new Map<number, number>()
  state: State = { leader: 1, epoch: 0, isr: NODES }
  snapshot: State = this.state
  #values = 0
  readonly #random: () => number

  constructor(random: () => number) {
    this.#random = random
    for (const id of NODES) this.believed.set(id, this.state)
  }

  step(): void {
    const draw = this.#random()
    const id = this.#any(NODES)
    if (draw < 0.3) this.#append(id)
    else if (draw < 0.7) this.#fetch(id)
    else if (draw < 0.78) this.#learn(id)
    else if (draw < 0.86) this.#elect()
    else if (draw < 0.92) this.#shrink()
    else if (draw < 0.97) this.#grow(id)
    else this.snapshot = this.state
  }

  #any<T>(items: readonly T[]): T {
    return items[Math.floor(this.#random() * items.length)]!
  }

  #log(id: number): Record[] {
    return this.logs.get(id)!
  }

  /** A leader that has been deposed and does not know it also appends. */
  #append(id: number): void {
    const state = this.believed.get(id)!
    if (state.leader === id) this.#log(id).push({ epoch: state.epoch, value: (this.#values += 1) })
  }

  #learn(id: number): void {
    this.believed.set(id, this.state)
  }

  /**
   * Fetches from the leader: truncates the log where it differs, and copies one more record. The leader then
   * acknowledges what all in-sync replicas have.
   */
  #fetch(id: number): void {
    const { leader, epoch, isr } = this.state
    if (this.believed.get(id)!.epoch !== epoch || this.believed.get(leader)!.epoch !== epoch) return
    const [own, theirs] = [this.#log(id), this.#log(leader)]
    if (id !== leader) {
      const same = own.findIndex((record, offset) => theirs[offset]?.value !== record.value)
      if (same >= 0) own.length = same
      if (own.length < theirs.length) own.push(theirs[own.length]!)
    }
    const high = Math.min(...isr.map((member) => this.#common(member, theirs)))
    for (let at = this.committed.length; at < high; at += 1) {
      const record = theirs[at]!
      this.committed.push(record)
      if (record.epoch === epoch) this.acknowledged.set(at, record.value)
    }
  }

  /**
   * Returns how much of the leader's log a member is known to have. This is 0 while the member does not follow in the
   * current epoch.
   */
  #common(member: number, theirs: readonly Record[]): number {
    if (this.believed.get(member)!.epoch !== this.state.epoch) return 0
    const own = this.#log(member)
    const differs = own.findIndex((record, offset) => theirs[offset]?.value !== record.value)
    return differs < 0 ? own.length : differs
  }

  #elect(): void {
    const leader = this.#any(this.state.isr)
    this.state = { leader, epoch: this.state.epoch + 1, isr: this.state.isr }
    if (this.#random() < 0.7) this.#learn(leader)
  }

  #shrink(): void {
    const { leader, isr } = this.state
    const gone = this.#any(isr)
    if (gone !== leader) this.state = { ...this.state, isr: isr.filter((id) => id !== gone) }
  }

  #grow(id: number): void {
    const { leader, isr } = this.state
    if (isr.includes(id) || this.#common(leader, this.#log(leader)) < this.committed.length) return
    if (this.#common(id, this.#log(leader)) < this.committed.length) return
    this.state = { ...this.state, isr: [...isr, id] }
  }

  evidence(withSnapshot: boolean): Parameters<typeof rebuild>[0] {
    const { leader, epoch, isr } = this.snapshot
    const entries = [
      [keys.topicKey('t'), keys.encodeTopic({ id: ID, assignment: [NODES] })],
      [keys.partitionStateKey('t', 0), keys.encodePartitionState({ leader, leaderEpoch: epoch, isr }, 1)],
    ] as const
    return {
      nodes: NODES.map((node) => {
        const log = this.#log(node)
        const partition = {
          topic: 't',
          partition: 0,
          topicId: ID,
          startOffset: 0,
          endOffset: log.length,
          lastEpoch: log.at(-1)?.epoch ?? -1,
          maxProducerId: -1,
          highWatermark: 0,
          madeMs: 1,
        }
        const directory = {
          path: '/logs',
          clusterId: CLUSTER,
          nodeId: node,
          partitions: [partition],
          strays: 0,
        }
        return { node, brokers: [node], directories: [directory] }
      }),
      ...(withSnapshot && {
        snapshot: { clusterId: CLUSTER, takenAt: '', revision: 1, by: 'test', entries },
      }),
      keepsAbsentTopics: false,
      nowMs: 1_700_000_000_000,
    }
  }
}

test('every replica in the rebuilt ISR has every acknowledged record', () => {
  let [acknowledged, differing] = [0, 0]
  for (let seed = 1; seed <= LIVES; seed += 1) {
    const life = new Life(randomFrom(seed))
    for (let step = 0; step < STEPS; step += 1) life.step()
    const { topics } = rebuild(life.evidence(seed % 2 === 0))
    const { isr, leaderEpoch } = topics[0]!.partitions[0]!
    expect(isr.length).toBeGreaterThan(0)
    for (const id of isr) {
      const found = [...life.acknowledged.keys()].map((offset) => life.logs.get(id)![offset]?.value)
      expect({ seed, id, found }).toEqual({ seed, id, found: [...life.acknowledged.values()] })
    }
    expect(leaderEpoch).toBeGreaterThan(life.state.epoch)
    acknowledged += life.acknowledged.size
    if (life.snapshot.isr.some((id) => !isr.includes(id))) differing += 1
  }
  // The model is useful only if records were acknowledged, and if the ISR of the snapshot would have been wrong.
  expect(acknowledged).toBeGreaterThan(LIVES)
  expect(differing).toBeGreaterThan(LIVES / 10)
})
