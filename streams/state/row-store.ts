/**
 * The rows of one store: a cache in front of its table. An update takes two independent steps, and later updates of its key join it.
 *
 *   flush   to the changelog and the next nodes   before each commit in Kafka
 *   save    to the table                          before a scan, and before the file commits
 *
 * A row leaves the cache only after both. The file commits far less often than Kafka, so a busy key seldom costs a write there.
 */
import type { Place } from '../errors.ts'
import { pack, type Packed } from '../packed.ts'
import type { Header, HeldUpdate, Row, Rows, StreamRecord } from '../topology/plan.ts'
import { CommittedRows } from './committed-rows.ts'
import type { Memory } from './memory.ts'
import { RestoreBuffer } from './restore-buffer.ts'
import type { Change, Table } from './state-file.ts'

/** The running task. A store without one only follows its changelog. */
export interface StoreOwner {
  readonly holdsUpdates: boolean
  place(): Place | undefined
  /** Throws if the task cannot take an update of this size now. */
  admit(store: RowStore, sizeBytes: number): void
  log(store: RowStore, changes: readonly Change[]): void
  /** Calls `listener` as a part of the work for the input record at `place`. */
  passOn(
    store: RowStore,
    listener: (update: HeldUpdate) => void,
    update: HeldUpdate,
    place: Place | undefined,
  ): void
}

class Entry implements Change {
  readonly key: Packed
  value: Packed | null
  timestamp: number
  isUnsaved = false
  /** Orders the updates that wait for a flush. 0 if none waits. */
  sequence = 0
  held: Held | undefined = undefined

  constructor(key: Packed, row?: Row) {
    this.key = key
    this.value = row === undefined ? null : row.value
    this.timestamp = row === undefined ? -1 : row.timestamp
  }
}

/** It copies the input record's place, because the record itself would keep a whole response in memory. */
interface Held {
  readonly former: Row | undefined
  timestamp: number
  headers: readonly Header[]
  topic: string | undefined
  partition: number
  offset: number
}

/** What V8 needs beside the bytes of key and value. */
const ENTRY_BYTES = 200
const HELD_BYTES = 180
const HEADER_BYTES = 160
/** Many scans want only their first row, so pages start small. */
const [FIRST_PAGE_ROWS, MAX_PAGE_ROWS] = [4, 256]
const NO_HEADERS: readonly Header[] = Object.freeze([])

export class RowStore implements Rows {
  readonly table: Table
  /** For queries. It differs from the store only after a first `markCommitted`. */
  readonly committed: CommittedRows
  readonly #memory: Memory
  readonly #entries = new Map<Packed, Entry>()
  #unflushed: Entry[] = []
  #unsaved: Entry[] = []
  /** Records of the changelog for keys that are not in the cache. They are saved before a key enters it. */
  #restored: RestoreBuffer | undefined
  /** Most updates follow a read of their key. */
  #lastRead: Entry | undefined
  #updates = 0
  #expiredBeforeMs = -Infinity
  #keepsCommitted = false
  #owner: StoreOwner | undefined
  #listener: ((update: HeldUpdate) => void) | undefined

  constructor(table: Table, memory: Memory) {
    this.table = table
    this.#memory = memory
    this.committed = new CommittedRows({
      table,
      get: (key) => this.#read(key),
      save: () => this.#saveChanges(),
    })
  }

  get isFlushed(): boolean {
    return this.#unflushed.length === 0
  }

  get unflushedCount(): number {
    return this.#unflushed.length
  }

  /** Rows with an earlier `timeOf` are gone. */
  get expiredBeforeMs(): number {
    return this.#expiredBeforeMs
  }

  latestMs(): number {
    this.#saveChanges()
    return this.table.latestMs()
  }

  belongTo(owner: StoreOwner | undefined): void {
    this.#owner = owner
    this.#listener = undefined
  }

  /** Kafka has committed all updates so far. */
  markCommitted(): void {
    this.#keepsCommitted = this.table.plan.query !== undefined
    this.committed.reset(this.#expiredBeforeMs)
  }

  get(key: Packed): Row | undefined {
    const row = this.#read(key)
    return row !== undefined && this.#isAlive(row) ? row : undefined
  }

  range(from: Packed = '', to?: Packed): Iterable<Row> {
    return this.#scan((last, count) =>
      this.table.byKey(last === undefined ? from : `${last.key}\0`, to, count),
    )
  }

  between(fromMs: number, toMs: number): Iterable<Row> {
    const { table } = this
    return this.#scan((last, count) =>
      last === undefined
        ? table.byTime(Math.max(fromMs, this.#expiredBeforeMs), '', toMs, count)
        : table.byTime(table.plan.timeOf!(last), `${last.key}\0`, toMs, count),
    )
  }

  put(key: Packed, value: Packed | null, timestamp: number, cause?: StreamRecord): void {
    const owner = this.#owner
    if (owner === undefined)
      throw new TypeError(`${this.table.what} is read-only here. Only its running task may change it.`)
    owner.admit(this, key.length + (value?.length ?? 0))
    const isHeld = this.#listener !== undefined
    const known = this.#lastRead?.key === key ? this.#lastRead : this.#entries.get(key)
    if (known === undefined) this.#saveRestored()
    const entry = known ?? this.#add(key, isHeld ? this.table.get(key) : undefined)
    if (isHeld) this.#hold(entry, cause?.timestamp ?? timestamp, cause?.headers ?? NO_HEADERS, owner.place())
    if (entry.sequence === 0) this.#unflushed.push(entry)
    if (this.#keepsCommitted) {
      if (entry.sequence === 0) this.committed.keep(key, known || isHeld ? rowOf(entry) : 'in the table')
      if (value === null) this.committed.noteDelete(key)
    }
    this.#change(entry, value, timestamp)
    entry.sequence = this.#updates
    if (isHeld || !this.#memory.isOverdrawn) return
    this.flush()
    this.shed()
  }

  /** Takes a record of the changelog. Only the task expires rows, because the changelog's time may be ahead of its clock. */
  restore(key: Uint8Array, value: Uint8Array | null, timestamp: number): void {
    // It throws for a row of another shape.
    if (value !== null) this.table.timeOf(key, value, timestamp)
    const entry = this.#entries.size === 0 ? undefined : this.#entries.get(pack(key))
    if (entry !== undefined) return this.#change(entry, value && pack(value), timestamp)
    const restored = (this.#restored ??= new RestoreBuffer())
    const { sizeBytes } = restored
    restored.add(key, value, timestamp)
    this.#memory.usedBytes += restored.sizeBytes - sizeBytes
    this.#updates += 1
  }

  expire(beforeMs: number): void {
    if (beforeMs > this.#expiredBeforeMs) this.#expiredBeforeMs = beforeMs
  }

  hold(listener: (update: HeldUpdate) => void): boolean {
    if (this.#owner?.holdsUpdates) this.#listener = listener
    return this.#listener !== undefined
  }

  flush(): void {
    if (this.isFlushed) return
    const entries = this.#unflushed.sort((a, b) => a.sequence - b.sequence)
    this.#unflushed = []
    this.#owner!.log(this, entries)
    for (const entry of entries) entry.sequence = 0
    for (const entry of entries) {
      const { key, held } = entry
      if (held === undefined) continue
      entry.held = undefined
      this.#memory.usedBytes -= bytesOfHeld(held)
      const { former, timestamp, headers } = held
      if (entry.value === null && former === undefined) continue
      const place = held.topic === undefined ? undefined : (held as Place)
      this.#owner!.passOn(
        this,
        this.#listener!,
        { key, row: rowOf(entry), former, timestamp, headers },
        place,
      )
    }
  }

  /** Brings the table up to date. */
  save(): void {
    this.#saveChanges()
    if (this.#expiredBeforeMs > -Infinity) this.table.deleteBefore(this.#expiredBeforeMs)
  }

  /** Keeps only the updates that wait for a flush. */
  shed(): void {
    this.#saveChanges()
    this.#keepOnly(this.#unflushed)
  }

  /** Forgets the cache with all its updates. */
  drop(): void {
    this.#keepOnly([])
    this.#dropRestored()
    this.#unflushed = []
    this.#unsaved = []
    this.#expiredBeforeMs = -Infinity
    this.committed.reset(-Infinity)
  }

  #read(key: Packed): Row | undefined {
    const entry = (this.#lastRead = this.#entries.get(key))
    if (entry !== undefined) return rowOf(entry)
    this.#saveRestored()
    const row = this.table.get(key)
    if (!this.#memory.isFull) this.#add(key, row)
    return row
  }

  #keepOnly(kept: readonly Entry[]): void {
    for (const entry of this.#entries.values()) this.#memory.usedBytes -= bytesOf(entry)
    this.#entries.clear()
    this.#lastRead = undefined
    for (const entry of kept) this.#keep(entry)
  }

  #add(key: Packed, row?: Row): Entry {
    return this.#keep(new Entry(key, row))
  }

  #keep(entry: Entry): Entry {
    this.#entries.set(entry.key, entry)
    this.#memory.usedBytes += bytesOf(entry)
    return entry
  }

  #change(entry: Entry, value: Packed | null, timestamp: number): void {
    this.#memory.usedBytes += (value?.length ?? 0) - (entry.value?.length ?? 0)
    this.#updates += 1
    entry.value = value
    entry.timestamp = timestamp
    if (!entry.isUnsaved) this.#unsaved.push(entry)
    entry.isUnsaved = true
  }

  #hold(entry: Entry, timestamp: number, headers: readonly Header[], place: Place | undefined): void {
    if (entry.held !== undefined) this.#memory.usedBytes -= bytesOfHeld(entry.held)
    const held = (entry.held ??= {
      former: rowOf(entry),
      timestamp,
      headers,
      topic: '',
      partition: 0,
      offset: 0,
    })
    held.timestamp = timestamp
    held.headers = headers.length === 0 ? NO_HEADERS : headers.map(copyOf)
    held.topic = place?.topic
    held.partition = place?.partition ?? 0
    held.offset = place?.offset ?? 0
    this.#memory.usedBytes += bytesOfHeld(held)
  }

  /** In the order of the keys, SQLite visits each page once. */
  #saveChanges(): void {
    this.#saveRestored()
    if (this.#unsaved.length === 0) return
    this.committed.readFromTable()
    this.table.write(this.#unsaved.sort((a, b) => (a.key < b.key ? -1 : 1)))
    for (const entry of this.#unsaved) entry.isUnsaved = false
    this.#unsaved = []
  }

  #saveRestored(): void {
    if (this.#restored === undefined) return
    this.table.writeBytes(this.#restored.rows())
    this.#dropRestored()
  }

  #dropRestored(): void {
    this.#memory.usedBytes -= this.#restored?.sizeBytes ?? 0
    this.#restored = undefined
  }

  /** A row that has changed since its page was read comes as it is now. */
  *#scan(pageAfter: (last: Row | undefined, count: number) => Row[]): Generator<Row> {
    let last: Row | undefined
    for (let count = FIRST_PAGE_ROWS; ; count = Math.min(4 * count, MAX_PAGE_ROWS)) {
      this.#saveChanges()
      const updates = this.#updates
      const page = pageAfter(last, count)
      for (last of page) {
        const row = updates === this.#updates ? last : this.get(last.key)
        if (row !== undefined && this.#isAlive(row)) yield row
      }
      if (page.length < count) return
    }
  }

  #isAlive(row: Row): boolean {
    return this.table.isAlive(row, this.#expiredBeforeMs)
  }
}

function rowOf({ key, value, timestamp }: Entry): Row | undefined {
  return value === null ? undefined : { key, value, timestamp }
}

function bytesOf({ key, value, held }: Entry): number {
  return ENTRY_BYTES + key.length + (value?.length ?? 0) + (held === undefined ? 0 : bytesOfHeld(held))
}

function bytesOfHeld({ former, headers }: Held): number {
  const bytes = HELD_BYTES + (former?.value.length ?? 0)
  if (headers.length === 0) return bytes
  return headers.reduce(
    (sum, { key, value }) => sum + HEADER_BYTES + key.length + (value?.length ?? 0),
    bytes,
  )
}

function copyOf({ key, value }: Header): Header {
  return { key, value: value && Buffer.from(value) }
}
