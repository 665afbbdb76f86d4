/** The .proto text of a descriptor. Text and base64 of one file give the same print. */
import * as pb from '@bufbuild/protobuf/wkt'

import { shortFloat } from '../floats.ts'
import type { LinkedFile } from './files.ts'
import { printOptions } from './options.ts'
import {
  EDITIONS,
  MAX_FIELD_NUMBER,
  MAX_INT32,
  isInOneof,
  isSet,
  jsonNameOf,
  messagesOf,
  syntaxOf,
  typeWord,
  type Owner,
} from './source.ts'
import { escape, unescape } from './tokens.ts'

const Type = pb.FieldDescriptorProto_Type
const Label = pb.FieldDescriptorProto_Label

/** A field, a oneof or an `extend`, with the messages that its maps and groups declare. */
interface Statement {
  readonly lines: string[]
  readonly declares: pb.DescriptorProto[]
}

const quote = (value: string | Uint8Array): string => `"${escape(value)}"`

const block = (head: string, body: string[]): string[] =>
  body.length === 0 ? [`${head} {}`] : [`${head} {`, ...body.map((line) => `  ${line}`), '}']

/** `normalize` sorts what may stand in any order: imports, fields, values of enums and reserved names. */
export function printFile(
  { proto: file, names, registry, writtenEntries }: LinkedFile,
  normalize: boolean,
): string {
  const syntax = syntaxOf(file)
  const nameOf = (reference: string, user: object): string => names.shorten(reference, user, file)
  const optionsOf = (owner: Owner): string[] => printOptions(owner, registry, (name) => nameOf(name, owner))
  const optionLines = (owner: Owner): string[] => optionsOf(owner).map((option) => `option ${option};`)
  const brackets = (options: string[]): string => (options.length === 0 ? '' : ` [${options.join(', ')}]`)
  const sorted = <T>(items: T[], keyOf: (item: T) => number | string): T[] =>
    normalize ? items.toSorted((a, b) => Number(keyOf(a) > keyOf(b)) - Number(keyOf(a) < keyOf(b))) : items

  // Java's indexes count only the messages that the text has. So an entry stays a message if it moves an index, unless Java normalizes.
  const staying = new Set(
    Array.from(normalize ? [] : messagesOf(file)).flatMap(([, { nestedType }]) => {
      const lastIndex = nestedType.findLastIndex(({ options }) => !options?.mapEntry)
      const movesIndex = nestedType.some((type, index) => index < lastIndex && writtenEntries.has(type))
      return movesIndex ? nestedType.filter((type) => writtenEntries.has(type)) : []
    }),
  )

  function typeOf(field: pb.FieldDescriptorProto): string {
    return field.typeName === '' ? typeWord(field.type) : nameOf(field.typeName, field)
  }

  /** The message that a map or a group declares. */
  function declaredBy(field: pb.FieldDescriptorProto): pb.DescriptorProto[] {
    if (field.type !== Type.MESSAGE && field.type !== Type.GROUP) return []
    const message = names.get(field.typeName).part as pb.DescriptorProto
    return field.type === Type.GROUP || (message.options?.mapEntry && !staying.has(message)) ? [message] : []
  }

  function fieldLines(field: pb.FieldDescriptorProto): string[] {
    const tail = `= ${field.number}${brackets([
      ...(isSet(field, 'defaultValue') ? [`default = ${defaultOf(field)}`] : []),
      ...(field.jsonName === jsonNameOf(field.name) ? [] : [`json_name = ${quote(field.jsonName)}`]),
      ...optionsOf(field),
    ])}`
    const hasLabel =
      field.label !== Label.OPTIONAL || field.proto3Optional || (syntax === 'proto2' && !isInOneof(field))
    const label = hasLabel ? `${Label[field.label].toLowerCase()} ` : ''
    const [declared] = declaredBy(field)
    if (declared === undefined) return [`${label}${typeOf(field)} ${field.name} ${tail};`]
    if (field.type === Type.GROUP)
      return block(`${label}group ${declared.name} ${tail}`, messageBody(declared))
    return [`map<${declared.field.map(typeOf).join(', ')}> ${field.name} ${tail};`]
  }

  function fieldStatements(message: pb.DescriptorProto): Statement[] {
    // The order of maps and groups decides the indexes of nested messages, and records have those indexes.
    const declared = message.field.flatMap(declaredBy)
    const isOrderFixed = declared.some(
      (type) => !type.options?.mapEntry || declared.length < message.nestedType.length,
    )
    const units = new Map<object, pb.FieldDescriptorProto[]>()
    for (const field of isOrderFixed ? message.field : sorted(message.field, ({ number }) => number)) {
      const unit = isInOneof(field) ? message.oneofDecl[field.oneofIndex]! : field
      if (units.has(unit)) units.get(unit)!.push(field)
      else units.set(unit, [field])
    }
    return Array.from(units, ([unit, fields]) => {
      const lines = fields.flatMap(fieldLines)
      const oneof = unit as pb.OneofDescriptorProto
      return {
        lines: unit === fields[0] ? lines : block(`oneof ${oneof.name}`, [...optionLines(oneof), ...lines]),
        declares: fields.flatMap(declaredBy),
      }
    })
  }

  function extendStatements(extensions: pb.FieldDescriptorProto[]): Statement[] {
    return extensions.map((field) => ({
      lines: block(`extend ${nameOf(field.extendee, field)}`, fieldLines(field)),
      declares: declaredBy(field),
    }))
  }

  /** Puts the messages between the statements so that a parser finds all messages in their order again. */
  function inOrder(messages: pb.DescriptorProto[], fields: Statement[], extensions: Statement[]): string[][] {
    const homes = new Map<object, [Statement[], number]>()
    for (const list of [fields, extensions])
      for (const [index, { declares }] of list.entries())
        for (const type of declares) homes.set(type, [list, index])
    const printed: string[][] = []
    const counts = new Map([
      [fields, 0],
      [extensions, 0],
    ])
    let waiting: pb.DescriptorProto[] = []
    const printUpTo = (list: Statement[], end: number): void => {
      for (let index = counts.get(list)!; index < end; counts.set(list, ++index))
        printed.push(list[index]!.lines)
    }
    const printWaiting = (): void => {
      for (const message of waiting)
        printed.push(block(`${visibilityOf(message)}message ${message.name}`, messageBody(message)))
      waiting = []
    }
    for (const message of messages) {
      const [list, index] = homes.get(message) ?? []
      if (list === undefined) waiting.push(message)
      else {
        printUpTo(list, index!)
        printWaiting()
        printUpTo(list, index! + 1)
      }
    }
    printUpTo(fields, fields.length)
    printWaiting()
    printUpTo(extensions, extensions.length)
    return printed
  }

  function messageBody(message: pb.DescriptorProto): string[] {
    const range = ({ start, end }: { start: number; end: number }): string =>
      rangeText(start, end - 1, MAX_FIELD_NUMBER)
    return [
      ...optionLines(message),
      ...reservedLines(sorted(message.reservedRange, ({ start }) => start).map(range), message.reservedName),
      ...inOrder(message.nestedType, fieldStatements(message), extendStatements(message.extension)).flat(),
      ...message.enumType.flatMap(enumLines),
      ...message.extensionRange.map((part) => `extensions ${range(part)}${brackets(optionsOf(part))};`),
    ]
  }

  function reservedLines(ranges: string[], reservedNames: string[]): string[] {
    const words = sorted(reservedNames, (name) => name).map((name) =>
      syntax === 'editions' ? name : quote(name),
    )
    return [ranges, words].filter((list) => list.length > 0).map((list) => `reserved ${list.join(', ')};`)
  }

  function enumLines(type: pb.EnumDescriptorProto): string[] {
    const ranges = sorted(type.reservedRange, ({ start }) => start).map(({ start, end }) =>
      rangeText(start, end, MAX_INT32),
    )
    // The first value is the default, so it stays the first.
    const values = sorted(type.value, (value) => (value === type.value[0] ? -Infinity : value.number))
    return block(`${visibilityOf(type)}enum ${type.name}`, [
      ...optionLines(type),
      ...reservedLines(ranges, type.reservedName),
      ...values.map((value) => `${value.name} = ${value.number}${brackets(optionsOf(value))};`),
    ])
  }

  function methodLines(method: pb.MethodDescriptorProto): string[] {
    const side = (isStream: boolean, type: string): string =>
      `(${isStream ? 'stream ' : ''}${nameOf(type, method)})`
    const head = `rpc ${method.name}${side(method.clientStreaming, method.inputType)} returns ${side(method.serverStreaming, method.outputType)}`
    const options = optionLines(method)
    return options.length === 0 ? [`${head};`] : block(head, options)
  }

  const imports = file.dependency.map((name, index) => {
    const kind = file.publicDependency.includes(index)
      ? 'public '
      : file.weakDependency.includes(index)
        ? 'weak '
        : ''
    return `import ${kind}${quote(name)};`
  })
  const sections = [
    [
      syntax === 'editions' ? `edition = "${EDITIONS.get(file.edition)}";` : `syntax = "${syntax}";`,
      ...(file.package === '' ? [] : [`package ${file.package};`]),
    ],
    sorted(imports, (line) => line),
    sorted(file.optionDependency, (name) => name).map((name) => `import option ${quote(name)};`),
    optionLines(file),
    ...inOrder(file.messageType, [], extendStatements(file.extension)),
    ...file.enumType.map(enumLines),
    ...file.service.map((service) =>
      block(`service ${service.name}`, [...optionLines(service), ...service.method.flatMap(methodLines)]),
    ),
  ]
  return sections
    .filter((lines) => lines.length > 0)
    .map((lines) => `${lines.join('\n')}\n`)
    .join('\n')
}

function visibilityOf({ visibility }: pb.DescriptorProto | pb.EnumDescriptorProto): string {
  if (visibility === pb.SymbolVisibility.VISIBILITY_EXPORT) return 'export '
  return visibility === pb.SymbolVisibility.VISIBILITY_LOCAL ? 'local ' : ''
}

function rangeText(first: number, last: number, most: number): string {
  return first === last ? String(first) : `${first} to ${last >= most ? 'max' : last}`
}

function defaultOf({ type, defaultValue: text }: pb.FieldDescriptorProto): string {
  if (type === Type.STRING) return quote(text)
  if (type === Type.BYTES) return quote(unescape(text)!)
  if (type !== Type.FLOAT && type !== Type.DOUBLE) return text
  const number = Number(text.replace(/inf/i, 'Infinity'))
  const value = type === Type.FLOAT ? shortFloat(number) : number
  if (Object.is(value, -0)) return '-0'
  // protoc reads digits without a point or an exponent as an integer of 64 bits.
  const digits = Math.abs(value) > Number.MAX_SAFE_INTEGER ? value.toExponential() : String(value)
  return digits.replace('Infinity', 'inf').replace('NaN', 'nan')
}
