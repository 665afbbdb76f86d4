/** Whether a reader understands a writer's records. The rules follow Confluent's registry. */
import type { DescField, DescFile, DescMessage } from '@bufbuild/protobuf'
import {
  FeatureSet_FieldPresence as Presence,
  FieldDescriptorProto_Type as Type,
} from '@bufbuild/protobuf/wkt'

import type { Problem } from '../format.ts'
import { type Misreading, misreadingOf } from '../../../common/logical-types.ts'
import { isCaptured, meaningOfField, numbersText, type Renumbered, renumbered } from './changes.ts'
import { limitsOf, typeWord, within } from './source.ts'

/** The types of one row have the same bytes. */
const ALIKE = [
  [Type.INT32, Type.UINT32, Type.INT64, Type.UINT64, Type.BOOL, Type.ENUM],
  [Type.SINT32, Type.SINT64],
  [Type.FIXED32, Type.SFIXED32],
  [Type.FIXED64, Type.SFIXED64],
  [Type.STRING, Type.BYTES],
]

const byOtherNumber = (subject: string, moved: Renumbered): Misreading => ({
  what: `${subject} has ${numbersText(moved)}. Protobuf's libraries read by number, so they get wrong values.`,
  isCertain: true,
})

const isAlike = (a: Type, b: Type): boolean =>
  a === b || ALIKE.some((row) => row.includes(a) && row.includes(b))
const isRequired = (field: DescField): boolean => field.presence === Presence.LEGACY_REQUIRED
const byNumber = (message: DescMessage): Map<number, DescField> =>
  new Map(message.fields.map((field) => [field.number, field]))

/** Whether the writer has integers that the reader's type cannot hold. */
function isNarrower(read: DescField, written: DescField): boolean {
  const [own, other] = [read, written].map(({ scalar }) => scalar && limitsOf(scalar))
  return own !== undefined && other !== undefined && (own[0] > other[0] || own[1] < other[1])
}

export function compareFiles(
  reader: DescFile,
  writer: DescFile,
): { problems: Problem[]; misreadings: Misreading[] } {
  const problems: Problem[] = []
  const misreadings: Misreading[] = []
  const compared = new Set<DescMessage>()
  /** Pairs of messages that fields use. They may come from references, whose versions may differ. */
  const used: [DescMessage, DescMessage][] = []

  function report(kind: string, path: string, what: string, forReader: string, forWriter = forReader): void {
    problems.push({ kind, path, what, remedy: { reader: forReader, writer: forWriter } })
  }

  /** A change of the package is one problem, not one for each name. */
  function nameOf({ typeName, file }: { typeName: string; file: DescFile }): string {
    const isOwn = (file === reader || file === writer) && file.proto.package !== ''
    return isOwn ? typeName.slice(file.proto.package.length + 1) : typeName
  }

  function isSameType(a: DescMessage, b: DescMessage): boolean {
    return a.typeName === b.typeName || (a.file === reader && b.file === writer && nameOf(a) === nameOf(b))
  }

  function typeOf(field: DescField): string {
    const named = field.message ?? field.enum
    const type = named === undefined ? typeWord(field.scalar!) : nameOf(named)
    if (field.fieldKind === 'map') return `map<${typeWord(field.mapKey)}, ${type}>`
    return field.fieldKind === 'list' ? `repeated ${type}` : type
  }

  function compareLists(readers: DescMessage[], writers: DescMessage[]): void {
    const byName = new Map(readers.map((message) => [message.name, message]))
    for (const written of writers) {
      const read = byName.get(written.name)
      const name = nameOf(written)
      if (read === undefined) {
        report(
          'MESSAGE_REMOVED',
          name,
          `The writer has the message ${name}, and the reader does not.`,
          `Keep the message ${name}, even if no field uses it.`,
          `Put the new message ${name} into a file of its own, and import that file.`,
        )
        continue
      }
      compareMessages(read, written)
      compareLists(read.nestedMessages, written.nestedMessages)
    }
  }

  function compareMessages(read: DescMessage, written: DescMessage): void {
    if (compared.has(written)) return
    compared.add(written)
    const [readFields, writtenFields] = [byNumber(read), byNumber(written)]
    const pathOf = ({ name }: { name: string }): string => within(nameOf(written), name)
    for (const moved of renumbered(read, written))
      misreadings.push(byOtherNumber(`The field ${pathOf(moved)}`, moved))
    for (const field of written.fields) {
      const other = readFields.get(field.number)
      if (other !== undefined) compareFields(other, field, pathOf(field))
      else if (isRequired(field))
        report(
          'REQUIRED_FIELD_REMOVED',
          pathOf(field),
          `The writer requires the field ${field.name}, and the reader does not have it.`,
          `Keep the field ${field.name}.`,
          `Make the new field ${field.name} optional.`,
        )
    }
    for (const field of read.fields) {
      const other = writtenFields.get(field.number)
      if (isRequired(field) && (other === undefined || !isRequired(other)))
        report(
          'REQUIRED_FIELD_ADDED',
          pathOf(field),
          `The reader requires the field ${field.name}, and the writer may leave it out.`,
          `Make the field ${field.name} optional.`,
          `Keep the field ${field.name}, and keep it required.`,
        )
    }

    compareOneofs(read, written)
  }

  function compareOneofs(read: DescMessage, written: DescMessage): void {
    const [readFields, writtenFields] = [byNumber(read), byNumber(written)]
    const pathOf = ({ name }: { name: string }): string => within(nameOf(written), name)
    for (const { name, fields } of written.oneofs) {
      const homes = fields.map(({ number }) => readFields.get(number)?.oneof)
      // A renamed oneof is found by its fields.
      const same = read.oneofs.find((oneof) => oneof.name === name) ?? homes.find(Boolean)
      for (const field of fields.filter((_, index) => homes[index] !== same))
        report(
          'ONEOF_FIELD_REMOVED',
          pathOf(field),
          `The writer has the field ${field.name} in the oneof ${name}. For the reader, that oneof would seem empty.`,
          `Keep the field ${field.name} in the oneof ${same!.name}.`,
          `Put the field ${field.name} outside of the oneof ${name}.`,
        )
    }
    for (const oneof of read.oneofs) {
      const known = oneof.fields.flatMap(({ number }) => writtenFields.get(number) ?? [])
      // The writer sets one field of each of its oneofs, and each other field.
      const together = [...new Map(known.map((field) => [field.oneof ?? field, field])).values()]
      if (together.length < 2) continue
      const list = together
        .slice(0, 5)
        .map(({ name }) => name)
        .join(' and ')
      const isNew = together.every((field) => field.oneof?.name !== oneof.name)
      report(
        isNew ? 'MULTIPLE_FIELDS_MOVED_TO_ONEOF' : 'FIELD_MOVED_TO_EXISTING_ONEOF',
        pathOf(oneof),
        `The writer may set ${list} together. The reader has them in the oneof ${oneof.name}, and keeps only one of them.`,
        `Leave these fields where they were, and give the oneof ${oneof.name} new fields with new numbers.`,
        `Keep these fields in the oneof ${oneof.name}.`,
      )
    }
  }

  function compareFields(read: DescField, written: DescField, path: string): void {
    const kind = changeOf(read, written)
    if (kind !== undefined) {
      const remedy = (old: DescField): string =>
        `Keep the type ${typeOf(old)} for the number ${old.number}, and add a field with a new number.`
      report(
        kind,
        path,
        `The field with the number ${read.number} is ${typeOf(written)} for the writer, and ${typeOf(read)} for the reader.`,
        remedy(written),
        remedy(read),
      )
      return
    }
    misreadings.push(...misreadingOf(path, meaningOfField(written), meaningOfField(read), true))
    if (read.message !== undefined) used.push([read.message, written.message!])
    else if (read.enum !== undefined && written.enum !== undefined)
      for (const moved of renumbered(read.enum, written.enum))
        misreadings.push(byOtherNumber(`The value ${moved.name} of the field ${path}`, moved))
    else if (isNarrower(read, written))
      misreadings.push({
        what: `The field ${path} is ${typeOf(written)} for the writer, and ${typeOf(read)} for the reader. Protobuf's libraries get a wrong value for a number that does not fit.`,
        isCertain: true,
      })
  }

  function changeOf(read: DescField, written: DescField): string | undefined {
    const isMessage = (field: DescField): boolean => field.fieldKind === 'map' || field.message !== undefined
    const valueType = (field: DescField): Type =>
      (field.scalar as number | undefined) ?? (field.enum ? Type.ENUM : Type.MESSAGE)
    if (
      isMessage(read) !== isMessage(written) ||
      (read.fieldKind === 'map') !== (written.fieldKind === 'map')
    )
      return 'FIELD_KIND_CHANGED'
    if (
      read.fieldKind === 'map' &&
      written.fieldKind === 'map' &&
      !isAlike(read.mapKey as number, written.mapKey as number)
    )
      return 'FIELD_SCALAR_KIND_CHANGED'
    if (!isAlike(valueType(read), valueType(written))) return 'FIELD_SCALAR_KIND_CHANGED'
    if (read.message !== undefined) {
      const isGroup = (field: DescField): boolean => 'delimitedEncoding' in field && field.delimitedEncoding
      if (isGroup(read) !== isGroup(written)) return 'FIELD_KIND_CHANGED'
      return isSameType(read.message, written.message!) ? undefined : 'FIELD_NAMED_TYPE_CHANGED'
    }
    const isNumeric = !isAlike(valueType(read), Type.STRING)
    return isNumeric && (read.fieldKind === 'list') !== (written.fieldKind === 'list')
      ? 'FIELD_NUMERIC_LABEL_CHANGED'
      : undefined
  }

  if (reader.proto.package !== writer.proto.package) {
    const [read, written] = [reader, writer].map(({ proto }) =>
      proto.package === '' ? 'no package' : `the package ${proto.package}`,
    )
    const remedy = (old: string): string =>
      `Use ${old} as before, or register the schema under a new subject.`
    report(
      'PACKAGE_CHANGED',
      '',
      `The writer has ${written}, and the reader has ${read}.`,
      remedy(written!),
      remedy(read!),
    )
  }
  compareLists(reader.messages, writer.messages)
  for (const [read, written] of used) compareMessages(read, written)
  const mark = isCaptured(reader) && isCaptured(writer) && { isFromConnect: true }
  return { problems, misreadings: misreadings.map((one) => ({ ...one, ...mark })) }
}
