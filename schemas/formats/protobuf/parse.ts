/** The grammar of .proto text. The result is the descriptor that protoc makes before it looks up names. */
import { create, type DescMessage, type MessageInitShape, type MessageShape } from '@bufbuild/protobuf'
import * as pb from '@bufbuild/protobuf/wkt'

import {
  EDITIONS,
  MAX_FIELD_NUMBER,
  MAX_INT32,
  SCALARS,
  Source,
  entryNameOf,
  isSet,
  limitsOf,
  syntaxOf,
} from './source.ts'
import type { Owner } from './source.ts'
import { Tokens, escape } from './tokens.ts'

const Type = pb.FieldDescriptorProto_Type
const Label = pb.FieldDescriptorProto_Label
const LABELS = new Map([
  ['optional', Label.OPTIONAL],
  ['required', Label.REQUIRED],
  ['repeated', Label.REPEATED],
])
const VISIBILITIES = new Map([
  ['export', pb.SymbolVisibility.VISIBILITY_EXPORT],
  ['local', pb.SymbolVisibility.VISIBILITY_LOCAL],
])
/** The limit of protoc. */
const MAX_NESTING = 31

export function parseText(name: string, text: string, isImported: boolean): Source {
  const source = new Source(create(pb.FileDescriptorProtoSchema, { name }), text, isImported)
  new Parser(source, new Tokens(text, source)).file()
  return source
}

class Parser {
  readonly #source: Source
  readonly #tokens: Tokens
  #nesting = 0

  constructor(source: Source, tokens: Tokens) {
    this.#source = source
    this.#tokens = tokens
  }

  file(): void {
    const tokens = this.#tokens
    const file = this.#source.proto
    this.#syntax()
    while (tokens.next.kind !== 'end') {
      const { at } = tokens.next
      if (tokens.takes(';') || this.#takesType(file.messageType, file.enumType)) continue
      if (tokens.takes('package')) {
        if (file.package !== '') this.#source.fail(at, 'The schema has a second package. Remove one.')
        this.#source.places.set(file, at)
        file.package = tokens.name('the name of the package')
        tokens.expect(';')
      } else if (tokens.takes('import')) this.#import(at)
      else if (tokens.takes('option')) this.#optionStatement(file)
      else if (tokens.takes('service')) file.service.push(this.#service())
      else if (tokens.takes('extend')) this.#extend(file.extension, file.messageType)
      else tokens.expected('message, enum, import, package, option, extend or service')
    }
  }

  get #isEdition2024(): boolean {
    return this.#source.proto.edition === pb.Edition.EDITION_2024
  }

  #import(at: number): void {
    const tokens = this.#tokens
    const file = this.#source.proto
    const what = 'the name of a file in quotes'
    if (this.#isEdition2024 && tokens.takes('option')) file.optionDependency.push(tokens.string(what))
    else {
      if (tokens.takes('public')) file.publicDependency.push(file.dependency.length)
      else if (tokens.takes('weak')) file.weakDependency.push(file.dependency.length)
      this.#source.importPlaces.push(at)
      file.dependency.push(tokens.string(what))
    }
    tokens.expect(';')
  }

  /** Reads a message or an enum, if one comes next. */
  #takesType(messages: pb.DescriptorProto[], enums: pb.EnumDescriptorProto[]): boolean {
    const tokens = this.#tokens
    const isMarked =
      this.#isEdition2024 &&
      VISIBILITIES.has(tokens.next.text) &&
      ['message', 'enum'].includes(tokens.second.text)
    const mark = isMarked ? { visibility: VISIBILITIES.get(tokens.take().text)! } : {}
    if (tokens.takes('message')) messages.push(Object.assign(this.#message(), mark))
    else if (tokens.takes('enum')) enums.push(Object.assign(this.#enum(), mark))
    else return false
    return true
  }

  #syntax(): void {
    const tokens = this.#tokens
    const file = this.#source.proto
    const { text: keyword } = tokens.next
    if (!tokens.takes('syntax') && !tokens.takes('edition')) return
    tokens.expect('=')
    const { at } = tokens.next
    const value = tokens.string('a string')
    tokens.expect(';')
    const [edition] = [...EDITIONS].find(([, year]) => year === value) ?? []
    if (keyword === 'edition' && edition !== undefined) {
      file.syntax = 'editions'
      file.edition = edition
    } else if (keyword === 'syntax' && value === 'proto3') file.syntax = value
    else if (keyword !== 'syntax' || value !== 'proto2')
      this.#source.fail(
        at,
        `The ${keyword} "${value.slice(0, 40)}" is not supported. Use syntax "proto2", syntax "proto3", edition "2023" or edition "2024".`,
      )
  }

  /** Makes a part of the descriptor, and notes where it begins. */
  #part<Desc extends DescMessage>(schema: Desc, values?: MessageInitShape<Desc>): MessageShape<Desc> {
    const part = create(schema, values)
    this.#source.places.set(part, this.#tokens.next.at)
    return part
  }

  #block(statement: () => void): void {
    const tokens = this.#tokens
    tokens.expect('{')
    while (!tokens.takes('}')) {
      if (tokens.next.kind === 'end') tokens.expected('"}"')
      if (!tokens.takes(';')) statement()
    }
  }

  #message(): pb.DescriptorProto {
    const message = this.#part(pb.DescriptorProtoSchema)
    message.name = this.#tokens.word('the name of the message')
    this.#messageBody(message)
    return message
  }

  #messageBody(message: pb.DescriptorProto): void {
    const tokens = this.#tokens
    if (++this.#nesting > MAX_NESTING)
      this.#source.fail(message, `Messages are nested more than ${MAX_NESTING} levels deep.`)
    this.#block(() => {
      if (this.#takesType(message.nestedType, message.enumType)) return
      if (tokens.takes('extend')) this.#extend(message.extension, message.nestedType)
      else if (tokens.takes('option')) this.#optionStatement(message)
      else if (tokens.takes('oneof')) this.#oneof(message)
      else if (tokens.takes('extensions')) this.#extensionRanges(message)
      else if (tokens.takes('reserved'))
        this.#reserved(message, () =>
          message.reservedRange.push(this.#fieldRange(this.#part(pb.DescriptorProto_ReservedRangeSchema))),
        )
      else message.field.push(this.#field(message.nestedType, 'message'))
    })
    this.#nesting--

    // In a descriptor, an optional field of proto3 is the only field of a oneof.
    const names = new Set([...message.field, ...message.oneofDecl].map(({ name }) => name))
    for (const field of message.field.filter(({ proto3Optional }) => proto3Optional)) {
      let name = field.name.replace(/^_?/, '_')
      while (names.has(name)) name = `X${name}`
      names.add(name)
      field.oneofIndex = message.oneofDecl.push(create(pb.OneofDescriptorProtoSchema, { name })) - 1
    }
  }

  /** A map or a group adds its message to `types`. */
  #field(types: pb.DescriptorProto[], holder: 'message' | 'oneof' | 'extend'): pb.FieldDescriptorProto {
    const tokens = this.#tokens
    const syntax = syntaxOf(this.#source.proto)
    const label = LABELS.get(tokens.next.text)
    const field = this.#part(pb.FieldDescriptorProtoSchema, { label: label ?? Label.OPTIONAL })
    const fail = (sentences: string): never => this.#source.fail(field, sentences)
    if (label !== undefined) {
      const { text } = tokens.take()
      if (holder === 'oneof') fail(`A field of a oneof cannot be ${text}. Remove that word.`)
      if (syntax === 'editions' && label !== Label.REPEATED)
        fail(`Editions have no ${text} fields. Use the option features.field_presence.`)
      if (syntax === 'proto3' && label === Label.OPTIONAL) field.proto3Optional = true
    }

    let entry: pb.DescriptorProto | undefined
    if (tokens.next.text === 'map' && tokens.second.text === '<') {
      if (label !== undefined) fail('A map cannot be optional, required or repeated. Remove that word.')
      if (holder !== 'message') fail(`A map cannot be in "${holder}". Put the map into a message of its own.`)
      entry = this.#mapEntry()
      field.label = Label.REPEATED
    } else {
      if (label === undefined && syntax === 'proto2' && holder !== 'oneof')
        fail(
          'A field of proto2 begins with optional, required or repeated. For proto3, begin the schema with: syntax = "proto3";',
        )
      if (tokens.takes('group')) field.type = Type.GROUP
      else this.#type(field)
    }
    field.name = tokens.word('the name of the field')
    tokens.expect('=')
    field.number = Number(tokens.integer('a field number', 1, MAX_FIELD_NUMBER))
    this.#bracketOptions(() => this.#fieldOption(field))

    if (field.type === Type.GROUP) {
      if (!/^[A-Z]/.test(field.name)) fail(`The name of the group ${field.name} must begin with a capital.`)
      const group = this.#part(pb.DescriptorProtoSchema, { name: field.name })
      field.typeName = group.name
      field.name = group.name.toLowerCase()
      types.push(group)
      this.#messageBody(group)
      return field
    }
    if (entry !== undefined) {
      field.typeName = entry.name = entryNameOf(field.name)
      types.push(entry)
    }
    tokens.expect(';')
    return field
  }

  #mapEntry(): pb.DescriptorProto {
    const entry = this.#part(pb.DescriptorProtoSchema, { options: { mapEntry: true } })
    this.#tokens.take()
    for (const [name, number, sign] of [
      ['key', 1, '<'],
      ['value', 2, ','],
    ] as const) {
      this.#tokens.expect(sign)
      const field = this.#part(pb.FieldDescriptorProtoSchema, { name, number, label: Label.OPTIONAL })
      this.#type(field)
      entry.field.push(field)
    }
    this.#tokens.expect('>')
    return entry
  }

  #type(field: pb.FieldDescriptorProto): void {
    const name = this.#tokens.reference('a type')
    const scalar = SCALARS.get(name)
    if (scalar === undefined) field.typeName = name
    else field.type = scalar
  }

  /** `default` and `json_name` look like options, but they are parts of the field. */
  #fieldOption(field: pb.FieldDescriptorProto): void {
    const tokens = this.#tokens
    const { text, at } = tokens.next
    if (!tokens.takes('default') && !tokens.takes('json_name')) return this.#option(field)
    const part = text === 'default' ? 'defaultValue' : 'jsonName'
    if (isSet(field, part)) this.#source.fail(at, `The field ${field.name} has the option ${text} twice.`)
    tokens.expect('=')
    field[part] = text === 'default' ? this.#default(field) : tokens.string('a string')
  }

  #default(field: pb.FieldDescriptorProto): string {
    const tokens = this.#tokens
    if (!isSet(field, 'type') || field.type === Type.GROUP) return tokens.word('a value of the enum')
    if (field.type === Type.BOOL) return tokens.word('true or false')
    if (field.type === Type.STRING) return tokens.string('a string')
    if (field.type === Type.BYTES) return escape(tokens.bytes('a string'))
    const limits = limitsOf(field.type)
    if (limits !== undefined) return String(tokens.integer('an integer', ...limits))
    const sign = tokens.takes('-') ? '-' : ''
    const { kind, text } = tokens.next
    if (kind === 'float' || text === 'inf' || text === 'nan') return sign + tokens.take().text
    return sign + tokens.integer('a number', 0, 2n ** 64n - 1n)
  }

  #oneof(message: pb.DescriptorProto): void {
    const oneof = this.#part(pb.OneofDescriptorProtoSchema)
    oneof.name = this.#tokens.word('the name of the oneof')
    const oneofIndex = message.oneofDecl.push(oneof) - 1
    this.#block(() => {
      if (this.#tokens.takes('option')) this.#optionStatement(oneof)
      else message.field.push(Object.assign(this.#field(message.nestedType, 'oneof'), { oneofIndex }))
    })
  }

  #extend(extensions: pb.FieldDescriptorProto[], types: pb.DescriptorProto[]): void {
    const { at } = this.#tokens.next
    const extendee = this.#tokens.reference('the name of a message')
    const before = extensions.length
    this.#block(() => extensions.push(Object.assign(this.#field(types, 'extend'), { extendee })))
    if (extensions.length === before) this.#source.fail(at, `The block "extend ${extendee}" needs a field.`)
  }

  #extensionRanges(message: pb.DescriptorProto): void {
    const ranges: pb.DescriptorProto_ExtensionRange[] = []
    do ranges.push(this.#fieldRange(this.#part(pb.DescriptorProto_ExtensionRangeSchema)))
    while (this.#tokens.takes(','))
    this.#bracketOptions(() => this.#option(...ranges))
    this.#tokens.expect(';')
    for (const range of ranges) message.extensionRange.push(range)
  }

  /** A range of field numbers does not include its end. A range of an enum does. */
  #fieldRange<Range extends { start: number; end: number }>(range: Range): Range {
    this.#range(range, 1, MAX_FIELD_NUMBER).end++
    return range
  }

  #range<Range extends { start: number; end: number }>(range: Range, least: number, most: number): Range {
    const tokens = this.#tokens
    range.end = range.start = Number(tokens.integer('a number', least, most))
    if (tokens.takes('to'))
      range.end = tokens.takes('max') ? most : Number(tokens.integer('a number', range.start, most))
    return range
  }

  #reserved(holder: { reservedName: string[] }, range: () => void): void {
    const tokens = this.#tokens
    const isEditions = syntaxOf(this.#source.proto) === 'editions'
    const hasNames = tokens.next.kind === (isEditions ? 'word' : 'string')
    do {
      if (hasNames)
        holder.reservedName.push(isEditions ? tokens.word('a name') : tokens.string('a name in quotes'))
      else range()
    } while (tokens.takes(','))
    tokens.expect(';')
  }

  #enum(): pb.EnumDescriptorProto {
    const tokens = this.#tokens
    const type = this.#part(pb.EnumDescriptorProtoSchema)
    const limits = [-MAX_INT32 - 1, MAX_INT32] as const
    type.name = tokens.word('the name of the enum')
    this.#block(() => {
      if (tokens.takes('option')) return this.#optionStatement(type)
      if (tokens.takes('reserved'))
        return this.#reserved(type, () =>
          type.reservedRange.push(
            this.#range(this.#part(pb.EnumDescriptorProto_EnumReservedRangeSchema), ...limits),
          ),
        )
      const value = this.#part(pb.EnumValueDescriptorProtoSchema)
      value.name = tokens.word('the name of a value')
      tokens.expect('=')
      value.number = Number(tokens.integer('a number', ...limits))
      this.#bracketOptions(() => this.#option(value))
      tokens.expect(';')
      type.value.push(value)
    })
    return type
  }

  #service(): pb.ServiceDescriptorProto {
    const service = this.#part(pb.ServiceDescriptorProtoSchema)
    service.name = this.#tokens.word('the name of the service')
    this.#block(() => {
      if (this.#tokens.takes('option')) this.#optionStatement(service)
      else service.method.push(this.#method())
    })
    return service
  }

  #method(): pb.MethodDescriptorProto {
    const tokens = this.#tokens
    tokens.expect('rpc')
    const method = this.#part(pb.MethodDescriptorProtoSchema)
    method.name = tokens.word('the name of the method')
    tokens.expect('(')
    if (tokens.takes('stream')) method.clientStreaming = true
    method.inputType = tokens.reference('the name of a message')
    for (const text of [')', 'returns', '(']) tokens.expect(text)
    if (tokens.takes('stream')) method.serverStreaming = true
    method.outputType = tokens.reference('the name of a message')
    tokens.expect(')')
    if (!tokens.takes(';'))
      this.#block(() => {
        tokens.expect('option')
        this.#optionStatement(method)
      })
    return method
  }

  #bracketOptions(option: () => void): void {
    if (!this.#tokens.takes('[')) return
    do option()
    while (this.#tokens.takes(','))
    this.#tokens.expect(']')
  }

  #optionStatement(owner: Owner): void {
    this.#option(owner)
    this.#tokens.expect(';')
  }

  #option(...owners: Owner[]): void {
    const tokens = this.#tokens
    const { at } = tokens.next
    const path = []
    do {
      const isExtension = tokens.takes('(')
      const what = 'the name of an option'
      path.push({ name: isExtension ? tokens.reference(what) : tokens.word(what), isExtension })
      if (isExtension) tokens.expect(')')
    } while (tokens.takes('.'))
    tokens.expect('=')
    const value = tokens.next.text === '{' ? this.#braces() : this.#scalar()
    for (const owner of owners) {
      const option = { owner, path, value }
      this.#source.options.push(option)
      this.#source.places.set(option, at)
    }
  }

  #scalar(): string {
    const tokens = this.#tokens
    if (tokens.next.kind === 'string') return `"${escape(tokens.bytes('a string'))}"`
    const sign = tokens.takes('-') ? '-' : ''
    if (tokens.next.kind === 'integer') return sign + tokens.integer('a number', 0, 2n ** 64n - 1n)
    return sign + (tokens.next.kind === 'float' ? tokens.take().text : tokens.word('the value of the option'))
  }

  /** A message in Protobuf's text format, without the comments of a .proto file. */
  #braces(): string {
    let value = ''
    let depth = 0
    do {
      if (this.#tokens.next.kind === 'end') this.#tokens.expected('"}"')
      const { text } = this.#tokens.take()
      depth += Number(text === '{') - Number(text === '}')
      value +=
        text === '-' || /^[./]$/.test(text) || /^[./]$/.test(this.#tokens.next.text) ? text : `${text} `
    } while (depth > 0)
    return value
  }
}
