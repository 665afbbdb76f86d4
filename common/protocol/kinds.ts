/**
 * The types of values in messages, and how each one is read and written. In flexible versions (KIP-482), lengths are
 * varints of the length plus 1, and every struct ends with a block of tagged fields.
 */
// The global `Buffer` is a getter. Calling it takes longer than the work that is done with it for each string
// (docs/design/coordinators.md).
import { Buffer } from 'node:buffer'
import type { LazyList } from './lazy-list.ts'
import { type ByteReader, MalformedFrameError } from './reader.ts'
import type { Steps } from './steps.ts'
import { includesVersion, type VersionRange } from './versions.ts'
import { ByteWriter, type StoredBytes } from './writer.ts'

export interface Codec {
  read(reader: ByteReader): unknown
  write(writer: ByteWriter, value: unknown): void
  /**
   * Like read() and write(), with one step for each array element. Only set if the value has an array that is neither
   * tagged nor in a nullable struct.
   */
  readonly steps?: {
    read(reader: ByteReader): Steps<unknown>
    write(writer: ByteWriter, value: unknown): Steps<void>
  }
  /** The method of ByteReader and ByteWriter that does the same as this codec, if there is one. */
  readonly method?: Primitive
  /** Set if every value is written as the same number of bytes. */
  readonly sizeBytes?: number
}

/** Values of a fixed size. ByteReader and ByteWriter have methods with these names. */
export type Primitive =
  | 'boolean'
  | 'int8'
  | 'int16'
  | 'uint16'
  | 'int32'
  | 'uint32'
  | 'int64'
  | 'bigInt64'
  | 'float64'
  | 'uuid'

const PRIMITIVE_BYTES: Readonly<Record<Primitive, number>> = {
  boolean: 1,
  int8: 1,
  int16: 2,
  uint16: 2,
  int32: 4,
  uint32: 4,
  int64: 8,
  bigInt64: 8,
  float64: 8,
  uuid: 16,
}

/** The structure of a value, for code that walks over messages. */
export type Shape =
  | Primitive
  | 'string'
  | 'bytes'
  | { readonly array: FieldTable }
  | { readonly struct: StructTable }

/** A type of value. `bind` returns its codec for one version of the message. */
export interface Kind {
  readonly shape: Shape
  bind(version: number, flexible: boolean, nullable: boolean): Codec
  implicitDefault(version: number): unknown
}

export interface FieldOptions {
  readonly versions: VersionRange
  readonly nullable: VersionRange
  readonly tagged: VersionRange
  readonly tag: number
  /** undefined: the default of the kind (0, false, "", an empty array, a struct of defaults). */
  readonly defaultValue: unknown
}

/** A field of a struct. */
export interface FieldTable {
  readonly kind: Kind
  readonly options: FieldOptions
}

export type StructTable = Readonly<Record<string, FieldTable>>

/** A value of a fixed size, encoded in the same way in every version. */
export function fixedKind(method: Primitive, initial: unknown): Kind {
  const codec: Codec = {
    method,
    sizeBytes: PRIMITIVE_BYTES[method],
    read: (reader) => reader[method](),
    write: (writer, value) => (writer[method] as (value: unknown) => void)(value),
  }
  return { shape: method, bind: () => codec, implicitDefault: () => initial }
}

/** Apache Kafka's limit for strings in every version, although flexible versions could encode longer ones. */
const MAX_STRING_BYTES = 0x7fff

/** Reads the length in front of a string, byte string or array. A negative length means null. Apache Kafka writes -1. */
function readLength(reader: ByteReader, flexible: boolean, short: boolean): number {
  if (flexible) return reader.unsignedVarint() - 1
  return short ? reader.int16() : reader.int32()
}

function writeLength(writer: ByteWriter, length: number, flexible: boolean, short: boolean): void {
  if (flexible) writer.unsignedVarint(length + 1)
  else if (!short) writer.int32(length)
  else if (length <= MAX_STRING_BYTES) writer.int16(length)
  else
    throw new RangeError(
      `a string of ${length} bytes does not fit a non-flexible version (${MAX_STRING_BYTES} bytes)`,
    )
}

/** Reads and writes values that are not null, after their length. */
interface Body<T> {
  read(reader: ByteReader, length: number): T
  length(value: T): number
  write(writer: ByteWriter, value: T, length: number): void
}

/** Returns a codec for values with their length in front. Null has the length -1. */
function lengthPrefixed<T>(
  flexible: boolean,
  nullable: boolean,
  short: boolean,
  body: Body<T>,
  steps?: {
    read(reader: ByteReader, length: number): Steps<T>
    write(writer: ByteWriter, value: T): Steps<void>
  },
): Codec {
  /** Returns a negative length for null. */
  const readStart = (reader: ByteReader): number => {
    const length = readLength(reader, flexible, short)
    if (length >= 0 || nullable) return length
    throw new MalformedFrameError(`null at byte ${reader.position}, where the field may not be null`)
  }
  const writeNull = (writer: ByteWriter): void => {
    if (!nullable) throw new TypeError('null in a field that may not be null in this version')
    writeLength(writer, -1, flexible, short)
  }
  const writeStart = (writer: ByteWriter, value: T): number => {
    const length = body.length(value)
    writeLength(writer, length, flexible, short)
    return length
  }
  const codec: Codec = {
    read(reader) {
      const length = readStart(reader)
      return length < 0 ? null : body.read(reader, length)
    },
    write(writer, value) {
      if (value === null) return writeNull(writer)
      body.write(writer, value as T, writeStart(writer, value as T))
    },
  }
  if (steps === undefined) return codec
  return {
    ...codec,
    steps: {
      *read(reader) {
        const length = readStart(reader)
        return length < 0 ? null : yield* steps.read(reader, length)
      },
      *write(writer, value) {
        if (value === null) {
          writeNull(writer)
        } else {
          writeStart(writer, value as T)
          yield* steps.write(writer, value as T)
        }
      },
    },
  }
}

export const stringKind = stringKindOf('name')
export const textKind = stringKindOf('string')

function stringKindOf(method: 'name' | 'string'): Kind {
  return {
    shape: 'string',
    implicitDefault: () => '',
    bind: (_version, flexible, nullable) =>
      lengthPrefixed<string>(flexible, nullable, true, {
        read: (reader, length) => {
          if (length <= MAX_STRING_BYTES)
            return method === 'name' ? reader.name(length) : reader.string(length)
          throw new MalformedFrameError(`a string of ${length} bytes, more than ${MAX_STRING_BYTES}`)
        },
        length: (value) => Buffer.byteLength(value),
        write: (writer, value, length) => writer.string(value, length),
      }),
  }
}

const NO_BYTES = Buffer.alloc(0)

export const bytesKind: Kind = {
  shape: 'bytes',
  implicitDefault: () => NO_BYTES,
  bind: (_version, flexible, nullable) =>
    lengthPrefixed<Buffer>(flexible, nullable, false, {
      read: (reader, length) => reader.bytes(length),
      length: (value) => value.length,
      write: (writer, value) => writer.bytes(value),
    }),
}

/** Record batches that lie in memory, or in the log until they are sent. */
export type RecordsToSend = Buffer | StoredBytes

export const recordsKind: Kind = {
  shape: 'bytes',
  implicitDefault: () => NO_BYTES,
  bind: (_version, flexible, nullable) =>
    lengthPrefixed<RecordsToSend>(flexible, nullable, false, {
      read: (reader, length) => reader.bytes(length),
      length: (value) => (Buffer.isBuffer(value) ? value.length : value.sizeBytes),
      write(writer, value) {
        if (Buffer.isBuffer(value)) writer.bytes(value)
        else writer.stored(value)
      },
    }),
}

export function arrayKind(item: FieldTable): Kind {
  return {
    shape: { array: item },
    implicitDefault: () => [],
    bind(version, flexible, nullable) {
      const codec = item.kind.bind(version, flexible, includesVersion(item.options.nullable, version))
      const { steps } = codec
      const body: Body<LazyList<unknown>> = {
        read(reader, length) {
          reader.takeElements(length)
          const items: unknown[] = []
          for (let index = 0; index < length; index += 1) items.push(codec.read(reader))
          return items
        },
        length: (value) => value.length,
        write(writer, value, length) {
          writer.takeElements(length)
          for (const element of value) codec.write(writer, element)
        },
      }
      return lengthPrefixed(flexible, nullable, false, body, {
        *read(reader, length) {
          reader.takeElements(length)
          const items: unknown[] = []
          for (let index = 0; index < length; index += 1) {
            items.push(steps === undefined ? codec.read(reader) : yield* steps.read(reader))
            yield
          }
          return items
        },
        *write(writer, value) {
          for (const element of value) {
            if (steps === undefined) codec.write(writer, element)
            else yield* steps.write(writer, element)
            yield
          }
        },
      })
    },
  }
}

interface BoundField {
  readonly name: string
  readonly codec: Codec
  readonly defaultValue: unknown
}

function defaultOf(field: FieldTable, version: number): unknown {
  return field.options.defaultValue === undefined
    ? field.kind.implicitDefault(version)
    : field.options.defaultValue
}

function isDefault(value: unknown, defaultValue: unknown): boolean {
  if (value === defaultValue || value === undefined) return true
  if (value === null || defaultValue === null || typeof value !== 'object') return false
  if (Array.isArray(value) && Array.isArray(defaultValue))
    return value.length === 0 && defaultValue.length === 0
  if (Buffer.isBuffer(value) && Buffer.isBuffer(defaultValue)) return value.equals(defaultValue)
  const given = value as Record<string, unknown>
  const expected = defaultValue as Record<string, unknown>
  for (const name in given) if (!isDefault(given[name], expected[name])) return false
  return true
}

function fieldCodec({ kind, options }: FieldTable, version: number, flexible: boolean): Codec {
  return kind.bind(version, flexible, includesVersion(options.nullable, version))
}

/** In a tagged field, a struct that may be null begins with 1, and null is 0. Elsewhere, these values are 1 and -1. */
function taggedCodec(field: FieldTable, version: number): Codec {
  const { kind, options } = field
  const isStruct = typeof kind.shape === 'object' && 'struct' in kind.shape
  if (!isStruct || !includesVersion(options.nullable, version)) return fieldCodec(field, version, true)
  const codec = kind.bind(version, true, false)
  return {
    read: (reader) => (reader.unsignedVarint() === 0 ? null : codec.read(reader)),
    write(writer, value) {
      writer.unsignedVarint(value === null ? 0 : 1)
      if (value !== null) codec.write(writer, value)
    },
  }
}

/** Returns the codec of a struct. In flexible versions, the struct ends with the block of tagged fields. */
export function structCodec(fields: StructTable, version: number, flexible: boolean): Codec {
  const untagged: BoundField[] = []
  const tagged = new Map<number, BoundField>()
  const absent: { name: string; field: FieldTable }[] = []
  for (const [name, field] of Object.entries(fields)) {
    const { options } = field
    if (!includesVersion(options.versions, version)) {
      absent.push({ name, field })
      continue
    }
    const isTagged = includesVersion(options.tagged, version)
    const codec = isTagged ? taggedCodec(field, version) : fieldCodec(field, version, flexible)
    const bound = { name, codec, defaultValue: defaultOf(field, version) }
    if (isTagged) tagged.set(options.tag, bound)
    else untagged.push(bound)
  }

  const readTagged = (reader: ByteReader, out: Record<string, unknown>, count: number): void => {
    for (let left = count; left > 0; left -= 1) {
      const tag = reader.unsignedVarint()
      const size = reader.unsignedVarint()
      const end = reader.position + size
      const bound = tagged.get(tag)
      if (bound === undefined) {
        reader.bytes(size)
        continue
      }
      out[bound.name] = bound.codec.read(reader)
      if (reader.position !== end) {
        throw new MalformedFrameError(
          `the tagged field ${bound.name} is not the ${size} bytes that it claims`,
        )
      }
    }
  }

  const others = [
    ...[...tagged.values()].map(({ name, defaultValue }) => ({ name, value: () => defaultValue })),
    ...absent.map(({ name, field }) => ({ name, value: () => defaultOf(field, version) })),
  ]
  const writeTagged = tagged.size === 0 ? writeNoTagged : compileTagged(tagged)
  const codec = compileFields(
    untagged,
    others,
    flexible ? { read: readTagged, write: writeTagged } : undefined,
  )
  if (tagged.size === 0 && untagged.every((field) => field.codec.sizeBytes !== undefined)) {
    const fieldBytes = untagged.reduce((sum, field) => sum + field.codec.sizeBytes!, 0)
    return { ...codec, sizeBytes: fieldBytes + (flexible ? 1 : 0) }
  }
  if (untagged.every((field) => field.codec.steps === undefined)) return codec
  return {
    ...codec,
    steps: {
      *read(reader) {
        const out: Record<string, unknown> = {}
        for (const { name, codec: field } of untagged) {
          out[name] = field.steps === undefined ? field.read(reader) : yield* field.steps.read(reader)
        }
        for (const { name, value } of others) out[name] = value()
        if (flexible) readTagged(reader, out, reader.unsignedVarint())
        return out
      },
      *write(writer, value) {
        const struct = value as Record<string, unknown>
        for (const { name, codec: field, defaultValue } of untagged) {
          const given = struct[name] === undefined ? defaultValue : struct[name]
          if (field.steps === undefined) field.write(writer, given)
          else yield* field.steps.write(writer, given)
        }
        if (flexible) writeTagged(writer, struct)
      },
    },
  }
}

/** The tagged fields at the end of a struct. */
interface TaggedBlock {
  /** Reads what follows the number of fields. */
  read(reader: ByteReader, out: Record<string, unknown>, count: number): void
  write(writer: ByteWriter, value: Record<string, unknown>): void
}

/**
 * Returns a function that writes the block of tagged fields, without the fields that have their default. It is
 * compiled like the codec in `compileFields`, because every fetch between brokers has tagged fields.
 */
function compileTagged(tagged: ReadonlyMap<number, BoundField>): TaggedBlock['write'] {
  const fields = [...tagged].toSorted(([a], [b]) => a - b)
  const checks = fields.map(
    ([, { name }], index) =>
      `const has${index} = value.${name} !== undefined && !isDefault(value.${name}, field${index}.defaultValue);`,
  )
  const count = ['0', ...fields.map((_field, index) => `+has${index}`)].join(' + ')
  const writes = fields.map(([tag, { name, codec }], index) => {
    const body =
      codec.sizeBytes === undefined
        ? `writeWithSize(writer, field${index}.codec, value.${name})`
        : `writer.unsignedVarint(${codec.sizeBytes}); field${index}.codec.write(writer, value.${name})`
    return `if (has${index}) { writer.unsignedVarint(${tag}); ${body} }`
  })
  // oxlint-disable-next-line typescript/no-implied-eval -- from our own tables only
  const make = new Function(
    ...fields.map((_field, index) => `field${index}`),
    'isDefault',
    'writeWithSize',
    `return (writer, value) => { ${checks.join(' ')} writer.unsignedVarint(${count}); ${writes.join(' ')} }`,
  ) as (...parts: unknown[]) => TaggedBlock['write']
  return make(...fields.map(([, field]) => field), isDefault, writeWithSize)
}

const writeNoTagged: TaggedBlock['write'] = (writer) => writer.unsignedVarint(0)

function writeWithSize(writer: ByteWriter, codec: Codec, value: unknown): void {
  const body = new ByteWriter(64)
  codec.write(body, value)
  writer.unsignedVarint(body.size)
  writer.append(body)
}

/**
 * Returns the codec of `fields`, in order, and then of `block`. Reading adds the default values of `others`, which are not sent.
 *
 * The codec is compiled from generated source, in which each field has its own expression, as if written by hand. A
 * loop over the table would need property accesses that V8 cannot predict (docs/design/requests.md). Only the field
 * names of our own tables go into the source.
 */
function compileFields(
  fields: readonly BoundField[],
  others: readonly { readonly name: string; readonly value: () => unknown }[],
  block: TaggedBlock | undefined,
): Codec {
  const read = [
    ...fields.map(({ name, codec }, index) =>
      codec.method === undefined
        ? `${name}: field${index}.codec.read(reader)`
        : `${name}: reader.${codec.method}()`,
    ),
    ...others.map(({ name }, index) => `${name}: other${index}.value()`),
  ]
  const write = fields.map(({ name, codec }, index) => {
    const value = `value.${name} === undefined ? field${index}.defaultValue : value.${name}`
    return codec.method === undefined
      ? `field${index}.codec.write(writer, ${value})`
      : `writer.${codec.method}(${value})`
  })
  // Most blocks are empty, which needs no call.
  const readBlock =
    block && 'const count = reader.unsignedVarint(); if (count > 0) block.read(reader, out, count);'
  if (block !== undefined) write.push('block.write(writer, value)')
  // oxlint-disable-next-line typescript/no-implied-eval -- from our own tables only
  const make = new Function(
    ...fields.map((_field, index) => `field${index}`),
    ...others.map((_other, index) => `other${index}`),
    'block',
    `return {
      read: (reader) => { const out = { ${read.join(', ')} }; ${readBlock ?? ''} return out },
      write: (writer, value) => { ${write.join('; ')} },
    }`,
  ) as (...parts: unknown[]) => Codec
  return make(...fields, ...others, block)
}

export function structKind(fields: StructTable): Kind {
  return {
    shape: { struct: fields },
    implicitDefault: (version) =>
      Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, defaultOf(field, version)])),
    bind(version, flexible, nullable) {
      const codec = structCodec(fields, version, flexible)
      if (!nullable) return codec
      return {
        read: (reader) => (reader.int8() < 0 ? null : codec.read(reader)),
        write(writer, value) {
          writer.int8(value === null ? -1 : 1)
          if (value !== null) codec.write(writer, value)
        },
      }
    },
  }
}
