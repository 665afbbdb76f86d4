/**
 * The commands of a scenario of consumer groups, and of groups that change their protocol. Time stands still
 * except for `advance`. Records are stored at once. After `stores held`, they wait for `stored`.
 *
 *   settings max-size=2 classic-max-size=2 interval=0 migration=disabled assignors=range,uniform   before anything else
 *   topics a=3 b=1                           creates topics, or gives them more partitions; c=0 deletes one
 *   beat MEMBER [epoch=0] [topics=a,b] [regex=a.*] [static=INSTANCE] [owns=a:0+1,b:0] [rebalance=60000] [assignor=range]
 *        [client=c] [v=1]                    a heartbeat; MEMBER may be - for none, and topics=- for no topic
 *   go MEMBER [static=INSTANCE] [epoch=-1]   leaves; with epoch=-2, the member will return
 *   join|sync|heartbeat|leave …              requests of the classic protocol:
 *        join MEMBER|new topics=a [owns=…] [protocols=range]
 *        sync MEMBER gen=1 [gives=MEMBER>a:0+1;MEMBER>a:2]
 *   commit MEMBER epoch=1 [of=a:0] [v=8] [transaction]   fetch MEMBER epoch=1
 *   resolve                                  finds the topics that match the regular expressions of the group
 *   advance 3000                             milliseconds; fires the timers that fall due, in order
 *   stored [ERROR]                           the oldest store is done
 *   move                                     another broker takes over, with the stored records
 *
 * Requests are numbered; `#2 -> …` answers the second. Outputs do not show when session timers are set or cancelled.
 */
import { ClassicGroup } from '../../broker/coordinator/groups/classic-group.ts'
import type { TopicPartitions } from '../../broker/coordinator/groups/consumer/assignment.ts'
import { rangeAssignor } from '../../broker/coordinator/groups/consumer/assignors/range-assignor.ts'
import { uniformAssignor } from '../../broker/coordinator/groups/consumer/assignors/uniform-assignor.ts'
import { ConsumerGroup } from '../../broker/coordinator/groups/consumer/consumer-group.ts'
import type { MixedGroupSettings } from '../../broker/coordinator/groups/consumer/settings.ts'
import { topicHash } from '../../broker/coordinator/groups/consumer/topic-hash.ts'
import { checkTopicRegex, findTopics } from '../../broker/coordinator/groups/consumer/topic-regexes.ts'
import { Group } from '../../broker/coordinator/groups/group.ts'
import { groupRecord, decodeGroupRecord } from '../../broker/coordinator/groups/group-records.ts'
import type { Action, Message } from '../../broker/coordinator/groups/messages.ts'
import type { GroupStateRecord } from '../../broker/coordinator/groups/state-records.ts'
import { StoredStates } from '../../broker/coordinator/groups/stored-state.ts'
import {
  ConsumerProtocolAssignment,
  ConsumerProtocolSubscription,
} from '../../common/protocol/records/consumer-protocol.ts'
import { ByteWriter } from '../../common/protocol/writer.ts'
import type { ErrorName } from '../../common/protocol/errors.ts'
import { ConsumerGroupWords } from './consumer-group-words.ts'
import { ScriptTimers } from './script-timers.ts'

type Options = ReadonlyMap<string, string>
type Store = Extract<Action, { kind: 'store' }>

/** The start of a scenario. Outputs count the time from here. */
const BEGINNING_MS = 1_000_000

const ASSIGNORS = { range: rangeAssignor, uniform: uniformAssignor }

export class ConsumerGroupScript {
  readonly #topics = new Map<string, { id: string; partitionCount: number }>()
  #revision = 1
  #lastTopic = 0
  #settings: MixedGroupSettings
  #group: Group
  readonly #timers = new ScriptTimers(BEGINNING_MS, (timer, at) => {
    this.#output.push(`at ${at - BEGINNING_MS}: ${timer}`)
    this.#step({ kind: 'timer', timer })
  })
  #lastTicket = 0
  #lastUuid = 0
  #holdsStores = false
  #stores: Store[] = []
  /** The stored records, in order. */
  readonly #log: GroupStateRecord[] = []
  #searched: readonly string[] | undefined
  #output: string[] = []
  readonly #words = new ConsumerGroupWords((topicId) => this.#nameOf(topicId))

  constructor() {
    this.#settings = this.#settingsOf(new Map())
    this.#group = new Group('g', this.#settings)
  }

  #settingsOf(options: Options): MixedGroupSettings {
    const migration = options.get('migration') ?? 'bidirectional'
    const names = (options.get('assignors') ?? 'uniform,range').split(',') as (keyof typeof ASSIGNORS)[]
    return {
      initialRebalanceDelayMs: 0,
      partitionCountOf: () => 0,
      minSessionTimeoutMs: 6000,
      maxSessionTimeoutMs: 1_800_000,
      maxSize: Number(options.get('classic-max-size') ?? 100),
      newUuid: () => String((this.#lastUuid += 1)),
      consumer: {
        sessionTimeoutMs: () => 45_000,
        heartbeatIntervalMs: () => 5000,
        assignmentIntervalMs: () => Number(options.get('interval') ?? 0),
        maxSize: Number(options.get('max-size') ?? 100),
        assignors: names.map((name) => ASSIGNORS[name]),
        regexRefreshIntervalMs: 600_000,
        migration: {
          upgrade: ['bidirectional', 'upgrade'].includes(migration),
          downgrade: ['bidirectional', 'downgrade'].includes(migration),
        },
        topics: () => ({
          revision: this.#revision,
          topic: (name) => this.#topics.get(name),
          hashOf: (name) => this.#hashOf(name),
          nameOf: (topicId) => this.#nameOf(topicId),
        }),
        checkRegex: checkTopicRegex,
      },
    }
  }

  #hashOf(name: string): bigint | undefined {
    const topic = this.#topics.get(name)
    if (topic === undefined) return undefined
    return topicHash({ name, id: topic.id, racks: Array.from({ length: topic.partitionCount }, () => []) })
  }

  #nameOf(topicId: string): string | undefined {
    return [...this.#topics].find(([, { id }]) => id === topicId)?.[0]
  }

  /** Runs one command. Resolves to its effects as text. */
  async run(command: string): Promise<string> {
    this.#output = []
    const [name, ...words] = command.split(' ').filter((word) => word !== '')
    const options = new Map(words.filter((word) => word.includes('=')).map(splitOption))
    const names = words.filter((word) => !word.includes('='))
    const before = this.#describeState()
    await this.#execute(name!, names, options)
    const after = this.#describeState()
    if (after !== before) this.#output.push(after)
    return this.#output.join('\n')
  }

  #describeState(): string {
    const { machine } = this.#group
    const { state, epoch, memberCount } = machine
    if (machine instanceof ClassicGroup)
      return `classic ${state}, generation ${epoch}, ${memberCount} members`
    return `consumer ${state}, epoch ${epoch}, assigned for ${machine.describe().targetEpoch}, ${memberCount} members`
  }

  async #execute(name: string, names: readonly string[], options: Options): Promise<void> {
    const [first = ''] = names
    switch (name) {
      case 'settings':
        this.#settings = this.#settingsOf(options)
        this.#group = new Group('g', this.#settings)
        return
      case 'topics':
        return this.#changeTopics(options)
      case 'beat':
        return this.#step(this.#beat(first, Number(options.get('epoch') ?? 0), options))
      case 'go':
        return this.#step(this.#beat(first, Number(options.get('epoch') ?? -1), options))
      case 'join':
        return this.#step(this.#join(first, options))
      case 'sync':
        return this.#step(this.#sync(first, options))
      case 'heartbeat':
        return this.#step({ kind: 'heartbeat', ...this.#member(first, options) })
      case 'leave':
        return this.#step({ kind: 'leave', ticket: this.#ticket(), members: names.map(leaving) })
      case 'commit':
        return this.#step(this.#commit(first, options, names.includes('transaction')))
      case 'fetch':
        return this.#fetch(first, options)
      case 'resolve':
        return await this.#resolve()
      case 'stores':
        this.#holdsStores = first === 'held'
        return
      case 'stored':
        return this.#finishStore((first === '' ? 'NONE' : first) as ErrorName)
      case 'advance':
        return this.#timers.advance(Number(first))
      case 'move':
        return this.#move()
      default:
        throw new Error(`unknown command "${name}"`)
    }
  }

  #changeTopics(options: Options): void {
    this.#revision += 1
    let created = false
    for (const [name, count] of options) {
      const present = this.#topics.get(name)
      if (count === '0') this.#topics.delete(name)
      else if (present !== undefined) present.partitionCount = Number(count)
      else {
        this.#lastTopic += 1
        this.#topics.set(name, { id: topicId(this.#lastTopic), partitionCount: Number(count) })
        created = true
      }
    }
    this.#step({ kind: 'topics-changed', created })
  }

  #ticket(): number {
    this.#lastTicket += 1
    return this.#lastTicket
  }

  #beat(memberId: string, memberEpoch: number, options: Options): Message {
    const joins = memberEpoch === 0
    const topics = options.get('topics')
    const owns = options.get('owns')
    return {
      kind: 'consumer-heartbeat',
      ticket: this.#ticket(),
      memberId: memberId === '-' ? '' : memberId,
      memberEpoch,
      instanceId: options.get('static') ?? null,
      clientId: options.get('client') ?? 'c',
      clientHost: '/h',
      rackId: null,
      rebalanceTimeoutMs: Number(options.get('rebalance') ?? (joins ? 60_000 : -1)),
      topicNames: topics === undefined ? null : topics.split(',').filter((name) => name !== '-'),
      topicRegex: options.get('regex') ?? null,
      serverAssignor: options.get('assignor') ?? null,
      owned: owns === undefined ? (joins ? [] : null) : this.#partitions(owns),
      bringsMemberId: (options.get('v') ?? '1') === '1',
    }
  }

  /** `a:0+1,b:2`; `-` for none. */
  #partitions(text: string): TopicPartitions[] {
    return text
      .split(',')
      .filter((each) => each !== '-')
      .map((each) => {
        const [name, indexes] = each.split(':')
        return { topicId: this.#topics.get(name!)?.id ?? name!, partitions: indexes!.split('+').map(Number) }
      })
  }

  #join(member: string, options: Options): Message {
    const [isNew, clientId] = [member.startsWith('new'), member.replace('new-', '')]
    const version = Number(options.get('v') ?? 9)
    return {
      kind: 'join',
      ticket: this.#ticket(),
      memberId: isNew ? '' : member,
      instanceId: options.get('static') ?? null,
      clientId: isNew ? clientId : 'c',
      clientHost: '/h',
      sessionTimeoutMs: Number(options.get('session') ?? 10_000),
      rebalanceTimeoutMs: Number(options.get('rebalance') ?? 60_000),
      protocolType: options.get('type') ?? 'consumer',
      protocols: (options.get('protocols') ?? 'range')
        .split(',')
        .map((name) => ({ name, metadata: this.#subscription(options) })),
      needsMemberIdFirst: version >= 4,
      canSkipAssignment: version >= 9,
    }
  }

  #subscription(options: Options): Buffer {
    const writer = new ByteWriter()
    writer.int16(3)
    const owned = this.#named(options.get('owns') ?? '-')
    const topics = (options.get('topics') ?? '').split(',').filter((name) => name !== '')
    ConsumerProtocolSubscription.encode(3, { topics, ownedPartitions: owned }, writer)
    return writer.toBuffer()
  }

  #member(memberId: string, options: Options) {
    return {
      ticket: this.#ticket(),
      memberId,
      instanceId: options.get('static') ?? null,
      generationId: Number(options.get('gen') ?? -1),
    }
  }

  #protocol(options: Options) {
    const protocolName = options.get('protocol') ?? null
    return { protocolType: protocolName === null ? null : 'consumer', protocolName }
  }

  #sync(memberId: string, options: Options): Message {
    const assignments = (options.get('gives') ?? '')
      .split(';')
      .filter((each) => each !== '')
      .map((each): [string, Buffer] => {
        const [member, partitions] = each.split('>')
        return [member!, this.#assignment(partitions!)]
      })
    return {
      kind: 'sync',
      ...this.#member(memberId, options),
      ...this.#protocol(options),
      assignments: new Map(assignments),
    }
  }

  #assignment(partitions: string): Buffer {
    const writer = new ByteWriter()
    writer.int16(3)
    ConsumerProtocolAssignment.encode(
      3,
      { assignedPartitions: this.#named(partitions), userData: null },
      writer,
    )
    return writer.toBuffer()
  }

  #named(partitions: string): { topic: string; partitions: number[] }[] {
    return this.#partitions(partitions).map(({ topicId, partitions: indexes }) => ({
      topic: this.#nameOf(topicId) ?? topicId,
      partitions: [...indexes],
    }))
  }

  #commit(memberId: string, options: Options, isTransactional: boolean): Message {
    const offsets = this.#partitions(options.get('of') ?? '-').flatMap(({ topicId, partitions }) =>
      partitions.map((partition) => ({ partition, committed: { topicId } })),
    )
    return {
      kind: 'commit',
      ticket: this.#ticket(),
      memberId: memberId === '-' ? '' : memberId,
      instanceId: null,
      generationId: Number(options.get('epoch') ?? -1),
      isTransactional,
      knowsMemberEpochs: Number(options.get('v') ?? 9) >= 9,
      offsets,
    }
  }

  #fetch(memberId: string, options: Options): void {
    const { machine } = this.#group
    if (!(machine instanceof ConsumerGroup)) throw new Error('only consumer groups look at who fetches')
    const reader = {
      memberId: memberId === '-' ? null : memberId,
      memberEpoch: Number(options.get('epoch') ?? -1),
    }
    this.#output.push(machine.checkReader(reader))
  }

  async #resolve(): Promise<void> {
    const regexes = this.#searched
    if (regexes === undefined) throw new Error('nothing is searched for')
    this.#searched = undefined
    const resolved = await findTopics(regexes, [...this.#topics.keys()])
    this.#step({ kind: 'regexes-resolved', resolved, version: this.#revision })
  }

  #step(message: Message): void {
    const timers: string[] = []
    const stores: Store[] = []
    for (const action of this.#group.step(message, this.#timers.nowMs)) this.#note(action, timers, stores)
    if (timers.length > 0) this.#output.push(`timers: ${timers.join(' ')}`)
    this.#stores.push(...stores)
    while (!this.#holdsStores && this.#stores.length > 0) this.#finishStore('NONE')
  }

  #note(action: Action, timers: string[], stores: Store[]): void {
    switch (action.kind) {
      case 'reply':
        this.#output.push(`#${action.ticket} -> ${this.#words.reply(action.reply)}`)
        return
      case 'store':
        stores.push(action)
        if (action.records.length > 0) {
          this.#output.push(`store ${action.records.map((record) => this.#words.record(record)).join(' | ')}`)
        }
        return
      case 'set-timer':
        this.#timers.set(action.timer, action.delayMs)
        if (!action.timer.startsWith('session/')) timers.push(`${action.timer}=${action.delayMs}`)
        return
      case 'cancel-timer':
        if (this.#timers.cancel(action.timer) && !action.timer.startsWith('session/'))
          timers.push(`${action.timer}=off`)
        return
      case 'cancel-timers':
        this.#timers.clear()
        return
      case 'resolve-regexes':
        this.#searched = action.regexes
        this.#output.push(`search ${action.regexes.join(' ')}`)
    }
  }

  #finishStore(error: ErrorName): void {
    const next = this.#stores.shift()
    if (next === undefined) throw new Error('nothing is being stored')
    // Encodes and decodes the records, as the log does.
    if (error === 'NONE') this.#log.push(...next.records.map(throughBytes))
    this.#step({ kind: 'stored', store: next.store, error })
  }

  #move(): void {
    this.#step({ kind: 'unload' })
    this.#timers.clear()
    this.#stores = []
    this.#searched = undefined
    const states = new StoredStates()
    for (const record of this.#log) states.apply('g', record)
    this.#group = new Group('g', this.#settings, states.get('g'))
    this.#step({ kind: 'resume' })
  }
}

function topicId(index: number): string {
  const bytes = Buffer.alloc(16)
  bytes.writeUInt32BE(index, 12)
  return bytes.toString('base64url')
}

function throughBytes(record: GroupStateRecord): GroupStateRecord {
  const decoded = decodeGroupRecord(groupRecord('g', record))
  if (decoded.kind !== 'group') throw new Error(`a record of the group came back as ${decoded.kind}`)
  return decoded.record
}

function splitOption(word: string): [string, string] {
  const at = word.indexOf('=')
  return [word.slice(0, at), word.slice(at + 1)]
}

function leaving(word: string): { memberId: string; instanceId: string | null } {
  const [prefix, instanceId] = word.split(':')
  return prefix === 'static'
    ? { memberId: '', instanceId: instanceId! }
    : { memberId: word, instanceId: null }
}
