/** Reads a schema and all that it imports. Imports come from the references and the built-in files, never from a disk. */
import { create, createFileRegistry, fromBinary, type DescFile, type FileRegistry } from '@bufbuild/protobuf'
import {
  FileDescriptorProtoSchema,
  FileDescriptorSetSchema,
  type FileDescriptorProto,
} from '@bufbuild/protobuf/wkt'

import { MAX_SCHEMA_BYTES, SchemaError, type References } from '../format.ts'
import { BUILT_IN_TEXTS, CONFLUENT_META, WELL_KNOWN_FILES } from './built-in.ts'
import { Names } from './names.ts'
import { applyOption, isCustom } from './options.ts'
import { parseText } from './parse.ts'
import { checkRules } from './rules.ts'
import { Source, isConfluentOption, syntaxOf } from './source.ts'

/** Text has no name for its own file. Confluent's registry gives it this one. */
const OWN_NAME = 'default'
const MAX_IMPORT_DEPTH = 100

export interface LinkedFile {
  readonly proto: FileDescriptorProto
  readonly file: DescFile
  readonly names: Names
  /** The types of the file and of all that it imports. */
  readonly registry: FileRegistry
  /** The entries of maps that the text has as messages with the option map_entry. Confluent's Java client writes them so. */
  readonly writtenEntries: ReadonlySet<object>
}

/** Text with a definition has a brace or a semicolon. Base64 has neither. */
export const isBase64 = (text: string): boolean => /^[\w+/\r\n-]+={0,2}$/.test(text.trim())

export function readFile(text: string, references: References): LinkedFile {
  const names = new Names()
  const done = new Map<string, FileDescriptorProto>()
  const exists = (name: string) =>
    [references, WELL_KNOWN_FILES, BUILT_IN_TEXTS].some((files) => files.has(name))

  function add(source: Source, importers: string[]): void {
    const { proto } = source
    const chain = [...importers, proto.name]
    // A client may send no reference for a file that has only options.
    const imports = [...proto.dependency, ...proto.optionDependency.filter(exists)]
    for (const [index, name] of imports.entries()) {
      const fail = (sentences: string): never => source.fail(source.importPlaces[index], sentences)
      if (imports.indexOf(name) < index) fail(`The schema imports ${name} twice.`)
      if (chain.includes(name))
        fail(`The imports form a cycle: ${[...chain.slice(chain.indexOf(name)), name].join(', ')}.`)
      if (chain.length > MAX_IMPORT_DEPTH) fail(`The imports are more than ${MAX_IMPORT_DEPTH} files deep.`)
      if (done.has(name)) continue
      const wellKnown = WELL_KNOWN_FILES.get(name)
      const imported = references.get(name) ?? BUILT_IN_TEXTS.get(name)
      if (wellKnown !== undefined) add(new Source(wellKnown, '', true), chain)
      else if (imported !== undefined) add(sourceOf(name, imported, true), chain)
      else
        fail(
          `The schema imports ${name}, but no reference has that name. Register that file, and add a reference to it.`,
        )
    }
    names.define(source)
    if (WELL_KNOWN_FILES.get(proto.name) !== proto) {
      names.link(source)
      for (const option of source.options) if (!isCustom(option)) applyOption(option, source, names)
      checkRules(source, names)
    }
    done.set(proto.name, proto)
  }

  const source = sourceOf(OWN_NAME, text, false)
  add(source, [])
  const registry = createFileRegistry(create(FileDescriptorSetSchema, { file: [...done.values()] }))
  // Custom options need the finished types. The options of imported files change nothing here.
  for (const option of source.options) if (isCustom(option)) applyOption(option, source, names, registry)
  const writtenEntries = new Set(
    source.options.flatMap(({ owner, path }) => (path[0]!.name === 'map_entry' ? [owner] : [])),
  )
  return { proto: source.proto, file: registry.getFile(OWN_NAME)!, names, registry, writtenEntries }
}

function sourceOf(name: string, text: string, isImported: boolean): Source {
  const what = isImported ? `The reference ${name}` : 'The schema'
  const bytes = Buffer.byteLength(text)
  if (bytes > MAX_SCHEMA_BYTES)
    throw new SchemaError(`${what} has ${bytes} bytes. The limit is ${MAX_SCHEMA_BYTES}.`)
  if (text.trim() === '') throw new SchemaError(`${what} is empty.`)
  if (isBase64(text)) return descriptorSource(name, text, isImported, what)

  const source = parseText(name, text.replace(/^\ufeff/, ''), isImported)
  const { dependency, optionDependency, package: packageName } = source.proto
  const usesMeta = source.options.some(({ path }) => isConfluentOption(path[0]!.name))
  if (
    usesMeta &&
    packageName !== 'confluent' &&
    ![...dependency, ...optionDependency].some((file) => file.endsWith(CONFLUENT_META))
  )
    dependency.push(CONFLUENT_META)
  return source
}

function descriptorSource(name: string, text: string, isImported: boolean, what: string): Source {
  let proto: FileDescriptorProto | undefined
  try {
    proto = fromBinary(FileDescriptorProtoSchema, Buffer.from(text, 'base64'))
  } catch {
    // The next statement reports it.
  }
  if (
    proto === undefined ||
    proto.$unknown !== undefined ||
    (proto.name === '' && proto.messageType.length + proto.enumType.length === 0)
  )
    throw new SchemaError(`${what} is neither .proto text nor a FileDescriptorProto in base64.`)
  proto.name = name
  const source = new Source(proto, '', isImported)
  if (syntaxOf(proto) === undefined)
    source.fail(
      undefined,
      'The syntax of the descriptor is not supported. Use proto2, proto3, edition 2023 or edition 2024.',
    )
  if (proto.publicDependency.some((index) => proto.dependency[index] === undefined))
    source.fail(undefined, 'The descriptor has a public import that is not among its imports.')
  return source
}
