/** The format Avro. */
import type { Members, Misreading } from '../../../common/logical-types.ts'
import { type Json, JsonError, parseJson, printJson } from '../exact-json.ts'
import {
  type Codec,
  type CodecOptions,
  DataError,
  type Format,
  type Identity,
  type Problem,
  type References,
  type Schema,
  SchemaError,
  identityOfJson,
} from '../format.ts'
import { WRAPPER } from '../retyped.ts'
import { Input } from './binary.ts'
import { changesOf } from './changes.ts'
import { Comparison } from './compare.ts'
import { decoderOf } from './decode.ts'
import { encode } from './encode.ts'
import { exampleOf } from './example.ts'
import { defaultOf, jsonOfValue, valueOfJson } from './json.ts'
import { meaningOfType } from './logical.ts'
import { dataError, MAX_DEPTH, pathOf } from './misfit.ts'
import { isNamed, type Field, type Type } from './model.ts'
import { parseSchema } from './parse.ts'
import { jsonOfType, prettyText } from './print.ts'
import { typeAfter, type Views, viewsOf } from './retyped.ts'

/** A print may have these words although the text does not. */
const ADDED_WORDS = new Set(['namespace', 'descending', 'ignore'])

export const avro: Format = { parse: (text, references) => new AvroSchema(text, references) }

class AvroSchema implements Schema {
  readonly type = 'AVRO'
  readonly root: Type
  readonly views: Views
  readonly #imported: ReadonlySet<string>

  constructor(text: string, references: References) {
    const { root, imported } = parseSchema(text, references)
    this.root = root
    this.#imported = imported
    // A print defines each type at its first use, so it may be too deep although the text is not.
    this.#json()
    const hasWrappers = [text, ...references.values()].some((one) => one.includes(WRAPPER))
    this.views = hasWrappers ? viewsOf(root) : { shown: root, encoded: root, decoded: root }
  }

  #json(isNormalized = false): Json {
    return jsonOfType(this.root, { isImported: (name) => this.#imported.has(name), isNormalized })
  }

  print(options?: { readonly normalize?: boolean }): string {
    return printJson(this.#json(options?.normalize))
  }

  resolved(isNormalized = false): string {
    return printJson(jsonOfType(this.root, { isImported: () => false, isNormalized }))
  }

  identity(): Identity {
    const { text, words } = identityOfJson(this.resolved(true))
    return { text, words: words.filter((word) => !ADDED_WORDS.has(word)) }
  }

  pretty(): string {
    return prettyText(this.#json())
  }

  problemsReading(writer: Schema): Problem[] {
    const written = rootOf(writer)
    return new Comparison().faults(this.root, written).map((fault) => {
      const { kind, path, what, remedy } = fault
      return { kind, path: pathOf(path), what, remedy, example: exampleOf(written, fault) }
    })
  }

  misreadings(writer: Schema): Misreading[] {
    return changesOf(this.root, rootOf(writer)).misreadings
  }

  codec(options?: CodecOptions): Codec {
    return codecOf(this.views, shownTypeOf(options?.reader ?? this), options?.warn)
  }
}

export const rootOf = (schema: Schema): Type => checked(schema).root

/** The type of the codec's values. */
export const shownTypeOf = (schema: Schema): Type => checked(schema).views.shown

/** The text of `own` as a version that no reader of `versions` misreads. */
export function avroAfter(
  own: Schema,
  versions: readonly Schema[],
  onChange: (field: string) => void,
): string {
  const type = typeAfter(rootOf(own), versions.map(rootOf), onChange)
  return printJson(jsonOfType(type, { isImported: () => false }))
}

function checked(schema: Schema): AvroSchema {
  if (schema instanceof AvroSchema) return schema
  throw new SchemaError(`An Avro schema is not compatible with a schema of the type ${schema.type}.`)
}

function codecOf(
  { shown: writer, encoded, decoded }: Views,
  reader: Type,
  warn: CodecOptions['warn'],
): Codec {
  const { dropped, rounded } = changesOf(reader, writer)
  const rounding = `An integer was rounded, because the reader's schema has a float or a double for ${rounded.join(' and ')}. Read with the writer's type.`
  let drops = 0
  const read = decoderOf(
    decoded,
    reader,
    () => warn?.(rounding),
    () => (drops += 1),
  )
  // Confluent's serializers leave out the length if the whole value is bytes.
  const isRaw = writer.kind === 'bytes'

  function write(value: unknown, room: number): Buffer {
    const bytes = encode(encoded, value, room, warn)
    if (!isRaw) return bytes
    const input = new Input(bytes, room)
    input.int()
    return Buffer.concat([bytes.subarray(0, room), bytes.subarray(input.at)])
  }

  const decode = isRaw
    ? (bytes: Buffer, start: number) => read(encode(writer, bytes.subarray(start), 0), 0)
    : read

  return {
    recordName: isNamed(writer) ? writer.name : undefined,
    dropped,
    drops: () => drops,
    membersOf: (_bytes, _start, field) => membersOf(reader, field),
    encode: naming(write),
    decode: naming(decode),
    toJson: naming((bytes, start, style) => printJson(jsonOfValue(reader, decode(bytes, start), style))),
    fromJson: naming((text, room, style = 'plain') => {
      // The standard style has an object for each union.
      const json = parseJson(text, { maxDepth: 2 * MAX_DEPTH + 1, refusesDuplicates: true })
      return write(valueOfJson(writer, json, style, warn), room)
    }),
  }
}

function membersOf(record: Type, field?: string): Members {
  const fields = record.kind === 'record' ? record.fields : []
  return field === undefined
    ? fields.map((one) => [one.name, meaningOfType(itemOf(one.type)), () => absentValueOf(one)])
    : fields.flatMap(({ name, type }) => (name === field ? membersOf(itemOf(type)) : []))
}

function absentValueOf(field: Field): unknown {
  if (field.default !== undefined) return defaultOf(field)
  return field.type.kind === 'union' && field.type.branches.some(({ kind }) => kind === 'null')
    ? null
    : undefined
}

/** Looks through arrays, and through unions with null. */
function itemOf(type: Type): Type {
  if (type.kind === 'array') return itemOf(type.items)
  const branches = type.kind === 'union' ? type.branches.filter(({ kind }) => kind !== 'null') : []
  return branches.length === 1 ? itemOf(branches[0]!) : type
}

/** Turns what goes wrong into a DataError that names the field. */
function naming<A extends unknown[], R>(work: (...args: A) => R): (...args: A) => R {
  return (...args) => {
    try {
      return work(...args)
    } catch (error) {
      throw error instanceof JsonError ? new DataError(error.message) : dataError(error)
    }
  }
}
