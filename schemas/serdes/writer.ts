/** Chooses the schema with which a key or value is written, and gets its id. Serdes, tools and the page share these rules. */
import { decodeText, withoutSlashComments } from '../../common/runtime/text-file.ts'
import { type Codec, type Schema, SchemaError, type SchemaType, withVersions } from '../formats/format.ts'
import { hasCode, NO_SUCH_SCHEMA, NO_SUCH_SUBJECT, RegistryError } from './errors.ts'
import type { Reference, SchemaRegistry, SchemaText } from './registry-client.ts'
import { type TextWithReferences, parseWithReferences } from './wire.ts'

export type Part = 'key' | 'value'

export interface SubjectFacts {
  readonly topic: string
  readonly part: Part
  /** The full name of the record or message, or the title of a JSON Schema. */
  readonly recordName: string | undefined
}

/** `topic` gives orders-value, `record` gives shop.Order, and `topic-record` gives orders-shop.Order. */
export type SubjectStrategy = 'topic' | 'record' | 'topic-record' | ((facts: SubjectFacts) => string)

/** A referenced schema with its text. It is registered before the schema that uses it. */
export interface OwnReference {
  readonly name: string
  readonly schema: string | object
  /** Default: the name. */
  readonly subject?: string | undefined
  readonly references?: readonly (Reference | OwnReference)[] | undefined
}

/** Give one of `schema`, `useLatest` and `id`. */
export interface WriterOptions {
  /** Its text. A schema of Avro or JSON may also be an object. */
  readonly schema?: string | object | undefined
  readonly references?: readonly (Reference | OwnReference)[] | undefined
  /** With false, the subject must have the schema already. Default: true. */
  readonly autoRegister?: boolean | undefined
  /** Lets the registry ignore differences of spelling. */
  readonly normalize?: boolean | undefined
  /** Writes with the version that is the subject's latest at the first use. */
  readonly useLatest?: boolean | undefined
  /** Writes with the schema of this id. */
  readonly id?: number | undefined
  /** Protobuf: the full name of the message. Default: the first message of the file. */
  readonly message?: string | undefined
  /** One subject for all topics. */
  readonly subject?: string | undefined
  /** Default: `topic`. */
  readonly strategy?: SubjectStrategy | undefined
  /** Gets what may change data although no rule forbids it. Default: the warnings of Streams, or `process.emitWarning`. */
  readonly onWarning?: ((message: string) => void) | undefined
}

export interface Writer {
  readonly id: number
  readonly source: SchemaText
  readonly schema: Schema
  readonly codec: Codec
}

export interface Destination {
  /** Undefined if the topic is not known yet. */
  readonly topic: string | undefined
  readonly part: Part
}

const MAX_REFERENCE_DEPTH = 32
const MAX_WARNINGS = 20

/** Without `type`, the options must have `useLatest` or `id`. Rejects with a SchemaError, or as the registry does. */
export async function writerOf(
  registry: SchemaRegistry,
  type: SchemaType | undefined,
  options: WriterOptions,
  destination: Destination,
  signal?: AbortSignal,
): Promise<Writer> {
  const { id, useLatest, message, onWarning: warn } = options
  const own = options.schema === undefined ? undefined : await ownSchemaOf(registry, type!, options, signal)
  const subject = (): string => subjectOf(options, destination, own?.codec({ message }).recordName)
  if (id === undefined && !useLatest) {
    const source = await registered(registry, type!, options.schema!, options.references, options, signal)
    const found = await placed(registry, subject(), source, options, signal)
    return { id: found.id, source, schema: own!, codec: own!.codec({ message, warn }) }
  }
  const found =
    id === undefined
      ? await registry.version(subject(), 'latest', { signal })
      : { ...(await registry.schema(id, { signal })), id }
  if (type !== undefined && found.type !== type)
    throw new SchemaError(`The schema ${found.id} has the type ${found.type}, and not ${type}.`)
  const schema = await parseWithReferences(registry, found, signal, warn)
  return { id: found.id, source: found, schema, codec: schema.codec({ message, warn }) }
}

/** Parses the options' own schema. It registers nothing. */
export function ownSchemaOf(
  registry: SchemaRegistry,
  type: SchemaType,
  { schema, references = [], onWarning }: Pick<WriterOptions, 'schema' | 'references' | 'onWarning'>,
  signal?: AbortSignal,
): Promise<Schema> {
  const withText = (
    given: string | object,
    list: WriterOptions['references'] = [],
    depth = 0,
  ): TextWithReferences => {
    if (depth > MAX_REFERENCE_DEPTH) throw new SchemaError('The references of the schema form a cycle.')
    return {
      text: textOf(given),
      references: list.map((one) =>
        'schema' in one ? { name: one.name, ...withText(one.schema, one.references, depth + 1) } : one,
      ),
    }
  }
  return parseWithReferences(registry, { type, ...withText(schema!, references) }, signal, onWarning)
}

function textOf(schema: string | object): string {
  if (ArrayBuffer.isView(schema)) return decodeText(schema as Uint8Array, 'the schema', withoutSlashComments)
  return typeof schema === 'string' ? schema.replace(/^\uFEFF/, '') : JSON.stringify(schema)
}

/** The schema as the registry wants it: each reference names a version. */
async function registered(
  registry: SchemaRegistry,
  type: SchemaType,
  schema: string | object,
  given: WriterOptions['references'] = [],
  options: WriterOptions,
  signal: AbortSignal | undefined,
): Promise<SchemaText> {
  const references: Reference[] = []
  for (const one of given) {
    if (!('schema' in one)) {
      references.push(one)
      continue
    }
    const { name, subject = name } = one
    const source = await registered(registry, type, one.schema, one.references, options, signal)
    const { version } = await placed(registry, subject, source, options, signal)
    const call = { normalize: options.normalize, signal }
    references.push({
      name,
      subject,
      version: version ?? (await registry.lookUp(subject, source, call)).version,
    })
  }
  return { type, text: textOf(schema), references }
}

/** The look-up comes first, because it needs no right to write. */
export async function placed(
  registry: SchemaRegistry,
  subject: string,
  source: SchemaText,
  {
    autoRegister = true,
    normalize,
    onWarning,
  }: Pick<WriterOptions, 'autoRegister' | 'normalize' | 'onWarning'>,
  signal: AbortSignal | undefined,
): Promise<{ readonly id: number; readonly version?: number }> {
  try {
    return await registry.lookUp(subject, source, { normalize, signal })
  } catch (error) {
    if (!hasCode(error, NO_SUCH_SUBJECT, NO_SUCH_SCHEMA)) throw error
    if (autoRegister) {
      const isJudged = onWarning && hasCode(error, NO_SUCH_SCHEMA)
      const warnings = isJudged ? await misreadingsOf(registry, subject, source, signal) : []
      const id = await registry.register(subject, source, { normalize, signal })
      for (const warning of warnings) onWarning!(warning)
      return { id }
    }
    throw new RegistryError(
      `The subject ${subject} does not have this schema, and registering is turned off. Register the schema, or write with the subject's latest version.`,
      error.status,
      error.code,
    )
  }
}

/** A registry may accept another logical type or field number. The consumers that take the new schema then misread the older records. */
async function misreadingsOf(
  registry: SchemaRegistry,
  subject: string,
  source: SchemaText,
  signal: AbortSignal | undefined,
): Promise<string[]> {
  try {
    const latest = await registry.version(subject, 'latest', { signal })
    const fresh = await parseWithReferences(registry, source, signal)
    const found = fresh.misreadings(await parseWithReferences(registry, latest, signal))
    return found
      .slice(0, MAX_WARNINGS)
      .map(
        (one) =>
          `The subject ${subject} has a new version. ${withVersions(one, latest.version)} Undo that change, unless each consumer reads a record with its writer's schema.`,
      )
  } catch (error) {
    // The registration says what is wrong, if anything is.
    if (error instanceof RegistryError || error instanceof SchemaError) return []
    throw error
  }
}

export function subjectOf(
  { subject, strategy = 'topic' }: WriterOptions,
  { topic, part }: Destination,
  recordName: string | undefined,
): string {
  if (subject !== undefined) return subject
  if ((strategy === 'record' || strategy === 'topic-record') && recordName === undefined)
    throw new SchemaError(
      `A subject that is named after its record needs a schema with a name: a record of Avro, a message of Protobuf, or a JSON Schema with a title.`,
    )
  if (strategy === 'record') return recordName!
  if (topic === undefined)
    throw new SchemaError(
      "The subject is named after the topic, but a function chooses the topic. Give the serde a subject, or strategy: 'record'.",
    )
  if (typeof strategy === 'function') return strategy({ topic, part, recordName })
  return `${topic}-${strategy === 'topic' ? part : recordName}`
}
