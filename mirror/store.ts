/**
 * The mirror's state store: a key-value map in the compacted topic `__brokerkit_mirror`. The mirrors of all nodes and the
 * commands share it. Each process caches the whole map, and reads the topic to its end before and after a write.
 *
 * A record has the key `KIND NAME`, a JSON value (notes.ts), and the format's version in a header.
 */
import { EARLIEST, LATEST } from '../client/admin/offsets.ts'
import { createTopics } from '../client/admin/topic-changes.ts'
import type { Cluster } from '../client/cluster.ts'
import { errorOf } from '../client/errors.ts'
import { MIRROR_TOPIC } from '../common/mirror.ts'
import { KafkaError } from '../common/protocol/errors.ts'
import { splitBatches } from '../common/protocol/record-batch.ts'
import { decodeRecords, encodeBatch } from '../common/protocol/record-codec.ts'
import type { Clock } from '../common/runtime/clock.ts'
import { NOTES_VERSION, type NoteTypes, type NoteUpdate } from './notes.ts'
import { CopyError, isError, problem } from './problems.ts'
import { appendOne, fetchOne, type Leadership, leadershipOf, offsetAt, withLeader } from './requests.ts'

const PARTITION = { topic: MIRROR_TOPIC, partition: 0 }
const VERSION_HEADER = 'version'
const HEADERS = [{ key: VERSION_HEADER, value: Buffer.from(String(NOTES_VERSION)) }]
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

export class MirrorStore {
  readonly #cluster: Cluster
  readonly #clock: Clock
  /** Parsed lazily, because a starting process reads many outdated values of each note. */
  readonly #notes = new Map<string, { readonly text: string; readonly version: number; value?: unknown }>()
  #read = { topicId: '', offset: 0 }

  constructor(cluster: Cluster, clock: Clock) {
    this.#cluster = cluster
    this.#clock = clock
  }

  get<Kind extends keyof NoteTypes>(kind: Kind, name = ''): NoteTypes[Kind] | undefined {
    const note = this.#notes.get(`${kind} ${name}`)
    if (note !== undefined && note.version > NOTES_VERSION) throw newerFormat(note.version)
    return note && ((note.value ??= JSON.parse(note.text)) as NoteTypes[Kind])
  }

  all<Kind extends keyof NoteTypes>(kind: Kind): [string, NoteTypes[Kind]][] {
    const names = [...this.#notes.keys()]
      .filter((key) => key.startsWith(`${kind} `))
      .map((key) => key.slice(kind.length + 1))
    return names.map((name) => [name, this.get(kind, name)!])
  }

  /** Reads all notes that were written before this call. */
  async refresh(): Promise<void> {
    if (await this.#exists())
      await withLeader(this.#cluster, PARTITION, (leadership) => this.#readToEnd(leadership))
  }

  write(...entries: NoteUpdate[]): Promise<void> {
    return this.#append(() => entries, false)
  }

  /** Writes what `decide` returns for the newest notes. It decides again if another process writes in between. */
  change(decide: () => NoteUpdate[]): Promise<void> {
    return this.#append(decide, true)
  }

  /** Throws if the cluster takes no notes. */
  async probe(): Promise<void> {
    const records = encodeBatch([{ timestamp: this.#clock.now(), key: Buffer.from('probe'), value: null }])
    if (await this.#exists()) await appendOne({ to: leadershipOf(this.#cluster, PARTITION), records }, '')
  }

  async #append(decide: () => NoteUpdate[], isConditional: boolean): Promise<void> {
    if (!(await this.#exists())) await this.#create()
    await withLeader(this.#cluster, PARTITION, async (to) => {
      await this.#readToEnd(to)
      const timestamp = this.#clock.now()
      const records = decide().flatMap(([kind, name, value]) => {
        const [key, text] = [`${kind} ${name}`, value && JSON.stringify(value)]
        if (text === (this.#notes.get(key)?.text ?? null)) return []
        return {
          timestamp,
          key: Buffer.from(key),
          value: text === null ? null : Buffer.from(text),
          headers: HEADERS,
        }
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
        for (const { key, value, headers } of decodeRecords(batch)) {
          const version = Number(
            headers.find((header) => header.key === VERSION_HEADER)?.value?.toString() ?? 1,
          )
          if (value === null) this.#notes.delete(String(key))
          else this.#notes.set(String(key), { text: String(value), version })
        }
        read.offset = batch.lastOffset + 1
      }
    }
  }
}

function newerFormat(version: number): CopyError {
  const what = `A newer release has written ${MIRROR_TOPIC} in format ${version}. This release reads format ${NOTES_VERSION}.`
  return new CopyError(
    problem('refused', {}, what, 'Install the newer release: npm run provision -- upgrade'),
  )
}
