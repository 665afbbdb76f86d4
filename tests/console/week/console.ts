/** The real snapshot of groups, the real watch and the real alerter, on a clock whose timers never fire. The week calls them instead. */
import type { Clock } from '../../../common/runtime/clock.ts'
import { Alerter } from '../../../console/alerts/alerter.ts'
import type { Message } from '../../../console/alerts/channels/channel.ts'
import { KINDS } from '../../../console/alerts/channels/kinds.ts'
import type { Ledger } from '../../../console/alerts/ledger.ts'
import { Group } from '../../../console/snapshot/group.ts'
import { lookBack, readGaps, readOffsets, type Gap } from '../../../console/snapshot/offsets.ts'
import { Partition } from '../../../console/snapshot/partition.ts'
import type { ClusterSnapshot } from '../../../console/snapshot/snapshot.ts'
import type { Topics } from '../../../console/snapshot/topics.ts'
import type { Memory } from '../../../console/watch/memory.ts'
import { startWatch } from '../../../console/watch/start.ts'
import { alertContext } from '../../support/alerting-consoles.ts'
import { leaderOf, type Modelled } from './cluster.ts'

/** What outlasts a console. */
export interface World {
  nowMs: number
  ledger: Ledger
  readonly apps: readonly Modelled[]
  readonly disk: Map<string, string>
  readonly messages: Message[]
}

const ALERTER_STEP_MS = 500
const ALONE = { answering: () => [], share: () => () => new Map(), stop: async () => {} }
const FIRST: ClusterSnapshot = {
  revision: 0,
  clusterId: 'c',
  seenMs: 0,
  unreachable: null,
  isComplete: false,
  controller: 1,
  nodes: [
    {
      id: 1,
      address: '127.0.0.1',
      rack: null,
      disks: [],
      brokers: [{ id: 1, port: 1, isListed: true, silence: null }],
    },
  ],
  topics: new Map(),
  groups: new Map(),
  quorum: null,
  limits: [],
}

export class SimulatedConsole {
  current = FIRST
  readonly #world: World
  readonly #clock: Clock
  readonly #alerter: Alerter
  readonly #kept = new Map<string, () => unknown>()
  readonly #partitions: Map<string, Partition[]>
  readonly #groups: Group[]
  #asked = { tooShort: new Set<Partition>(), gaps: [] as Gap[] }
  #listener = (_snapshot: ClusterSnapshot): void => {}

  constructor(world: World) {
    this.#world = world
    const startMs = world.nowMs
    const clock = {
      now: () => world.nowMs,
      monotonicMs: () => world.nowMs - startMs,
      after: () => () => {},
      sleep: async () => {},
    }
    this.#clock = clock
    this.#groups = world.apps.map(({ name }) => new Group(name, 1))
    this.#partitions = new Map(
      world.apps.map(({ name, logs }) => [name, logs.map((_, index) => ledPartition(name, index))]),
    )
    const memory: Memory = {
      keep: (name, current, recall) => {
        this.#kept.set(name, current)
        if (world.disk.has(name)) recall(JSON.parse(world.disk.get(name)!))
      },
    }
    const context = alertContext(
      { alerts: { channels: { hook: { kind: 'webhook', secret: 'url' } }, rules: {} } },
      { clock, secrets: { key: '', channels: { url: 'http://127.0.0.1/' } } },
    )
    const watch = startWatch(context, this, ALONE, undefined, memory)
    this.#alerter = new Alerter(context, {
      ...watch,
      findings: () => watch.current,
      show: () => {},
      neighbours: ALONE,
      kinds: { ...KINDS, webhook: { send: async (message) => void world.messages.push(message) } },
      work: () => null,
      stored: world.ledger,
      store: async (ledger) => void (world.ledger = ledger),
    })
  }

  subscribe(listener: (snapshot: ClusterSnapshot) => void): () => void {
    this.#listener = listener
    return () => {}
  }

  store(): void {
    for (const [name, current] of this.#kept)
      if (current() !== undefined) this.#world.disk.set(name, JSON.stringify(current()))
  }

  /** Its timers fire before it has a new snapshot. */
  thaw(): void {
    this.#listener(this.current)
    this.#alerter.step()
  }

  /** Reads the cluster once. The alerter goes on until `untilMs` while it has something to wait for. */
  async round(untilMs: number): Promise<void> {
    this.#listener((this.current = await this.#read()))
    const world = this.#world
    for (let isBusy = true; isBusy && world.nowMs < untilMs; world.nowMs += ALERTER_STEP_MS) {
      const before = world.ledger
      this.#alerter.step()
      await this.#alerter.couriers[0]!.trip
      isBusy =
        world.ledger !== before ||
        this.#alerter.troubles.all
          .values()
          .some(({ isPresent, isDue, clearSinceMs }) =>
            isPresent ? !isDue : this.#clock.monotonicMs() - (clearSinceMs ?? -Infinity) <= 3_000,
          )
    }
  }

  async #read(): Promise<ClusterSnapshot> {
    const { apps, nowMs } = this.#world
    const topics = { partitionsOf: (name: string) => this.#partitions.get(name) } as unknown as Topics
    const leader = leaderOf(apps)
    for (const [index, { name, logs, hasMember }] of apps.entries()) {
      const group = this.#groups[index]!
      const assignment = logs.map((_, partition) => ({ topic: name, partition }))
      const partitions = logs.map(({ committed }, partitionIndex) => ({
        partitionIndex,
        committedOffset: committed ?? -1,
        committedLeaderEpoch: 0,
        metadata: '',
        errorCode: 0,
      }))
      group.state = hasMember ? 'Stable' : 'Empty'
      group.setMembers(
        hasMember ? [{ memberId: 'm', instanceId: null, clientId: 'c', host: 'h', assignment }] : [],
        topics,
      )
      group.setOffsets([{ name, partitions }], topics)
    }
    await readOffsets(leader, [...this.#partitions.values()].flat(), topics, this.#clock, true)
    await lookBack(leader, [...this.#asked.tooShort], topics, this.#clock)
    await readGaps(leader, this.#asked.gaps, topics)
    this.#asked = { tooShort: new Set(), gaps: [] }
    const moment = { wallMs: nowMs, monotonicMs: this.#clock.monotonicMs(), ...this.#asked }
    const topicOf = ({ name, retentionMs }: Modelled) => ({
      name,
      retentionMs,
      isInternal: false,
      minInsyncReplicas: 1,
      cleanup: 'delete',
      partitions: this.#partitions.get(name)!.map((one) => one.snapshot()),
    })
    return {
      ...FIRST,
      isComplete: true,
      layout: 1,
      offsetsMs: nowMs,
      topics: new Map(apps.map((app) => [app.name, topicOf(app)])),
      groups: new Map(this.#groups.map((group) => [group.id, group.snapshot(topics, moment)])),
      transactions: apps.flatMap(({ name, transactionMs: startMs }) =>
        startMs === null
          ? []
          : {
              transactionalId: `${name}-producer`,
              startMs,
              timeoutMs: 4 * 3_600_000,
              topics: [{ topic: name, partitions: [0, 1] }],
            },
      ),
    }
  }
}

function ledPartition(topic: string, partitionIndex: number): Partition {
  const partition = new Partition(topic, partitionIndex, new Set())
  partition.describe({
    partitionIndex,
    errorCode: 0,
    leaderId: 1,
    leaderEpoch: 0,
    replicaNodes: [1],
    isrNodes: [1],
    offlineReplicas: [],
  })
  return partition
}
