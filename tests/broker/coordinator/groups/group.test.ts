/**
 * Rules that hold for a consumer group with random heartbeats, timeouts, topic changes, log failures and coordinator
 * moves. The members behave like real clients: they give up a revoked partition before they confirm it.
 */
import assert from 'node:assert/strict'
import type { TopicPartitions } from '../../../../broker/coordinator/groups/consumer/assignment.ts'
import { ConsumerGroup } from '../../../../broker/coordinator/groups/consumer/consumer-group.ts'
import { rangeAssignor } from '../../../../broker/coordinator/groups/consumer/assignors/range-assignor.ts'
import { uniformAssignor } from '../../../../broker/coordinator/groups/consumer/assignors/uniform-assignor.ts'
import type { MixedGroupSettings } from '../../../../broker/coordinator/groups/consumer/settings.ts'
import { Group } from '../../../../broker/coordinator/groups/group.ts'
import { decodeGroupRecord, groupRecord } from '../../../../broker/coordinator/groups/group-records.ts'
import type {
  Action,
  ConsumerHeartbeatReply,
  Message,
  Replies,
  Request,
} from '../../../../broker/coordinator/groups/messages.ts'
import type { GroupStateRecord } from '../../../../broker/coordinator/groups/state-records.ts'
import { StoredStates } from '../../../../broker/coordinator/groups/stored-state.ts'
import * as fc from '../../../support/fast-check.ts'

const TOPICS = ['a', 'b'] as const
const MEMBERS = ['m0', 'm1', 'm2', 'm3', 'm4']
const SUBSCRIPTIONS = [['a'], ['a', 'b'], ['b'], ['a', 'b']]
const HEARTBEAT_MS = 5000

const event = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({ what: fc.constant('beat' as const), which: fc.nat(4), option: fc.nat(9) }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ what: fc.constant('go' as const), which: fc.nat(4), option: fc.nat(3) }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ what: fc.constant('topics' as const), which: fc.nat(1), option: fc.nat(5) }),
  },
  {
    weight: 6,
    arbitrary: fc.record({ what: fc.constant('stored' as const), which: fc.nat(5), option: fc.nat(0) }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ what: fc.constant('wait' as const), which: fc.nat(8), option: fc.nat(0) }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ what: fc.constant('move' as const), which: fc.nat(0), option: fc.nat(0) }),
  },
)

/** A member, as the client sees it. */
interface Client {
  epoch: number
  /** The partitions that the client reads, from the last assignment that it received. */
  owned: Set<string>
  /** The last heartbeat failed or got no answer. The next one then repeats all fields, as real clients do. */
  isUnsure: boolean
  /** Whether a heartbeat waits for its answer. */
  isAsking: boolean
  /** When the client last got an answer without an error. */
  heardMs: number
  /** The subscribed topics. */
  topics: readonly string[]
}

class Watch {
  readonly #counts = new Map<string, number>([
    ['a', 3],
    ['b', 2],
  ])
  #revision = 1
  #nowMs = 1_000_000
  #group: Group
  readonly #clients = new Map(
    MEMBERS.map((id): [string, Client] => [
      id,
      { epoch: 0, owned: new Set(), isUnsure: false, isAsking: false, heardMs: 0, topics: [] },
    ]),
  )
  readonly #asked = new Map<number, { readonly memberId: string; readonly epoch: number }>()
  readonly #timers = new Map<string, number>()
  #stores: { readonly store: number; readonly records: readonly GroupStateRecord[] }[] = []
  readonly #log: GroupStateRecord[] = []
  #lastTicket = 0
  readonly #settings: MixedGroupSettings = {
    initialRebalanceDelayMs: 0,
    partitionCountOf: () => 0,
    minSessionTimeoutMs: 1,
    maxSessionTimeoutMs: 100_000,
    maxSize: 10,
    newUuid: () => String((this.#lastTicket += 1)),
    consumer: {
      sessionTimeoutMs: () => 45_000,
      heartbeatIntervalMs: () => HEARTBEAT_MS,
      assignmentIntervalMs: () => 1000,
      maxSize: 10,
      assignors: [uniformAssignor, rangeAssignor],
      regexRefreshIntervalMs: 600_000,
      migration: { upgrade: true, downgrade: true },
      topics: () => ({
        revision: this.#revision,
        topic: (name) => {
          const partitionCount = this.#counts.get(name)
          return partitionCount === undefined ? undefined : { id: idOf(name), partitionCount }
        },
        hashOf: (name) => {
          const count = this.#counts.get(name)
          return count === undefined ? undefined : BigInt(`0x${name.charCodeAt(0)}${count}`)
        },
        nameOf: (topicId) => TOPICS.find((name) => idOf(name) === topicId),
      }),
      checkRegex: () => {},
    },
  }

  constructor() {
    this.#group = new Group('g', this.#settings)
  }

  happen(what: 'beat' | 'go' | 'topics' | 'stored' | 'wait' | 'move', which: number, option: number): void {
    if (what === 'beat') this.#beat(MEMBERS[which]!, option)
    else if (what === 'go') this.#go(MEMBERS[which]!)
    else if (what === 'topics') this.#changeTopic(TOPICS[which]!, option)
    else if (what === 'stored') this.#finishStore(which === 0)
    else if (what === 'wait') this.#wait(which * 1000)
    else this.#move()
    this.#checkOwners()
  }

  /** No two members read a partition. A member without an answer for a whole session timeout has stopped reading. */
  #checkOwners(): void {
    const owners = new Map<string, string>()
    for (const [id, { owned, heardMs }] of this.#clients) {
      if (this.#nowMs - heardMs >= 45_000) continue
      for (const partition of owned) {
        assert.equal(
          owners.get(partition),
          undefined,
          `${partition} belongs to ${owners.get(partition)} and ${id}`,
        )
        owners.set(partition, id)
      }
    }
  }

  #beat(memberId: string, option: number): void {
    const client = this.#clients.get(memberId)!
    if (client.isAsking) return
    if (this.#nowMs - client.heardMs >= 45_000) this.#lose(client)
    const joins = client.epoch === 0
    const changesTopics = joins || option === 9
    if (changesTopics) client.topics = SUBSCRIPTIONS[option % 4]!
    this.#ask(memberId, client, {
      memberEpoch: client.epoch,
      rebalanceTimeoutMs: joins || client.isUnsure ? 300_000 : -1,
      topicNames: changesTopics || client.isUnsure ? client.topics : null,
      owned: joins ? [] : listOf(client.owned),
    })
  }

  #go(memberId: string): void {
    const client = this.#clients.get(memberId)!
    if (client.isAsking || client.epoch === 0) return
    this.#lose(client)
    this.#ask(memberId, client, { memberEpoch: -1, rebalanceTimeoutMs: -1, topicNames: null, owned: null })
  }

  #lose(client: Client): void {
    client.epoch = 0
    client.owned = new Set()
  }

  #ask(
    memberId: string,
    client: Client,
    request: Pick<
      Extract<Request, { kind: 'consumer-heartbeat' }>,
      'memberEpoch' | 'rebalanceTimeoutMs' | 'topicNames' | 'owned'
    >,
  ): void {
    this.#lastTicket += 1
    client.isAsking = true
    this.#asked.set(this.#lastTicket, { memberId, epoch: request.memberEpoch })
    this.#step({
      kind: 'consumer-heartbeat',
      ticket: this.#lastTicket,
      memberId,
      instanceId: null,
      clientId: 'c',
      clientHost: '/h',
      rackId: null,
      topicRegex: null,
      serverAssignor: null,
      bringsMemberId: true,
      ...request,
    })
  }

  #changeTopic(name: string, count: number): void {
    this.#revision += 1
    const created = !this.#counts.has(name)
    if (count === 0) this.#counts.delete(name)
    else this.#counts.set(name, Math.max(count, this.#counts.get(name) ?? 0))
    this.#step({ kind: 'topics-changed', created })
  }

  #step(message: Message): void {
    for (const action of this.#group.step(message, this.#nowMs)) this.#note(action)
    const { machine } = this.#group
    const { state, memberCount } = machine
    if (state === 'Empty') assert.equal(memberCount, 0)
    assert.ok(this.#asked.size === 0 || this.#stores.length > 0, 'somebody waits for nothing')
    if (!(machine instanceof ConsumerGroup) || state === 'Dead') return
    const { members } = machine.describe()
    const owners = members.flatMap(({ assigned }) =>
      assigned.flatMap(({ topicName, partitions }) => partitions.map((each) => `${topicName}-${each}`)),
    )
    assert.equal(new Set(owners).size, owners.length, 'a partition is assigned to two members')
    for (const { member } of members)
      assert.ok(this.#timers.has(`session/${member.id}`), 'a session without an end')
  }

  #note(action: Action): void {
    if (action.kind === 'set-timer') this.#timers.set(action.timer, this.#nowMs + action.delayMs)
    else if (action.kind === 'cancel-timer') this.#timers.delete(action.timer)
    else if (action.kind === 'cancel-timers') this.#timers.clear()
    else if (action.kind === 'store') this.#stores.push(action)
    else if (action.kind === 'reply') this.#answer(action.ticket, action.reply)
  }

  #answer(ticket: number, reply: Replies[keyof Replies]): void {
    const asked = this.#asked.get(ticket)
    assert.ok(asked !== undefined, `request ${ticket} was answered twice`)
    this.#asked.delete(ticket)
    const client = this.#clients.get(asked.memberId)!
    client.isAsking = false
    if (asked.epoch < 0) return
    this.#learn(client, reply as ConsumerHeartbeatReply)
  }

  #learn(client: Client, { error, memberEpoch, assignment }: ConsumerHeartbeatReply): void {
    if (error === 'FENCED_MEMBER_EPOCH' || error === 'UNKNOWN_MEMBER_ID' || error === 'GROUP_ID_NOT_FOUND') {
      return this.#lose(client)
    }
    client.isUnsure = error !== 'NONE'
    if (error !== 'NONE') return
    client.heardMs = this.#nowMs
    client.epoch = memberEpoch
    if (assignment !== null) client.owned = new Set(namesOf(assignment))
  }

  #finishStore(fails: boolean): void {
    const next = this.#stores.shift()
    if (next === undefined) return
    if (!fails) this.#log.push(...next.records.map(throughBytes))
    this.#step({ kind: 'stored', store: next.store, error: fails ? 'COORDINATOR_NOT_AVAILABLE' : 'NONE' })
  }

  #wait(byMs: number): void {
    const until = this.#nowMs + byMs
    for (;;) {
      const due = [...this.#timers].filter(([, at]) => at <= until).toSorted(([, a], [, b]) => a - b)[0]
      if (due === undefined) break
      this.#timers.delete(due[0])
      this.#nowMs = due[1]
      this.#step({ kind: 'timer', timer: due[0] })
    }
    this.#nowMs = until
  }

  /** Another broker takes over with the stored state. Clients repeat requests that got no answer. */
  #move(): void {
    for (const action of this.#group.step({ kind: 'unload' }, this.#nowMs)) this.#note(action)
    for (const { memberId } of this.#asked.values()) {
      const client = this.#clients.get(memberId)!
      client.isAsking = false
      client.isUnsure = true
    }
    this.#asked.clear()
    this.#timers.clear()
    this.#stores = []
    const states = new StoredStates()
    for (const record of this.#log) states.apply('g', record)
    this.#group = new Group('g', this.#settings, states.get('g'))
    this.#step({ kind: 'resume' })
  }

  /** Once the log accepts everything and all members send heartbeats, each partition must get an owner. */
  settle(): void {
    for (let round = 0; round < 20; round++) {
      while (this.#stores.length > 0) this.#finishStore(false)
      for (const id of MEMBERS) {
        this.#beat(id, 1)
        while (this.#stores.length > 0) this.#finishStore(false)
        this.#checkOwners()
      }
      this.#wait(HEARTBEAT_MS)
    }
    assert.equal(this.#group.machine.state, 'Stable')
    const read = new Set([...this.#clients.values()].flatMap(({ owned }) => [...owned]))
    const names = TOPICS.filter(
      (name) => this.#counts.has(name) && this.#group.machine.subscriptions().has(name),
    )
    assert.equal(
      read.size,
      names.reduce((sum, name) => sum + this.#counts.get(name)!, 0),
    )
  }

  /** Without heartbeats, the group must become empty, and no request or timer may remain. */
  fadeAway(): void {
    this.#wait(100_000)
    while (this.#stores.length > 0) this.#finishStore(false)
    assert.equal(this.#group.machine.memberCount, 0)
    assert.deepEqual([...this.#asked], [])
    assert.deepEqual([...this.#timers], [])
  }
}

function idOf(name: string): string {
  const bytes = Buffer.alloc(16)
  bytes.write(name)
  return bytes.toString('base64url')
}

function listOf(owned: ReadonlySet<string>): TopicPartitions[] {
  return TOPICS.map((name) => ({
    topicId: idOf(name),
    partitions: [...owned].filter((each) => each.startsWith(name)).map((each) => Number(each.slice(2))),
  })).filter(({ partitions }) => partitions.length > 0)
}

function namesOf(assignment: readonly TopicPartitions[]): string[] {
  return assignment.flatMap(({ topicId, partitions }) =>
    partitions.map((each) => `${TOPICS.find((name) => idOf(name) === topicId)}-${each}`),
  )
}

function throughBytes(record: GroupStateRecord): GroupStateRecord {
  const decoded = decodeGroupRecord(groupRecord('g', record))
  if (decoded.kind !== 'group') throw new TypeError(`a record of the group came back as ${decoded.kind}`)
  return decoded.record
}

async function lives(numRuns: number, end: (watch: Watch) => void): Promise<void> {
  const life = fc.property(fc.array(event, { maxLength: 80 }), (events) => {
    const watch = new Watch()
    for (const { what, which, option } of events) watch.happen(what, which, option)
    end(watch)
  })
  await fc.assert(life, { numRuns })
}

test('never lets two members own a partition, and finally gives each partition an owner', async () => {
  await expect(lives(300, (watch) => watch.settle())).resolves.toBeUndefined()
})

test('answers every request once, and becomes empty when heartbeats stop', async () => {
  await expect(lives(300, (watch) => watch.fadeAway())).resolves.toBeUndefined()
})
