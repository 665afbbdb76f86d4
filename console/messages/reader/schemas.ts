/** The jobs that ask the schema registry. They run in the reader process, because a schema is as foreign as a record. */
import { DataError, type Schema, SchemaError } from '../../../schemas/formats/format.ts'
import {
  hasCode,
  NO_SUCH_SUBJECT,
  NO_SUCH_VERSION,
  RegistryAwayError,
  RegistryError,
} from '../../../schemas/serdes/errors.ts'
import type { SchemaRegistry, SubjectVersion } from '../../../schemas/serdes/registry-client.ts'
import { fetchSchema, HEADER_BYTES, parseWithReferences, withSchemaId } from '../../../schemas/serdes/wire.ts'
import type { WithSchema } from '../../api/messages.ts'
import type {
  Comparison,
  DiffLine,
  SchemaVersion,
  SubjectChoice,
  SubjectDetail,
  TopicSchemas,
} from '../../api/schemas.ts'
import { Refusal } from '../../http/handler.ts'
import type { Session } from './fetch.ts'

const DIFF_MS = 2000
const MAX_PROBLEMS = 20

/** Makes a job with one item. */
function asking<In, Out>(work: (registry: SchemaRegistry, input: In, signal: AbortSignal) => Promise<Out>) {
  return async function* ({ registry, signal }: Session, input: In): AsyncGenerator<Out> {
    if (registry === undefined)
      throw new Refusal(
        'missing',
        'This console has no schema registry. Set schema.registry.url in its settings.',
      )
    try {
      yield await work(registry, input, signal)
    } catch (error) {
      if (error instanceof RegistryAwayError) throw new Refusal('kafka', error.message)
      if (error instanceof DataError || error instanceof SchemaError)
        throw new Refusal('invalid', error.message)
      if (!(error instanceof RegistryError)) throw error
      throw new Refusal(
        error.status === 404 ? 'missing' : error.status === 403 ? 'forbidden' : 'kafka',
        error.message,
      )
    }
  }
}

export const subjects = asking((registry, _: object, signal) => registry.subjects({ signal }))

export const topicSchemas = asking(
  async (registry, { topic }: { topic: string }, signal): Promise<TopicSchemas> => {
    const latest = (part: string): Promise<SchemaVersion | null> =>
      registry.version(`${topic}-${part}`, 'latest', { signal }).then(
        ({ version, id, type }) => ({ version, id, type }),
        (error: unknown) => (hasCode(error, NO_SUCH_SUBJECT, NO_SUCH_VERSION) ? null : Promise.reject(error)),
      )
    const [key, value] = await Promise.all([latest('key'), latest('value')])
    return { key, value }
  },
)

/** Gives the bytes in base64. */
export const encode = asking(
  async (registry, { schemaId, json, message, part }: WithSchema & { part: string }, signal) => {
    const codec = (await fetchSchema(registry, schemaId, signal)).codec({ message })
    try {
      return withSchemaId(schemaId, codec.fromJson(json, HEADER_BYTES, 'plain')).toString('base64')
    } catch (error) {
      if (error instanceof DataError)
        throw new DataError(`The ${part} does not fit the schema ${schemaId}. ${error.message}`)
      throw error
    }
  },
)

interface Parsed extends SubjectVersion {
  readonly schema: Schema | undefined
}

export const subject = asking(async (registry, choice: SubjectChoice, signal): Promise<SubjectDetail> => {
  const { name } = choice
  // A schema that we cannot parse is shown as the registry has it.
  const read = async (version: number | 'latest'): Promise<Parsed> => {
    const found = await registry.version(name, version, { signal })
    const schema = await parseWithReferences(registry, found, signal).catch((error: unknown) => {
      if (error instanceof SchemaError || error instanceof RegistryError) return undefined
      throw error
    })
    return { ...found, schema, text: schema?.pretty() ?? found.text }
  }
  const [versions, chosen, config] = await Promise.all([
    registry.versions(name, { signal }),
    read(choice.version ?? 'latest'),
    registry
      .request('GET', `/config/${encodeURIComponent(name)}?defaultToGlobal=true`, undefined, { signal })
      .catch(() => null),
  ])
  const { version, id, type, references, text } = chosen
  const against = choice.against ?? versions.findLast((one) => one < version)
  const { compatibilityLevel } = Object(config) as Record<string, unknown>
  return {
    versions,
    version,
    id,
    type,
    references,
    text,
    compatibility: typeof compatibilityLevel === 'string' ? compatibilityLevel : null,
    comparison:
      against === undefined || against === version ? null : await compared(chosen, await read(against)),
  }
})

async function compared(chosen: Parsed, other: Parsed): Promise<Comparison> {
  const { diffArrays } = await import('diff')
  const linesOf = ({ text }: Parsed): string[] => text.trimEnd().split(/\r?\n/)
  // A new last field gives the line before it a comma.
  const comparator = (a: string, b: string): boolean => a.replace(/,$/, '') === b.replace(/,$/, '')
  const changes = diffArrays(linesOf(other), linesOf(chosen), { comparator, timeout: DIFF_MS })
  const problemsOf = (reader: Schema, writer: Schema): string[] =>
    reader.type === writer.type
      ? reader
          .problemsReading(writer)
          .map(({ path, what }) => (path && !what.includes(path) ? `${path}: ${what}` : what))
          .concat(reader.misreadings(writer).map(({ what }) => what))
          .slice(0, MAX_PROBLEMS)
      : ['The two versions have different formats.']
  return {
    version: other.version,
    lines:
      changes?.flatMap(({ added, removed, value }) =>
        value.map((line): DiffLine => [added ? '+' : removed ? '-' : ' ', line]),
      ) ?? null,
    problems:
      chosen.schema && other.schema
        ? {
            reading: problemsOf(chosen.schema, other.schema),
            beingRead: problemsOf(other.schema, chosen.schema),
          }
        : null,
  }
}
