/** What the mirrors of all nodes and the commands tell each other. Each note is a JSON record in a compacted topic. */
import { EARLIEST, LATEST } from '../client/admin/offsets.ts'
import { createTopics } from '../client/admin/topic-changes.ts'
import type { Cluster } from '../client/cluster.ts'
import { errorOf } from '../client/errors.ts'
import { type LateGroup, MIRROR_TOPIC, type MirroredTopic, type MirrorProblem } from '../common/mirror.ts'
import type { Acl } from '../common/protocol/acl-codes.ts'
import { KafkaError } from '../common/protocol/errors.ts'
import { splitBatches } from '../common/protocol/record-batch.ts'
import { decodeRecords, encodeBatch } from '../common/protocol/record-codec.ts'
import type { Clock } from '../common/runtime/clock.ts'
import type { EndReport } from './commands/reports.ts'
import { isError } from './problems.ts'
import { appendOne, fetchOne, type Leadership, leadershipOf, offsetAt, withLeader } from './requests.ts'

export interface SurveyedPartition {
  /** The last known high watermarks. */
  readonly sourceEnd: number
  readonly end: number
  /** This cluster has all that the source had at this time. During the first copy, it is the time of the beginning. */
  readonly completeAtMs: number
  /** That time says nothing about a log that has gone back below this offset. */
  readonly completeEnd: number
  readonly isFirstCopy: boolean
  /** The next `completeAtMs`, and the offset that the copy must reach for it. */
  readonly goal: readonly [atMs: number, end: number]
}

export interface SurveyedTopic extends Pick<MirroredTopic, 'name' | 'state'> {
  /** The topic's id here. */
  readonly id: string
  readonly partitions: readonly SurveyedPartition[]
}

export interface Survey {
  readonly sourceSeenAtMs: number | null
  readonly topics: readonly SurveyedTopic[]
  readonly problems: readonly MirrorProblem[]
  readonly remarks: readonly string[]
}

export interface TopicNote {
  /** The topic's `mirror.source`. */
  readonly source: string
  /** The topic's id here. The note is written before the topic exists. */
  readonly id?: string | undefined
  readonly sinceMs: number
  /** The number of partitions at that time. */
  readonly partitions: number
  /** An earlier copy of the topic was deleted. */
  readonly isSecondCopy: boolean
  /** The source's `delete.retention.ms`, if it compacts the topic. */
  readonly tombstonesMs: number | null
  /** With a former `tombstonesMs`, the source may have removed the tombstones from before this time. */
  readonly tombstonesFromMs?: number
  /** One of the clusters has compacted the topic at some time. */
  readonly wasCompacted: boolean
  /** The retention here, if the topic has one. */
  readonly retentionMs: number | null
  /** The values that the mirror may have given each setting. Any other value is the operator's. */
  readonly written: Readonly<Record<string, readonly string[]>>
  /** The operator's settings. A new copy of the topic gets them too. */
  readonly own: Readonly<Record<string, string>>
  readonly held: Readonly<
    Record<string, { readonly value: string; readonly before: string; readonly sinceMs: number }>
  >
  /** The source's log start offsets, oldest first. 0 stands for no change. */
  readonly starts: readonly { readonly sinceMs: number; readonly offsets: readonly number[] }[]
  /** The mirror does not follow the source's log start offsets up to these. */
  readonly refusedStarts?: readonly number[]
}

export interface GroupsNote {
  readonly count: number
  readonly copiedAtMs: number | null
  readonly late: readonly LateGroup[]
  /** These groups have offsets at the source, and none here yet. */
  readonly missing: readonly string[]
  /** These groups got their offsets before all records had arrived. */
  readonly early: readonly string[]
  /** The partitions that lacked records at the last such commit. */
  readonly lacking: string
  /** Grows with each such commit. */
  readonly earlyCommits: number
}

export interface EndedNote extends Pick<EndReport, 'aborted' | 'doubtfulGroups'> {
  readonly how: 'cut-over' | 'failed-over'
  /** The topic's id here. */
  readonly id: string
  readonly source: string
  /** Where the copy of each partition ended. */
  readonly ends: readonly number[]
  readonly lag: number
}

export interface CopiedAcl {
  readonly acl: Acl
  /** The mirror creates an ACL once, so an operator can remove it. */
  readonly wasCreated?: boolean
  readonly goneSinceMs?: number
  /** The operator has refused its removal. */
  readonly isKept?: boolean
}

interface Kinds {
  /** For each node number. It also shows that the node's mirror runs. */
  node: {
    readonly atMs: number
    readonly problems: readonly MirrorProblem[]
    readonly remarks: readonly string[]
  }
  survey: Survey
  groups: GroupsNote
  /** The ACLs that the mirror has created. */
  acls: readonly CopiedAcl[]
  /** All topics are paused or have ended. The mirror takes no further topic while it has this source and these patterns. */
  standstill: { readonly why: 'pause' | 'end'; readonly clusterId: string; readonly patterns: string }
  /** The next two are for each topic's name. */
  topic: TopicNote
  ended: EndedNote
  /** For each topic's id: the operator accepts losses below these offsets. */
  accepted: readonly number[]
  /** The next three are for each `partitionKey`. A stop is noted because the source may lose its evidence. `aborted`: the log ends with our markers. */
  stop: { readonly end: number; readonly kind: 'diverged' | 'missed-tombstones' | 'aborted' }
  /** The last leader epoch of the source in which the partition was copied. */
  epoch: { readonly epoch: number }
  /** The copy has crossed gaps below this offset, and `verify` has not yet shown that they hide no difference. */
  gaps: { readonly end: number }
}

/** A restore may bring back an earlier copy than the one that the note describes. */
export function describes(note: TopicNote | undefined, topicId: string): boolean {
  return note !== undefined && (note.id ?? topicId) === topicId
}

/** The delays of a topic begin again after a pause, so that its end deletes nothing at once. */
export function postponed(note: TopicNote, nowMs: number): TopicNote {
  return {
    ...note,
    held: Object.fromEntries(
      Object.entries(note.held).map(([key, one]) => [key, { ...one, sinceMs: nowMs }]),
    ),
    starts: note.starts.map((one) => ({ ...one, sinceMs: one.sinceMs && nowMs })),
  }
}

/** `topicId` is the topic's id here, so a new copy of the topic begins without notes. */
export function partitionKey(topicId: string | undefined, partition: number): string {
  return `${topicId}/${partition}`
}

/** The value null removes the note. */
export type Entry = { [Kind in keyof Kinds]: readonly [Kind, name: string, Kinds[Kind] | null] }[keyof Kinds]

const PLACE = { topic: MIRROR_TOPIC, partition: 0 }
const FETCH_BYTES = 256 * 1024
const SETTINGS = {
  'cleanup.policy': 'compact',
  'retention.ms': '-1',
  'segment.ms': '600000',
  'segment.bytes': String(8 * 2 ** 20),
  'max.message.bytes': String(8 * 2 ** 20),
  'min.compaction.lag.ms': '0',
  'message.timestamp.type': 'LogAppendTime',
  'compression.type': 'producer',
}

export class Notes {
  readonly #cluster: Cluster
  readonly #clock: Clock
  /** A start reads many versions of a note, so `get` parses it. */
  readonly #notes = new Map<string, { readonly text: string; value?: unknown }>()
  #read = { topicId: '', offset: 0 }

  constructor(cluster: Cluster, clock: Clock) {
    this.#cluster = cluster
    this.#clock = clock
  }

  get<Kind extends keyof Kinds>(kind: Kind, name = ''): Kinds[Kind] | undefined {
    const note = this.#notes.get(`${kind} ${name}`)
    return note && ((note.value ??= JSON.parse(note.text)) as Kinds[Kind])
  }

  all<Kind extends keyof Kinds>(kind: Kind): [string, Kinds[Kind]][] {
    const names = [...this.#notes.keys()]
      .filter((key) => key.startsWith(`${kind} `))
      .map((key) => key.slice(kind.length + 1))
    return names.map((name) => [name, this.get(kind, name)!])
  }

  /** Reads all notes that were written before this call. */
  async refresh(): Promise<void> {
    if (await this.#exists())
      await withLeader(this.#cluster, PLACE, (leadership) => this.#readToEnd(leadership))
  }

  write(...entries: Entry[]): Promise<void> {
    return this.#append(() => entries, false)
  }

  /** Writes what `decide` returns for the newest notes. It decides again if another process writes in between. */
  change(decide: () => Entry[]): Promise<void> {
    return this.#append(decide, true)
  }

  /** Throws if the cluster takes no notes. */
  async probe(): Promise<void> {
    const records = encodeBatch([{ timestamp: this.#clock.now(), key: Buffer.from('probe'), value: null }])
    if (await this.#exists()) await appendOne({ to: leadershipOf(this.#cluster, PLACE), records }, '')
  }

  async #append(decide: () => Entry[], isConditional: boolean): Promise<void> {
    if (!(await this.#exists())) await this.#create()
    await withLeader(this.#cluster, PLACE, async (to) => {
      await this.#readToEnd(to)
      const timestamp = this.#clock.now()
      const records = decide().flatMap(([kind, name, value]) => {
        const [key, text] = [`${kind} ${name}`, value && JSON.stringify(value)]
        if (text === (this.#notes.get(key)?.text ?? null)) return []
        return { timestamp, key: Buffer.from(key), value: text === null ? null : Buffer.from(text) }
      })
      if (records.length === 0) return
      const end = isConditional ? this.#read.offset : -1
      await appendOne({ to, records: encodeBatch(records, { codec: 'gzip' }), end }, '')
      await this.#readToEnd(to)
    })
  }

  async #exists(): Promise<boolean> {
    if (this.#cluster.topic(MIRROR_TOPIC)?.errorCode === 0) return true
    const { topics } = await this.#cluster.metadata([MIRROR_TOPIC])
    return !isError(errorOf(topics[0]!), 'UNKNOWN_TOPIC_OR_PARTITION')
  }

  async #create(): Promise<void> {
    const { error } = (
      await createTopics(this.#cluster, [{ name: MIRROR_TOPIC, partitions: 1, configs: SETTINGS }])
    )[0]!
    if (error !== undefined && !isError(error, 'TOPIC_ALREADY_EXISTS')) throw error
  }

  /** Calls may overlap. */
  async #readToEnd(from: Leadership): Promise<void> {
    const [former, known] = [this.#read, this.#read.offset]
    const end = await offsetAt(from, LATEST)
    if (from.topicId !== former.topicId || end < known) {
      const offset = await offsetAt(from, EARLIEST)
      // The notes in memory stay until the topic replaces them. So no caller sees a note vanish for a moment.
      if (this.#read === former) this.#read = { topicId: from.topicId, offset }
    }
    while (this.#read.offset < end) {
      const read = this.#read
      const batches = splitBatches((await fetchOne(from, read.offset, FETCH_BYTES)).records)
      if (batches.length === 0)
        throw new KafkaError('OFFSET_NOT_AVAILABLE', `${MIRROR_TOPIC} returns no records.`)
      for (const batch of batches.filter(({ lastOffset }) => lastOffset >= read.offset)) {
        for (const { key, value } of decodeRecords(batch)) {
          if (value === null) this.#notes.delete(String(key))
          else this.#notes.set(String(key), { text: String(value) })
        }
        read.offset = batch.lastOffset + 1
      }
    }
  }
}
