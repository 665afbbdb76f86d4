/**
 * Describes messages as tables: each field with its type and with the versions that have it. The decoder, the encoder
 * and the TypeScript types for both directions all come from one table.
 *
 * A decoded message has every field, so handlers always see the same shape. If a version lacks a field, the field has
 * its default. For encoding, a field may be left out if it has a default or if some version lacks it. Fields that the
 * encoded version lacks are dropped.
 */
import {
  arrayKind,
  bytesKind,
  type Codec,
  type FieldOptions,
  fixedKind,
  type Kind,
  type Primitive,
  recordsKind,
  type RecordsToSend,
  stringKind,
  structCodec,
  structKind,
  textKind,
} from './kinds.ts'
import type { ByteReader } from './reader.ts'
import type { Steps } from './steps.ts'
import { EVERY_VERSION, includesVersion, NO_VERSION, parseVersions, type VersionRange } from './versions.ts'
import type { ByteWriter } from './writer.ts'

/**
 * One field. `Out` is the type that decoding returns, `In` the type that encoding takes. `Optional` says whether the
 * field may be left out for encoding.
 */
export class Field<Out, In = Out, Optional extends boolean = false> {
  /** Only carries the types. It never has a value. */
  declare readonly types: { out: Out; in: In; optional: Optional }
  readonly kind: Kind
  readonly options: FieldOptions

  constructor(kind: Kind, options: Partial<FieldOptions> = {}) {
    this.kind = kind
    this.options = {
      versions: EVERY_VERSION,
      nullable: NO_VERSION,
      tagged: NO_VERSION,
      tag: -1,
      defaultValue: undefined,
      ...options,
    }
  }

  #with<O, I, Opt extends boolean>(options: Partial<FieldOptions>): Field<O, I, Opt> {
    return new Field<O, I, Opt>(this.kind, { ...this.options, ...options })
  }

  /** The versions that have this field. */
  versions(range: string): Field<Out, In, true> {
    return this.#with({ versions: parseVersions(range) })
  }

  /** The versions in which the field may be null, by default all of them. */
  nullable(range = '0+'): Field<Out | null, In | null, Optional> {
    return this.#with({ nullable: parseVersions(range) })
  }

  /** The value that the field has if it is absent. */
  default(value: In): Field<Out, In, true> {
    return this.#with({ defaultValue: value })
  }

  /** The field is sent in the tagged block, and only if it differs from its default. */
  tagged(tag: number, range = '0+'): Field<Out, In, true> {
    return this.#with({ tag, tagged: parseVersions(range) })
  }
}

// oxlint-disable-next-line typescript/no-explicit-any -- a field of any type, and only inferred from
type AnyField = Field<any, any, boolean>
export type Fields = Readonly<Record<string, AnyField>>

type Flatten<T> = { [K in keyof T]: T[K] }
type OptionalKeys<F extends Fields> = {
  [K in keyof F]: F[K]['types']['optional'] extends true ? K : never
}[keyof F]

/** A decoded struct, in which every field is present. */
export type Decoded<F extends Fields> = { [K in keyof F]: F[K]['types']['out'] }
/** A struct for encoding. */
export type Encodable<F extends Fields> = Flatten<
  { readonly [K in Exclude<keyof F, OptionalKeys<F>>]: F[K]['types']['in'] } & {
    readonly [K in OptionalKeys<F>]?: F[K]['types']['in'] | undefined
  }
>

function fixed<T>(method: Primitive, initial: T): Field<T> {
  return new Field<T>(fixedKind(method, initial))
}

function struct<F extends Fields>(fields: F): Field<Decoded<F>, Encodable<F>> {
  return new Field(structKind(fields))
}

function array<Out, In, Optional extends boolean>(item: Field<Out, In, Optional>): Field<Out[], readonly In[]>
function array<F extends Fields>(fields: F): Field<Decoded<F>[], readonly Encodable<F>[]>
function array(item: AnyField | Fields): AnyField {
  return new Field(arrayKind(item instanceof Field ? item : struct(item)))
}

/** The types of fields. Integers are numbers; int64 is exact up to 2^53 (see ByteReader.int64). */
export const t = {
  boolean: fixed('boolean', false),
  int8: fixed('int8', 0),
  int16: fixed('int16', 0),
  uint16: fixed('uint16', 0),
  int32: fixed('int32', 0),
  uint32: fixed('uint32', 0),
  int64: fixed('int64', 0),
  /** For int64 values that need all 64 bits. */
  bigInt64: fixed('bigInt64', 0n),
  float64: fixed('float64', 0),
  /** 22 characters of base64url. ZERO_UUID stands for no id. */
  uuid: fixed('uuid', 'AAAAAAAAAAAAAAAAAAAAAA'),
  string: new Field<string>(stringKind),
  /** A string that names nothing, such as the value of a setting. A request may have any number of long ones. */
  text: new Field<string>(textKind),
  bytes: new Field<Buffer>(bytesKind),
  /**
   * Record batches, which are not decoded here. Decoding returns a view of the frame. Encoding sends them from where
   * they lie.
   */
  records: new Field<Buffer, RecordsToSend>(recordsKind),
  array,
  struct,
} as const

/** The zero UUID in text form, which stands for "no id". */
export const ZERO_UUID = 'AAAAAAAAAAAAAAAAAAAAAA'

/** A versioned message, with the decoder and the encoder of its table. */
export interface Message<F extends Fields> {
  readonly name: string
  readonly versions: VersionRange
  readonly flexible: VersionRange
  readonly fields: F
  /** Throws MalformedFrameError if the bytes do not follow the table. */
  decode(version: number, reader: ByteReader): Decoded<F>
  encode(version: number, value: Encodable<F>, writer: ByteWriter): void
  /** Like decode() and encode(), with one step for each array element. */
  decodeSteps(version: number, reader: ByteReader): Steps<Decoded<F>>
  encodeSteps(version: number, value: Encodable<F>, writer: ByteWriter): Steps<void>
}

export function defineMessage<const F extends Fields>(table: {
  name: string
  versions: string
  flexible: string
  fields: F
}): Message<F> {
  const versions = parseVersions(table.versions)
  const flexible = parseVersions(table.flexible)
  const codecs = new Map<number, Codec>()
  const codecOf = (version: number): Codec => {
    let codec = codecs.get(version)
    if (codec === undefined) {
      if (!includesVersion(versions, version)) {
        throw new RangeError(`${table.name} has versions ${table.versions}, not ${version}`)
      }
      codec = structCodec(table.fields, version, includesVersion(flexible, version))
      codecs.set(version, codec)
    }
    return codec
  }
  return {
    name: table.name,
    versions,
    flexible,
    fields: table.fields,
    decode: (version, reader) => codecOf(version).read(reader) as Decoded<F>,
    encode: (version, value, writer) => codecOf(version).write(writer, value),
    *decodeSteps(version, reader) {
      const codec = codecOf(version)
      return (codec.steps === undefined ? codec.read(reader) : yield* codec.steps.read(reader)) as Decoded<F>
    },
    *encodeSteps(version, value, writer) {
      const codec = codecOf(version)
      if (codec.steps === undefined) codec.write(writer, value)
      else yield* codec.steps.write(writer, value)
    },
  }
}

/** One API of the protocol: its key and the tables of its two messages. */
export interface Api<Request extends Fields = Fields, Response extends Fields = Fields> {
  readonly key: number
  readonly name: string
  readonly versions: VersionRange
  readonly flexible: VersionRange
  readonly request: Message<Request>
  readonly response: Message<Response>
}

export function defineApi<const Request extends Fields, const Response extends Fields>(table: {
  key: number
  name: string
  /** The versions that the tables describe and that the broker serves. */
  versions: string
  flexible: string
  request: Request
  response: Response
}): Api<Request, Response> {
  const { key, name, versions, flexible } = table
  return {
    key,
    name,
    versions: parseVersions(versions),
    flexible: parseVersions(flexible),
    request: defineMessage({ name: `${name}Request`, versions, flexible, fields: table.request }),
    response: defineMessage({ name: `${name}Response`, versions, flexible, fields: table.response }),
  }
}

// oxlint-disable-next-line typescript/no-explicit-any -- any API, and only inferred from
export type AnyApi = Api<any, any>

/** The request that a handler of `A` receives. */
export type RequestOf<A extends AnyApi> = A extends Api<infer Request, infer _> ? Decoded<Request> : never
/** The response that a handler of `A` returns. */
export type ResponseOf<A extends AnyApi> =
  A extends Api<infer _, infer Response> ? Encodable<Response> : never
/** The request that a client of `A` sends. */
export type RequestToSend<A extends AnyApi> =
  A extends Api<infer Request, infer _> ? Encodable<Request> : never
/** The response that a client of `A` receives. */
export type DecodedResponse<A extends AnyApi> =
  A extends Api<infer _, infer Response> ? Decoded<Response> : never
/** The decoded form of a message. */
export type DecodedMessage<M> = M extends Message<infer F> ? Decoded<F> : never
