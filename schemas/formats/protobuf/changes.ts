/** The differences between a reader and a writer that Protobuf's rules allow, although a value then means something else. */
import {
  type DescEnum,
  type DescEnumValue,
  type DescField,
  type DescFile,
  type DescMessage,
  getOption,
  ScalarType,
} from '@bufbuild/protobuf'
import { nestedTypes } from '@bufbuild/protobuf/reflect'

import { type Meaning, meaningOf } from '../../../common/logical-types.ts'
import type { Numbering } from '../format.ts'

/** A field or an enum value whose name has another number for the reader. A new name for the same number is only a rename. */
export interface Renumbered {
  readonly name: string
  readonly written: number
  readonly read: number
}

type Member = DescField | DescEnumValue

const membersOf = (type: DescMessage | DescEnum): Member[] =>
  type.kind === 'enum' ? type.values : type.fields

/** A new member may take over the name of an old one. It then has another type, or the old number is reserved or deprecated. */
export function renumbered<Type extends DescMessage | DescEnum>(reader: Type, writer: Type): Renumbered[] {
  const byName = new Map(membersOf(reader).map((member) => [member.name, member]))
  return membersOf(writer).flatMap((written) => {
    const read = byName.get(written.name)
    if (read === undefined || read.number === written.number) return []
    const isReplaced =
      typeOf(read) !== typeOf(written) || retires(reader, written.number) || retires(writer, read.number)
    return isReplaced ? [] : { name: read.name, written: written.number, read: read.number }
  })
}

function typeOf(member: Member): string {
  if (member.kind !== 'field') return ''
  return `${member.fieldKind} ${member.scalar ?? (member.message ?? member.enum).name}`
}

function retires(type: DescMessage | DescEnum, number: number): boolean {
  // Only the range of an enum includes its end.
  const isReserved = type.proto.reservedRange.some(
    ({ start, end }) => start <= number && (type.kind === 'enum' ? number <= end : number < end),
  )
  return isReserved || membersOf(type).some((member) => member.number === number && member.deprecated)
}

export function numbersText({ written, read }: Renumbered): string {
  return `the number ${written} for the writer, and ${read} for the reader`
}

/** Whether it is Debezium's change event, or the row or key of one. Confluent's converter leaves no other sign. */
export function isCaptured({ proto, messages: [first] }: DescFile): boolean {
  if (first?.name === 'Envelope') return ['before', 'after', 'op'].every((name) => name in first.field)
  return proto.package.includes('.') && ['Value', 'Key'].includes(first?.name ?? '')
}

export function numberingOf(file: DescFile): Numbering {
  const names = new Map<string, string[]>()
  for (const type of nestedTypes(file))
    if (type.kind === 'message' || type.kind === 'enum')
      for (const { number, name } of membersOf(type)) {
        const place = `${number} of ${type.typeName}`
        names.set(place, [...(names.get(place) ?? []), name])
      }
  return { names, isFromConnect: isCaptured(file) }
}

/** Converters put Connect's name into Confluent's option. Text and messages say by themselves what they are. */
export function meaningOfField(field: DescField): Meaning | undefined {
  const isWrapper = /^google\.protobuf\.Int\d+Value$/.test(field.message?.typeName ?? '')
  if (!isWrapper && (field.scalar ?? ScalarType.STRING) === ScalarType.STRING) return undefined
  return meaningOf(paramsOf(field)['connect.name'])
}

/** The parameters in Confluent's option for fields. */
export function paramsOf(field: DescField): Readonly<Record<string, string>> {
  if (field.proto.options === undefined) return {}
  const meta = field.parent.file.dependencies
    .flatMap(({ extensions }) => extensions)
    .find(({ typeName, extendee }) => typeName === 'confluent.field_meta' && extendee.name === 'FieldOptions')
  const { params } = (meta ? getOption(field, meta) : {}) as { params?: Record<string, string> }
  return params ?? {}
}
