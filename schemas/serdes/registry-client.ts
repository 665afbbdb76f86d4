/** A client of any registry with Confluent's API. Each call rejects with a RegistryAwayError or a RegistryError. */
import { SCHEMA_TYPES } from '../formats/load.ts'
import type { SchemaType } from '../formats/format.ts'
import { RegistryError } from './errors.ts'
import { RegistryCalls, type RegistryOptions } from './registry-calls.ts'

export interface Reference {
  /** The name by which the schema uses the other one: a type of Avro, an import of Protobuf, or a `$ref`. */
  readonly name: string
  readonly subject: string
  readonly version: number
}

/** A schema as a registry keeps it. */
export interface SchemaText {
  readonly type: SchemaType
  readonly text: string
  readonly references: readonly Reference[]
}

export interface SubjectVersion extends SchemaText {
  readonly subject: string
  readonly version: number
  readonly id: number
}

interface Call {
  readonly signal?: AbortSignal | undefined
}

interface Listing extends Call {
  /** Also finds what is soft-deleted. */
  readonly deleted?: boolean | undefined
}

interface Registering extends Call {
  readonly normalize?: boolean | undefined
}

export class SchemaRegistry {
  readonly #calls: Pick<RegistryCalls, 'send'>

  /** Connects at the first call. Throws a RangeError for an option that cannot work. */
  constructor(options: RegistryOptions) {
    this.#calls = new RegistryCalls(options)
  }

  /** Any call of the API, such as `request('GET', '/config')`. Resolves with the parsed answer. */
  request(method: string, path: string, body?: object, { signal }: Call = {}): Promise<unknown> {
    return this.#calls.send(method, path, body, signal)
  }

  async subjects(options: Listing = {}): Promise<string[]> {
    return listOf('string', await this.request('GET', `/subjects${queryOf(options)}`, undefined, options))
  }

  async versions(subject: string, options: Listing = {}): Promise<number[]> {
    const path = `${pathOf(subject)}/versions${queryOf(options)}`
    return listOf('number', await this.request('GET', path, undefined, options))
  }

  async version(subject: string, version: number | 'latest', options: Listing = {}): Promise<SubjectVersion> {
    const path = `${pathOf(subject)}/versions/${encodeURIComponent(version)}${queryOf(options)}`
    return versionOf(await this.request('GET', path, undefined, options))
  }

  async schema(id: number, options: Call = {}): Promise<SchemaText> {
    return textOf(await this.request('GET', `/schemas/ids/${id}`, undefined, options))
  }

  /** Resolves with the id. A schema that the subject has already gets no new version. */
  async register(subject: string, schema: SchemaText, options: Registering = {}): Promise<number> {
    const path = `${pathOf(subject)}/versions${queryOf(options)}`
    return idOf(await this.request('POST', path, bodyOf(schema), options))
  }

  /** Finds a schema among the versions of a subject. */
  async lookUp(subject: string, schema: SchemaText, options: Registering = {}): Promise<SubjectVersion> {
    const path = `${pathOf(subject)}${queryOf(options)}`
    return versionOf(await this.request('POST', path, bodyOf(schema), options))
  }
}

function pathOf(subject: string): string {
  // A URL would take these names for steps between folders.
  if (['', '.', '..'].includes(subject) || !subject.isWellFormed())
    throw new RegistryError(`A subject cannot have the name ${JSON.stringify(subject)}.`)
  return `/subjects/${encodeURIComponent(subject)}`
}

function queryOf({ deleted, normalize }: Listing & Registering): string {
  return deleted ? '?deleted=true' : normalize ? '?normalize=true' : ''
}

/** Registries from before Protobuf refuse the fields that Avro does not need. */
function bodyOf({ type, text, references }: SchemaText): object {
  return {
    schema: text,
    ...(type !== 'AVRO' && { schemaType: type }),
    ...(references.length > 0 && { references }),
  }
}

function unexpected(what: string): RegistryError {
  return new RegistryError(`The schema registry has answered without ${what}. Check its URL.`, 200)
}

function listOf<Item>(kind: 'string' | 'number', answer: unknown): Item[] {
  if (!Array.isArray(answer) || answer.some((item) => typeof item !== kind)) throw unexpected('a list')
  return answer as Item[]
}

function idOf(answer: unknown): number {
  const { id } = Object(answer) as { id: number }
  if ((id | 0) !== id || id < 0) throw unexpected('an id')
  return id
}

function textOf(answer: unknown): SchemaText {
  const { schema, schemaType, references } = Object(answer) as Record<string, unknown>
  if (typeof schema !== 'string') throw unexpected('a schema')
  const type = SCHEMA_TYPES.find((known) => known === (schemaType ?? 'AVRO'))
  if (type === undefined) throw unexpected(`one of the types ${SCHEMA_TYPES.join(', ')}`)
  const list = references ?? []
  if (!Array.isArray(list) || !list.every(isReference)) throw unexpected('valid references')
  return { type, text: schema, references: list }
}

export function isReference(given: unknown): given is Reference {
  const { name, subject, version } = Object(given) as Record<string, unknown>
  return typeof name === 'string' && typeof subject === 'string' && Number.isInteger(version)
}

function versionOf(answer: unknown): SubjectVersion {
  const { subject, version } = Object(answer) as Record<string, unknown>
  if (typeof subject !== 'string' || typeof version !== 'number') throw unexpected('a version')
  return { ...textOf(answer), subject, version, id: idOf(answer) }
}
