/** What the records of `_schemas` add up to. It parses no schema, and does no I/O. */
import {
  type Config,
  digestOf,
  type Entry,
  entryOf,
  idInUnreadable,
  keyOf,
  type Level,
  type Mode,
  type RawRecord,
  recordOf,
  schemaEntry,
  type UsedId,
  usedIdEntry,
  type Version,
} from './records.ts'

export interface Unreadable {
  readonly offset: number
  readonly reason: string
  readonly key: Buffer | null
}

const MAX_UNREADABLE = 1000

export class State {
  /** For subjects without a level of their own, while no global one is set. */
  readonly defaultLevel: Level
  /** No id up to this one is given to a new schema. */
  highestId = 0
  /** The topic needs its records from this offset on. A rewrite raises it. */
  neededFrom = 0
  readonly configs = new Map<string | null, Config>()
  readonly modes = new Map<string | null, Mode>()
  /** The digests of the schema that each id had before it was deleted for good. */
  readonly formerIds = new Map<number, UsedId>()
  readonly #subjects = new Map<string, Version[]>()
  readonly #byId = new Index<number>()
  readonly #byText = new Index<string>()
  readonly #byReference = new Index<string>()
  /** The other spellings of a key that the log has. Each needs its own tombstone. */
  readonly #spellings = new Map<string, Set<string>>()
  /** A later record with the same key replaces an unreadable record, so the map uses that key. */
  readonly #unreadable = new Map<string, Unreadable>()

  constructor(defaultLevel: Level = 'BACKWARD') {
    this.defaultLevel = defaultLevel
  }

  get subjects(): string[] {
    return [...this.#subjects.keys()].sort()
  }

  get counts(): { subjects: number; schemas: number } {
    return { subjects: this.#subjects.size, schemas: this.#byId.size }
  }

  /** Infinity if there is none. An id counts also after its schema was deleted. */
  get lowestKnownId(): number {
    return [...this.#byId.keys(), ...this.formerIds.keys()].reduce((low, id) => Math.min(low, id), Infinity)
  }

  get unreadable(): Unreadable[] {
    return [...this.#unreadable.values()]
  }

  /** The entries that add up to this state. A schema comes before the schemas that refer to it. */
  get entries(): Entry[] {
    const versions = [...this.#subjects.values()].flat().sort((a, b) => a.id - b.id)
    return [
      ...versions.map(schemaEntry),
      ...Array.from(this.configs, ([subject, value]) => ({ keytype: 'CONFIG', subject, value }) as const),
      ...Array.from(
        this.modes,
        ([subject, mode]) => ({ keytype: 'MODE', subject, value: { mode } }) as const,
      ),
      ...Array.from(this.formerIds.values(), usedIdEntry),
    ]
  }

  /** In ascending order. */
  versionsOf(subject: string, withDeleted = false): Version[] {
    return (this.#subjects.get(subject) ?? []).filter(({ deleted }) => withDeleted || !deleted)
  }

  /** This and the following lookups also find soft-deleted versions. */
  version(subject: string, version: number): Version | undefined {
    return this.#subjects.get(subject)?.findLast((one) => one.version === version)
  }

  withId(id: number): readonly Version[] {
    return this.#byId.get(id)
  }

  withText(schema: string): readonly Version[] {
    return this.#byText.get(schema)
  }

  /** One version for each id whose schema passes the test, by ascending id. */
  schemasWhere(test: (version: Version) => boolean): Version[] {
    const found: Version[] = []
    for (const versions of this.#byId.values()) if (test(versions[0]!)) found.push(versions[0]!)
    return found.sort((a, b) => a.id - b.id)
  }

  referrersOf({ subject, version }: Pick<Version, 'subject' | 'version'>): readonly Version[] {
    return this.#byReference.get(`${version} ${subject}`)
  }

  /** Never throws. */
  take(record: RawRecord, offset: number): void {
    const spelling = record.key?.toString('latin1') ?? ''
    this.#unreadable.delete(spelling)
    try {
      const entry = entryOf(record)
      if (entry === undefined) return
      this.#apply(entry)
      // A higher start was copied from another topic.
      const start = (entry.keytype === 'NOOP' && entry.value?.start) || 0
      if (start <= offset) this.neededFrom = Math.max(this.neededFrom, start)
      this.#noteSpelling(keyOf(entry), String(record.key), entry.value !== null)
    } catch (error) {
      this.highestId = Math.max(this.highestId, idInUnreadable(record))
      if (record.value === null || this.#unreadable.size >= MAX_UNREADABLE) return
      const key = record.key && Buffer.from(record.key)
      this.#unreadable.set(spelling, { offset, reason: (error as Error).message, key })
    }
  }

  /** Without the tombstones for other spellings, a deleted schema would return after compaction. */
  recordsOf(entries: readonly Entry[]): RawRecord[] {
    return entries.flatMap((entry) => [
      ...Array.from(this.#spellings.get(keyOf(entry)) ?? [], (key) => ({
        key: Buffer.from(key),
        value: null,
      })),
      recordOf(entry),
    ])
  }

  #noteSpelling(key: string, spelling: string, isInUse: boolean): void {
    if (key === spelling) return
    const spellings = this.#spellings.get(key) ?? new Set()
    if (isInUse) this.#spellings.set(key, spellings.add(spelling))
    else if (spellings.delete(spelling) && spellings.size === 0) this.#spellings.delete(key)
  }

  #apply(entry: Entry): void {
    switch (entry.keytype) {
      case 'SCHEMA':
        if (entry.value !== null) return this.#put(entry.value)
        return this.#remove(this.version(entry.subject, entry.version))
      case 'CONFIG':
        return setOrDelete(this.configs, entry.subject, entry.value ?? undefined)
      case 'MODE':
        return setOrDelete(this.modes, entry.subject, entry.value?.mode)
      case 'DELETE_SUBJECT':
        for (const one of this.versionsOf(entry.subject))
          if (one.version <= (entry.value?.version ?? 0)) this.#put({ ...one, deleted: true })
        return
      case 'CLEAR_SUBJECT':
        if (entry.value === null) return
        for (const subject of entry.subject === null ? this.subjects : [entry.subject])
          for (const one of this.versionsOf(subject, true)) if (one.deleted) this.#remove(one)
        return
      case 'NOOP':
        this.highestId = Math.max(this.highestId, entry.value?.id ?? 0)
        if (entry.value?.digest !== undefined) this.formerIds.set(entry.value.id, entry.value)
    }
  }

  #put(version: Version): void {
    const { subject, id } = version
    const former = this.version(subject, version.version)
    const other = this.withId(id).find((one) => one !== former)
    if (other !== undefined && other.schema !== version.schema && !other.deleted && !version.deleted)
      throw new Error(`it assigns the id ${id} to a second schema`)
    this.#remove(former)
    const versions = this.#subjects.get(subject) ?? []
    versions.splice(versions.findLastIndex((one) => one.version < version.version) + 1, 0, version)
    this.#subjects.set(subject, versions)
    this.#index('add', version)
    this.highestId = Math.max(this.highestId, id)
  }

  #remove(version: Version | undefined): void {
    if (version === undefined) return
    const versions = this.#subjects.get(version.subject)!
    versions.splice(versions.indexOf(version), 1)
    if (versions.length === 0) this.#subjects.delete(version.subject)
    this.#index('remove', version)
  }

  #index(change: 'add' | 'remove', version: Version): void {
    this.#byId[change](version.id, version)
    this.#byText[change](version.schema, version)
    for (const to of version.references ?? [])
      this.#byReference[change](`${to.version} ${to.subject}`, version)
  }

  /** The digest of the schema that has or had this id. */
  digestOfId(id: number): string | undefined {
    const [present] = this.withId(id)
    return present === undefined ? this.formerIds.get(id)?.digest : digestOf(present)
  }
}

class Index<Key> {
  readonly #lists = new Map<Key, Version[]>()

  get size(): number {
    return this.#lists.size
  }

  keys(): Iterable<Key> {
    return this.#lists.keys()
  }

  values(): Iterable<readonly Version[]> {
    return this.#lists.values()
  }

  get(key: Key): readonly Version[] {
    return this.#lists.get(key) ?? []
  }

  add(key: Key, version: Version): void {
    if (this.#lists.get(key)?.push(version) === undefined) this.#lists.set(key, [version])
  }

  remove(key: Key, version: Version): void {
    const rest = this.get(key).filter((one) => one !== version)
    setOrDelete(this.#lists, key, rest.length === 0 ? undefined : rest)
  }
}

function setOrDelete<Key, Value>(map: Map<Key, Value>, key: Key, value: Value | undefined): void {
  if (value === undefined) map.delete(key)
  else map.set(key, value)
}
