/** What protoc refuses in a file whose grammar and names are right. */
import * as pb from '@bufbuild/protobuf/wkt'

import type { Names } from './names.ts'
import {
  MAX_FIELD_NUMBER,
  entryNameOf,
  isInOneof,
  isSet,
  jsonNameOf,
  limitsOf,
  messagesOf,
  outerOf,
  syntaxOf,
  typeWord,
} from './source.ts'
import type { Source } from './source.ts'
import { unescape } from './tokens.ts'

const Type = pb.FieldDescriptorProto_Type
const Label = pb.FieldDescriptorProto_Label
const FLOAT = /^-?(?:inf|nan|(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?)$/i
const NOT_PACKABLE = [Type.STRING, Type.BYTES, Type.MESSAGE, Type.GROUP]

/** Numbers that something uses, from `first` to `last`. */
interface Use {
  readonly first: number
  readonly last: number
  readonly part: object
  readonly label: string
}

export function checkRules(source: Source, names: Names): void {
  const file = source.proto
  const syntax = syntaxOf(file)
  const extensionNumbers = new Set<string>()

  function check(isRight: boolean, part: object, sentences: string): void {
    if (!isRight) source.fail(part, sentences)
  }

  function checkMessage(name: string, message: pb.DescriptorProto): void {
    check(!message.options?.messageSetWireFormat, message, `${name} is a MessageSet, which is not supported.`)
    for (const range of message.extensionRange)
      check(syntax !== 'proto3', range, `${name} has extensions, which proto3 does not allow.`)
    for (const range of [...message.extensionRange, ...message.reservedRange])
      check(range.start >= 1 && range.start < range.end, range, `${name} has an empty range of numbers.`)
    checkNumbers(name, [
      ...message.field.map((field) => useOf(field, 'field')),
      ...message.reservedRange.map((range) => rangeOf(range, range.end - 1, 'reserved')),
      ...message.extensionRange.map((range) => rangeOf(range, range.end - 1, 'extensions')),
    ])
    checkReservedNames(name, message, message.field)
    for (const field of message.field) {
      check(field.extendee === '', field, `The field ${name}.${field.name} cannot extend a message.`)
      checkField(name, field)
    }
    const used = new Set(
      message.field.filter((field) => isSet(field, 'oneofIndex')).map((field) => field.oneofIndex),
    )
    for (const [index, oneof] of message.oneofDecl.entries())
      check(used.delete(index), oneof, `The oneof ${name}.${oneof.name} needs a field.`)
    check(used.size === 0, message, `A field of ${name} is in a oneof that does not exist.`)
    if (syntax !== 'proto2') {
      checkDistinct(message.field, (field) => jsonNameOf(field.name), 'in JSON')
      checkDistinct(message.field, (field) => field.jsonName, 'in JSON')
    }
    const types = new Set(message.field.map((field) => field.typeName))
    for (const entry of message.nestedType.filter((type) => type.options?.mapEntry))
      check(types.has(`.${name}.${entry.name}`), entry, `No field uses the map entry ${name}.${entry.name}.`)
    checkMembers(name, message)
  }

  function checkMembers(scope: string, holder: pb.FileDescriptorProto | pb.DescriptorProto): void {
    holder.enumType.forEach(checkEnum)
    for (const extension of holder.extension) {
      checkExtension(extension)
      checkField(scope, extension)
    }
  }

  function checkField(scope: string, field: pb.FieldDescriptorProto): void {
    const { name, number, label, type, options } = field
    const that = (isRight: boolean, rest: string): void => check(isRight, field, `The field ${name} ${rest}`)
    that(number >= 1 && number <= MAX_FIELD_NUMBER, `has the number ${number}. Use 1 to ${MAX_FIELD_NUMBER}.`)
    that(number < 19_000 || number > 19_999, `has the number ${number}. Protobuf reserves 19000 to 19999.`)
    that(
      label !== Label.REQUIRED || syntax === 'proto2',
      'is required, which only proto2 allows. Remove that word.',
    )
    that(
      label === Label.OPTIONAL || !isInOneof(field),
      'is in a oneof, so it cannot be repeated or required.',
    )
    that(type !== Type.GROUP || syntax === 'proto2', 'is a group, which only proto2 allows. Use a message.')
    const isPackable = label === Label.REPEATED && !NOT_PACKABLE.includes(type)
    that(isPackable || !options?.packed, 'cannot be packed. Only repeated numbers, bools and enums can.')
    that(
      syntax !== 'editions' || options === undefined || !isSet(options, 'packed'),
      'has the option packed. Editions use features.repeated_field_encoding.',
    )
    that(type === Type.MESSAGE || !options?.lazy, 'cannot be lazy. Only messages can.')
    that(
      !options?.jstype || typeWord(type).endsWith('64'),
      'cannot have a jstype. Only integers of 64 bits can.',
    )
    if (isSet(field, 'defaultValue')) {
      that(syntax !== 'proto3', 'has a default, which proto3 does not allow.')
      that(label !== Label.REPEATED, 'is repeated, so it cannot have a default.')
      that(
        fitsDefault(field),
        `cannot have the default ${field.defaultValue.slice(0, 40)}, because of its type.`,
      )
    }
    if (field.typeName === '') return

    const target = names.get(field.typeName)
    if (type === Type.ENUM) {
      const isClosed = syntaxOf(target.file) === 'proto2'
      that(
        syntax !== 'proto3' || !isClosed,
        `uses the enum ${target.fullName} of proto2, which proto3 does not allow.`,
      )
      return
    }
    const message = target.part as pb.DescriptorProto
    const isBeside = outerOf(target.fullName) === scope
    that(
      type !== Type.GROUP || (isBeside && message.name.toLowerCase() === name),
      'does not match its group.',
    )
    if (!message.options?.mapEntry) return
    const [key, value] = message.field
    const isMap =
      isBeside &&
      field.extendee === '' &&
      label === Label.REPEATED &&
      message.name === entryNameOf(name) &&
      message.field.map((part) => `${part.label} ${part.name} ${part.number}`).join() ===
        '1 key 1,1 value 2' &&
      message.nestedType.length + message.enumType.length + message.extension.length === 0
    that(isMap, `uses the map entry ${message.name}. Write map<KEY, VALUE> instead.`)
    const isKey = limitsOf(key!.type) !== undefined || key!.type === Type.STRING || key!.type === Type.BOOL
    that(isKey, `is a map with keys of the type ${typeWord(key!.type)}. Use string, bool or an integer type.`)
    that(
      value!.type !== Type.ENUM || valuesOf(value!)[0]?.number === 0,
      'is a map of an enum whose first value is not 0.',
    )
  }

  function valuesOf(field: pb.FieldDescriptorProto): pb.EnumValueDescriptorProto[] {
    return (names.get(field.typeName).part as pb.EnumDescriptorProto).value
  }

  function fitsDefault(field: pb.FieldDescriptorProto): boolean {
    const { type, defaultValue: text } = field
    if (type === Type.ENUM) return valuesOf(field).some(({ name }) => name === text)
    if (type === Type.BOOL) return text === 'true' || text === 'false'
    if (type === Type.BYTES) return unescape(text) !== undefined
    if (type === Type.FLOAT || type === Type.DOUBLE) return FLOAT.test(text)
    const limits = limitsOf(type)
    if (limits === undefined) return type === Type.STRING
    return /^-?\d{1,20}$/.test(text) && BigInt(text) >= limits[0] && BigInt(text) <= limits[1]
  }

  function checkExtension(field: pb.FieldDescriptorProto): void {
    const that = (isRight: boolean, rest: string): void =>
      check(isRight, field, `The extension ${field.name} ${rest}`)
    that(field.extendee !== '', 'names no message.')
    const { fullName, part } = names.get(field.extendee)
    const isInRange = (part as pb.DescriptorProto).extensionRange.some(
      ({ start, end }) => field.number >= start && field.number < end,
    )
    that(isInRange, `has the number ${field.number}, which ${fullName} does not offer for extensions.`)
    that(
      !extensionNumbers.has(fullName + field.number),
      `has the number ${field.number} of another extension.`,
    )
    extensionNumbers.add(fullName + field.number)
    that(field.label !== Label.REQUIRED, 'cannot be required.')
    that(field.jsonName === jsonNameOf(field.name), 'cannot have a json_name.')
    that(
      syntax !== 'proto3' || /^google\.protobuf\.\w+Options$/.test(fullName),
      `extends ${fullName}. In proto3, only options can be extended.`,
    )
  }

  function checkEnum(type: pb.EnumDescriptorProto): void {
    const { name, value: values, options } = type
    check(values.length > 0, type, `The enum ${name} needs a value.`)
    check(
      syntax !== 'proto3' || values[0]!.number === 0,
      values[0]!,
      `The first value of the enum ${name} must be 0 in proto3.`,
    )
    const distinct = [...new Map(values.map((value) => [value.number, value])).values()]
    if (options !== undefined && isSet(options, 'allowAlias'))
      check(
        options.allowAlias && distinct.length < values.length,
        type,
        `The option allow_alias has no effect on the enum ${name}. Remove the option.`,
      )
    checkNumbers(name, [
      ...(options?.allowAlias ? distinct : values).map((value) => useOf(value, 'value')),
      ...type.reservedRange.map((range) => rangeOf(range, range.end, 'reserved')),
    ])
    checkReservedNames(name, type, values)
    if (syntax !== 'proto2')
      checkDistinct(values, (value) => generatedName(name, value.name), 'in generated code')
  }

  function checkNumbers(holder: string, uses: Use[]): void {
    const placeOf = (use: Use): number => source.places.get(use.part) ?? 0
    uses.sort((a, b) => a.first - b.first)
    for (const [index, use] of uses.entries()) {
      const before = uses[index - 1]
      if (before === undefined || before.last < use.first) continue
      const later = placeOf(use) >= placeOf(before) ? use : before
      source.fail(
        later.part,
        `In ${holder}, ${before.label} and ${use.label} both have the number ${use.first}. Choose a free number.`,
      )
    }
  }

  function checkReservedNames(
    name: string,
    holder: { reservedName: string[] },
    members: { name: string }[],
  ): void {
    const reserved = new Set(holder.reservedName)
    check(reserved.size === holder.reservedName.length, holder, `${name} reserves a name twice.`)
    for (const member of members)
      check(
        !reserved.has(member.name),
        member,
        `${name} has reserved the name ${member.name}. Choose another name.`,
      )
  }

  function checkDistinct<Member extends { name: string; number: number }>(
    members: Member[],
    nameOf: (member: Member) => string,
    where: string,
  ): void {
    const seen = new Map<string, Member>()
    for (const member of members) {
      const other = seen.get(nameOf(member)) ?? member
      check(
        other.number === member.number,
        member,
        `${other.name} and ${member.name} have the same name ${where}. Rename one of them.`,
      )
      seen.set(nameOf(member), other)
    }
  }

  checkMembers(file.package, file)
  for (const message of file.messageType)
    check(
      !message.options?.mapEntry,
      message,
      `${message.name} has the option map_entry. Write map<KEY, VALUE> instead.`,
    )
  for (const [name, message] of messagesOf(file)) checkMessage(name, message)
}

function useOf(part: { name: string; number: number }, kind: string): Use {
  return { first: part.number, last: part.number, part, label: `the ${kind} ${part.name}` }
}

function rangeOf(part: { start: number }, last: number, keyword: string): Use {
  return {
    first: part.start,
    last,
    part,
    label: `"${keyword} ${part.start}${last > part.start ? ` to ${last}` : ''}"`,
  }
}

/** Generators leave out the enum's name, and write COLOR_DARK_RED as DarkRed. */
function generatedName(enumName: string, valueName: string): string {
  const prefix = new RegExp(`^_*${enumName.replaceAll('_', '').replaceAll(/./g, '$&_*')}(?=[^_])`, 'i')
  return jsonNameOf(`_${valueName.replace(prefix, '').toLowerCase()}`)
}
