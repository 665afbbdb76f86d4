/** A record of Protobuf: the indexes that lead to its message in the schema, and then that message's bytes. */
import type { DescMessage } from '@bufbuild/protobuf'
import { BinaryWriter } from '@bufbuild/protobuf/wire'
import type { DescriptorProto } from '@bufbuild/protobuf/wkt'

import { meaningOf, type Members } from '../../../common/logical-types.ts'
import { JsonError, jsonOf, parseJson, printJson, setMember, type Json, JsonNumber } from '../exact-json.ts'
import { DataError, SchemaError, type Codec, type CodecOptions } from '../format.ts'
import { Decoder } from './decode.ts'
import { Encoder } from './encode.ts'
import type { LinkedFile } from './files.ts'
import { MAX_DEPTH, Misfit, asDataError, layoutOf, type Fields } from './layout.ts'
import { present, type Style } from './present.ts'
import { messagesOf } from './source.ts'
import { DECIMAL } from './well-known.ts'

const BEFORE_MAPS =
  'Clients differ in whether message indexes count maps. Declare nested messages before the maps, and all clients agree.'

export class ProtobufCodec implements Codec {
  readonly recordName: string | undefined
  readonly recordNames: readonly string[]
  readonly #writer: LinkedFile
  readonly #reader: LinkedFile
  /** The message that `encode` writes. A file of enums has none. */
  readonly message: DescMessage | undefined
  readonly #indexes: Uint8Array
  /** The message that a client finds by these indexes if it does not count maps. */
  readonly #withoutMaps: DescMessage | undefined
  readonly #warn: CodecOptions['warn']
  readonly #messages = new Map<DescriptorProto | undefined, DescMessage | undefined>()

  constructor(writer: LinkedFile, reader: LinkedFile, { message: name, warn }: CodecOptions) {
    this.#warn = warn
    this.#writer = writer
    this.#reader = reader
    for (const [fullName, proto] of messagesOf(writer.proto))
      this.#messages.set(proto, writer.registry.getMessage(fullName))
    const messages = [...this.#messages.values()].filter((message) => message !== undefined)
    this.recordNames = messages.map(({ typeName }) => typeName)
    const wanted = name?.replace(/^\./, '')
    const byShortName = messages.filter((message) => message.name === wanted)
    this.message =
      wanted === undefined
        ? messages[0]
        : (messages.find(({ typeName }) =>
            [wanted, `${writer.proto.package}.${wanted}`].includes(typeName),
          ) ?? (byShortName.length === 1 ? byShortName[0] : undefined))
    if (wanted !== undefined && this.message === undefined)
      throw new SchemaError(
        `The schema has no message ${wanted}. It has: ${this.recordNames.slice(0, 20).join(', ')}.`,
      )
    this.recordName = this.message?.typeName
    const indexes = indexesOf(this.message)
    this.#indexes = bytesOfIndexes(indexes)
    this.#withoutMaps = withoutMaps(writer, indexes)
  }

  encode(value: unknown, room: number): Buffer {
    return this.#encode(value, room, false)
  }

  fromJson(text: string, room: number): Buffer {
    try {
      return this.#encode(withNumbersKept(parseJson(text, { refusesDuplicates: true })), room, true)
    } catch (error) {
      throw error instanceof JsonError ? new DataError(error.message) : error
    }
  }

  decode(bytes: Buffer, start: number): unknown {
    return this.#decode(bytes, start, 'value')
  }

  toJson(bytes: Buffer, start: number, style: 'standard' | 'plain'): string {
    return printJson(jsonOf(this.#decode(bytes, start, style)))
  }

  recordNameOf(bytes: Buffer, start: number): string {
    return this.#messageAt(new Decoder(bytes, start), bytes).typeName
  }

  membersOf(bytes: Buffer, start: number, field?: string): Members {
    const whole = this.#readerOf(this.#messageAt(new Decoder(bytes, start), bytes))
    const message = field === undefined ? whole : layoutOf(whole).byName.get(field)?.message
    return (message ? layoutOf(message).slots : []).map((slot) => [
      slot.name,
      slot.message?.typeName === DECIMAL ? meaningOf('decimal') : slot.meaning,
    ])
  }

  /** For converters: the record's message, and its fields. Well-known types are objects of their fields here. */
  decodeFields(bytes: Buffer, start: number): { message: DescMessage; fields: Fields } {
    const decoder = new Decoder(bytes, start)
    const written = this.#messageAt(decoder, bytes)
    const message = this.#readerOf(written)
    try {
      return { message, fields: decoder.read(message, written) }
    } catch (error) {
      throw asDataError(error, message)
    }
  }

  #decode(bytes: Buffer, start: number, style: Style): unknown {
    const decoder = new Decoder(bytes, start)
    const written = this.#messageAt(decoder, bytes)
    const message = this.#readerOf(written)
    const how = { style, registry: this.#reader.registry, writersRegistry: this.#writer.registry, decoder }
    try {
      return present(message, decoder.read(message, written), how, 0)
    } catch (error) {
      throw asDataError(error, message)
    }
  }

  #encode(value: unknown, room: number, isJson: boolean): Buffer {
    if (this.message === undefined)
      throw new DataError('The schema has no message, so it cannot write a record.')
    if (this.#withoutMaps !== undefined && this.#withoutMaps !== this.message)
      this.#warn?.(
        `Confluent's JavaScript client mistakes each ${this.message.typeName} for a ${this.#withoutMaps.typeName}, and its Java client may do so too. ${BEFORE_MAPS}`,
      )
    try {
      const body = new Encoder(this.#writer.registry, isJson, this.#warn).write(this.message, value)
      return Buffer.concat([Buffer.alloc(room), this.#indexes, body])
    } catch (error) {
      throw asDataError(error, this.message)
    }
  }

  /** Reads the indexes, and returns the writer's message. */
  #messageAt(decoder: Decoder, bytes: Buffer): DescMessage {
    const indexes = readIndexes(decoder)
    let found = this.#writer.proto.messageType[indexes[0]!]
    for (let level = 1; level < indexes.length; level++) found = found?.nestedType[indexes[level]!]
    const other = withoutMaps(this.#writer, indexes)
    const usual = this.#messages.get(found) ?? other
    if (usual === undefined)
      throw new DataError('The message indexes of the record lead to no message of its schema.')
    if (other === undefined || other === usual || !fits(other, bytes, decoder.at)) return usual
    const chosen = fits(usual, bytes, decoder.at) ? usual : other
    this.#warn?.(
      `A record was read as a ${chosen.typeName}, but it may be a ${(chosen === usual ? other : usual).typeName}. ${BEFORE_MAPS}`,
    )
    return chosen
  }

  #readerOf(written: DescMessage): DescMessage {
    const read = this.#reader === this.#writer ? written : this.#reader.registry.getMessage(written.typeName)
    if (read === undefined)
      throw new DataError(
        `The record is a ${written.typeName}. The reader's schema has no message of that name.`,
      )
    return read
  }
}

function readIndexes(decoder: Decoder): number[] {
  try {
    const count = decoder.zigzag()
    if (count === 0) return [0]
    return count < 0 || count > MAX_DEPTH ? [] : Array.from({ length: count }, () => decoder.zigzag())
  } catch (error) {
    throw error instanceof Misfit
      ? new DataError('The record ends before the end of its message indexes.')
      : error
  }
}

/** The entries of maps count as nested messages, except for Confluent's JavaScript client, and for its Java client with `map<…>`. */
function withoutMaps({ file }: LinkedFile, indexes: readonly number[]): DescMessage | undefined {
  let message = file.messages[indexes[0]!]
  for (let level = 1; level < indexes.length; level++) message = message?.nestedMessages[indexes[level]!]
  return message
}

/** Whether the message has each field of the bytes. */
function fits(message: DescMessage, bytes: Buffer, start: number): boolean {
  const decoder = new Decoder(bytes, start)
  try {
    decoder.read(message)
    return !decoder.hasUnknown
  } catch (error) {
    if (error instanceof Misfit) return false
    throw error
  }
}

/** A number with a point or an exponent keeps its text, because only its field says whether a double may round it. */
function withNumbersKept(json: Json): unknown {
  if (json instanceof JsonNumber) return json.isInteger ? json.value : json
  if (!(json instanceof Map)) return Array.isArray(json) ? json.map(withNumbersKept) : json
  const members = {}
  for (const [name, member] of json) setMember(members, name, withNumbersKept(member))
  return members
}

function indexesOf(message: DescMessage | undefined): number[] {
  const path: number[] = []
  for (let inner = message; inner !== undefined; inner = inner.parent)
    path.unshift((inner.parent?.proto.nestedType ?? inner.file.proto.messageType).indexOf(inner.proto))
  return path
}

function bytesOfIndexes(path: readonly number[]): Uint8Array {
  // One zero stands for the first message.
  const numbers = path.length === 1 && path[0] === 0 ? [0] : [path.length, ...path]
  return numbers.reduce((writer, number) => writer.sint32(number), new BinaryWriter()).finish()
}
