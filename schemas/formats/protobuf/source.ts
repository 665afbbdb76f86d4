/** A .proto file on its way from text or base64 to a checked descriptor. */
import { Edition, FieldDescriptorProto_Type as Type } from '@bufbuild/protobuf/wkt'
import type { DescriptorProto, FieldDescriptorProto, FileDescriptorProto } from '@bufbuild/protobuf/wkt'

import { SchemaError } from '../format.ts'

export const MAX_FIELD_NUMBER = 2 ** 29 - 1
export const MAX_INT32 = 2 ** 31 - 1

/** The types that are no message, enum or group, by their names in a .proto file. */
export const SCALARS: ReadonlyMap<string, Type> = new Map(
  'double float int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string bytes'
    .split(' ')
    .map((name) => [name, Type[name.toUpperCase() as keyof typeof Type]]),
)

export const typeWord = (type: number): string => Type[type]!.toLowerCase()

/** The least and the greatest value of an integer type. */
export function limitsOf(type: number): readonly [bigint, bigint] | undefined {
  const [, kind, bits] = /^(\w+?)(32|64)$/.exec(typeWord(type)) ?? []
  if (bits === undefined) return undefined
  const count = 2n ** BigInt(bits)
  return kind === 'uint' || kind === 'fixed' ? [0n, count - 1n] : [-count / 2n, count / 2n - 1n]
}

/** A part of a descriptor that can have options. */
export interface Owner {
  readonly $typeName: string
  options?: object | undefined
}

/** An option as the text has it. Its meaning depends on the types, which are known later. */
export interface WrittenOption {
  readonly owner: Owner
  readonly path: readonly { readonly name: string; readonly isExtension: boolean }[]
  /** In Protobuf's text format. */
  readonly value: string
}

export class Source {
  readonly proto: FileDescriptorProto
  readonly options: WrittenOption[] = []
  /** The offset in the text of each part of the descriptor, and of each written option. */
  readonly places = new Map<object, number>()
  readonly importPlaces: number[] = []
  readonly #text: string
  readonly #isImported: boolean

  constructor(proto: FileDescriptorProto, text: string, isImported: boolean) {
    this.proto = proto
    this.#text = text
    this.#isImported = isImported
  }

  fail(place: object | number | undefined, sentences: string): never {
    const offset = typeof place === 'object' ? this.places.get(place) : place
    const where = this.#isImported ? [`The reference ${this.proto.name}`] : []
    if (offset !== undefined) {
      const lines = this.#text.slice(0, offset).split('\n')
      where.push(`${this.#isImported ? 'line' : 'Line'} ${lines.length}, column ${lines.at(-1)!.length + 1}`)
    }
    throw new SchemaError(where.length === 0 ? sentences : `${where.join(', ')}: ${sentences}`)
  }
}

export const EDITIONS: ReadonlyMap<Edition, string> = new Map([
  [Edition.EDITION_2023, '2023'],
  [Edition.EDITION_2024, '2024'],
])

/** Confluent's registry knows its own options in every package, and without an import. */
export const isConfluentOption = (name: string): boolean => /^\.?confluent\.\w+_meta$/.test(name)

export function syntaxOf(proto: FileDescriptorProto): 'proto2' | 'proto3' | 'editions' | undefined {
  if (proto.syntax === '' || proto.syntax === 'proto2') return 'proto2'
  if (proto.syntax === 'editions') return EDITIONS.has(proto.edition) ? 'editions' : undefined
  return proto.syntax === 'proto3' ? 'proto3' : undefined
}

export const within = (scope: string, name: string): string => (scope === '' ? name : `${scope}.${name}`)

export const outerOf = (name: string): string => name.slice(0, Math.max(0, name.lastIndexOf('.')))

/** A descriptor inherits the defaults of its fields, so only a field that is set is its own. */
export const isSet = <T extends object>(part: T, name: keyof T): boolean => Object.hasOwn(part, name)

export const isInOneof = (field: FieldDescriptorProto): boolean =>
  isSet(field, 'oneofIndex') && !field.proto3Optional

export const jsonNameOf = (name: string): string =>
  name.replaceAll(/_+(.?)/g, (_, letter: string) => letter.toUpperCase())

export const entryNameOf = (fieldName: string): string => `${jsonNameOf(`_${fieldName}`)}Entry`

/** Each message of a file with its full name, outer messages first. */
export function* messagesOf(proto: FileDescriptorProto): Generator<[string, DescriptorProto]> {
  function* walk(scope: string, messages: DescriptorProto[]): Generator<[string, DescriptorProto]> {
    for (const message of messages) {
      yield [within(scope, message.name), message]
      yield* walk(within(scope, message.name), message.nestedType)
    }
  }
  yield* walk(proto.package, proto.messageType)
}
