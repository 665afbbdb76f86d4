/** A key or value with a schema is a zero byte, four bytes of the schema's id, and the data. This file finds the schema of such bytes. */
import { atOnce } from '../../common/runtime/at-once.ts'
import { DataError, type Schema, SchemaError, type SchemaType } from '../formats/format.ts'
import { loadFormat } from '../formats/load.ts'
import { hasCode, NO_SUCH_SCHEMA } from './errors.ts'
import type { Reference, SchemaRegistry, SchemaText } from './registry-client.ts'

/** This is the `room` and the `start` of a codec. */
export const HEADER_BYTES = 5

const MAX_REFERENCES = 1000
const MAX_CACHED_SCHEMAS = 1000
/** Random bytes that begin with a zero name many ids. */
const MAX_BAD_IDS = 100_000
/** The registry may get an id later, by an import. */
const BAD_ID_MS = 10_000
const FETCHES_AT_ONCE = 8

/** Returns undefined for bytes that do not begin like a record with a schema. */
export function schemaIdOf(bytes: Buffer | null | undefined): number | undefined {
  return bytes && bytes.length >= HEADER_BYTES && bytes[0] === 0 && bytes[1]! < 0x80
    ? bytes.readInt32BE(1)
    : undefined
}

/** Fills the room that a codec has left. */
export function withSchemaId(id: number, encoded: Buffer): Buffer {
  encoded[0] = 0
  encoded.writeInt32BE(id, 1)
  return encoded
}

/** A reference names a version in the registry, or brings its own text. */
export interface TextWithReferences {
  readonly text: string
  readonly references: readonly (Reference | (TextWithReferences & { readonly name: string }))[]
}

/** Fetches all that the schema references, and parses it. Rejects with a SchemaError, or as the registry does. */
export async function parseWithReferences(
  registry: SchemaRegistry,
  { type, text, references }: TextWithReferences & { readonly type: SchemaType },
  signal?: AbortSignal,
  warn?: (message: string) => void,
): Promise<Schema> {
  const texts = new Map<string, string>()
  const names = new Set<string>()
  const seen = new Set<string>()
  const fetch = ({ subject, version }: Reference): Promise<SchemaText> =>
    registry.version(subject, version === -1 ? 'latest' : version, { deleted: version !== -1, signal })
  async function add(list: TextWithReferences['references']): Promise<void> {
    for (const reference of list) {
      const { name } = reference
      const key = JSON.stringify([
        name,
        'text' in reference ? reference.text : [reference.subject, reference.version],
      ])
      if (seen.has(key)) continue
      if (seen.add(key).size > MAX_REFERENCES)
        throw new SchemaError(`The schema has more than ${MAX_REFERENCES} references.`)
      if (names.has(name)) {
        warn?.(
          `The schema's references name ${name} in two different ways, and only the first one is used. Use the same version in all references.`,
        )
        continue
      }
      names.add(name)
      const found = 'text' in reference ? reference : await fetch(reference)
      await add(found.references)
      texts.set(name, found.text)
    }
  }
  await add(references)
  return (await loadFormat(type)).parse(text, texts)
}

/** Rejects with a DataError if the registry has no such id, because then the record is at fault. */
export async function fetchSchema(
  registry: SchemaRegistry,
  id: number,
  signal?: AbortSignal,
): Promise<Schema> {
  try {
    return await parseWithReferences(registry, await registry.schema(id, { signal }), signal)
  } catch (error) {
    if (hasCode(error, NO_SUCH_SCHEMA))
      throw new DataError(`The bytes name the schema ${id}, and the registry has no schema with this id.`)
    if (error instanceof SchemaError)
      throw new SchemaError(`The schema ${id} of the registry cannot be used. ${error.message}`)
    throw error
  }
}

/**
 * Keeps what a caller makes of each writer's schema, such as a codec. `prepare` fetches, and `of` then answers at once.
 * If `make` throws a DataError, the records with that schema are bad records.
 */
export class WriterSchemas<Made> {
  readonly #registry: SchemaRegistry
  readonly #make: (schema: Schema, id: number) => Made | Promise<Made>
  /** The entry that was prepared last is at the end. */
  readonly #known = new Map<number, Made>()
  readonly #bad = new Map<number, { readonly message: string; readonly untilMs: number }>()
  readonly #fetches = new Map<
    number,
    { readonly done: Promise<void>; readonly signal: AbortSignal | undefined }
  >()

  constructor(registry: SchemaRegistry, make: (schema: Schema, id: number) => Made | Promise<Made>) {
    this.#registry = registry
    this.#make = make
  }

  /** Does not reject for bad bytes: `of` throws for those. Rejects if the registry is away or refuses, and with a SchemaError. */
  prepare(all: Iterable<Buffer | null | undefined>, signal?: AbortSignal): Promise<void> {
    const ids = new Set<number>()
    for (const bytes of all) ids.add(schemaIdOf(bytes) ?? -1)
    ids.delete(-1)
    return this.prepareIds(ids, signal)
  }

  async prepareIds(ids: ReadonlySet<number>, signal?: AbortSignal): Promise<void> {
    const missing = [...ids].filter((id) => !this.#has(id))
    if (missing.length === 0) return
    for (const id of ids) {
      const made = this.#known.get(id)
      if (this.#known.delete(id)) this.#known.set(id, made!)
    }
    await atOnce(FETCHES_AT_ONCE, missing, (id) => this.#fetchOnce(id, signal))
    shorten(this.#known, MAX_CACHED_SCHEMAS + ids.size)
    shorten(this.#bad, MAX_BAD_IDS + ids.size)
  }

  /** Whether `prepare` would have nothing to do for these bytes. */
  isPrepared(bytes: Buffer | null | undefined): boolean {
    const id = schemaIdOf(bytes)
    return id === undefined || this.#has(id)
  }

  /** Throws a DataError for a bad record. */
  of(bytes: Buffer): Made {
    const id = schemaIdOf(bytes)
    if (id === undefined)
      throw new DataError(
        bytes.length < HEADER_BYTES
          ? `There are only ${bytes.length} bytes, and the id of a schema needs ${HEADER_BYTES}.`
          : 'The bytes do not begin with a zero and the id of a schema. They were written without a schema registry.',
      )
    const made = this.#known.get(id)
    if (made !== undefined) return made
    const bad = this.#bad.get(id)
    if (bad !== undefined) throw new DataError(bad.message)
    throw new NotPreparedError(
      `The schema ${id} is not fetched yet. First call: await serde.prepare(records)`,
    )
  }

  #has(id: number): boolean {
    return this.#known.has(id) || performance.now() < (this.#bad.get(id)?.untilMs ?? 0)
  }

  /** Callers share a fetch, unless the signal of one would end the wait of another. */
  #fetchOnce(id: number, signal: AbortSignal | undefined): Promise<void> {
    const running = this.#fetches.get(id)
    if (running !== undefined && running.signal === signal) return running.done
    const done = this.#fetch(id, signal).finally(() => this.#fetches.delete(id))
    this.#fetches.set(id, { done, signal })
    return done
  }

  async #fetch(id: number, signal: AbortSignal | undefined): Promise<void> {
    try {
      this.#known.set(id, await this.#make(await fetchSchema(this.#registry, id, signal), id))
      this.#bad.delete(id)
    } catch (error) {
      if (!(error instanceof DataError)) throw error
      this.#bad.delete(id)
      this.#bad.set(id, { message: error.message, untilMs: performance.now() + BAD_ID_MS })
    }
  }
}

/** Deletes the oldest entries. */
export function shorten(cache: Map<unknown, unknown>, size: number): void {
  for (const key of cache.keys()) {
    if (cache.size <= size) return
    cache.delete(key)
  }
}

/** The program is at fault, and not the record. */
export class NotPreparedError extends Error {
  override readonly name = 'NotPreparedError'
}
