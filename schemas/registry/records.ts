/** The records of `_schemas`. They are JSON, with the keys and fields that Confluent's server writes. */
import { hash } from 'node:crypto'

import { MAX_SCHEMA_ID } from '../../common/schemas-topic.ts'
import type { SchemaType } from '../formats/format.ts'
import { SCHEMA_TYPES } from '../formats/load.ts'

export const LEVELS = [
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE',
] as const
export type Level = (typeof LEVELS)[number]

export const MODES = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT'] as const
export type Mode = (typeof MODES)[number]

export interface Reference {
  readonly name: string
  readonly subject: string
  readonly version: number
}

/** What an id stands for. */
export interface Definition {
  /** Missing for Avro. */
  readonly schemaType?: SchemaType | undefined
  readonly references?: readonly Reference[] | undefined
  readonly metadata?: { readonly properties?: Readonly<Record<string, unknown>> } | undefined
  /** The registry stores rules for the clients, and runs none. */
  readonly ruleSet?: object | undefined
  readonly schema: string
}

/** The value of a SCHEMA record. It may have further fields, which stay when it is written again. */
export interface Version extends Definition {
  readonly subject: string
  readonly version: number
  readonly id: number
  readonly deleted?: boolean | undefined
}

export interface Config {
  readonly compatibilityLevel?: Level | undefined
  readonly compatibilityPolicy?: 'STRICT' | 'LENIENT' | undefined
  /** Only versions with the same value of this property of their metadata must be compatible. */
  readonly compatibilityGroup?: string | undefined
  readonly normalize?: boolean | undefined
  /** The subject that this one stands for. */
  readonly alias?: string | undefined
}

/** An id that must not be given again. With a digest, it belonged to a schema that was deleted for good. */
export interface UsedId {
  readonly id: number
  readonly digest?: string
  /** Equal for all spellings of that schema. Release 0.4 did not write it. */
  readonly identity?: string | undefined
  /** The records before this offset are not needed. A rewrite ends with this record. */
  readonly start?: number
}

/** The subject null stands for all subjects. The value null is a tombstone. */
export type Entry =
  | { keytype: 'SCHEMA'; subject: string; version: number; value: Version | null }
  | { keytype: 'CONFIG'; subject: string | null; value: Config | null }
  | { keytype: 'MODE'; subject: string | null; value: { readonly mode: Mode } | null }
  | { keytype: 'DELETE_SUBJECT'; subject: string; value: { readonly version: number } | null }
  | { keytype: 'CLEAR_SUBJECT'; subject: string | null; value: object | null }
  | { keytype: 'NOOP'; subject: string; value: UsedId | null }

export interface RawRecord {
  readonly key: Buffer | null
  readonly value: Buffer | null
}

const OWN_NOOP = 'brokerkit.id.'

export function schemaEntry(value: Version): Entry {
  return { keytype: 'SCHEMA', subject: value.subject, version: value.version, value }
}

/** Other registries pass over a NOOP record. */
export function usedIdEntry(value: UsedId): Entry {
  const name = value.digest === undefined ? (value.start === undefined ? 'highest' : 'start') : value.id
  return { keytype: 'NOOP', subject: OWN_NOOP + name, value }
}

/** Compaction compares the bytes of keys, so the order of the fields matters. */
export function keyOf(entry: Entry): string {
  const { keytype, subject } = entry
  return JSON.stringify(
    keytype === 'SCHEMA'
      ? { keytype, subject, version: entry.version, magic: 1 }
      : { keytype, subject, magic: 0 },
  )
}

export function recordOf(entry: Entry): RawRecord {
  const { subject, value } = entry
  const named = subject === null || entry.keytype === 'NOOP' ? value : { subject, ...value }
  return { key: Buffer.from(keyOf(entry)), value: value && Buffer.from(JSON.stringify(named)) }
}

/** Returns undefined for a record that does not concern this registry. Throws if the record cannot be read. */
export function entryOf(record: RawRecord): Entry | undefined {
  const { keytype, subject = null, version } = objectIn(record.key, 'key')
  demand(typeof keytype === 'string', 'its key has no keytype')
  const isKnown =
    keytype === 'NOOP' ? String(subject).startsWith(OWN_NOOP) : Object.hasOwn(IS_VALID, keytype as string)
  if (!isKnown) return undefined
  const mayBeGlobal = keytype !== 'SCHEMA' && keytype !== 'DELETE_SUBJECT'
  demand(typeof subject === 'string' || (subject === null && mayBeGlobal), 'its key has no subject')
  // Each of Confluent's contexts has ids of its own.
  if (isInContext(subject as string | null)) return undefined
  demand(keytype !== 'SCHEMA' || isNumber(version, 1), 'its key has no version')
  const value = record.value && objectIn(record.value, 'value')
  if (value !== null) {
    for (const field in value) if (value[field] === null) delete value[field]
    demand(
      IS_VALID[keytype as Entry['keytype']](value),
      `its value is not that of a ${String(keytype)} record`,
    )
    if (keytype === 'SCHEMA') Object.assign(value, { subject, version })
    else delete value['subject']
  }
  return { keytype, subject, version, value } as Entry
}

/** Another registry may have given this id to a schema that we cannot read, such as one of a further format. 0 if there is none. */
export function idInUnreadable({ key, value }: RawRecord): number {
  const id = key?.includes('"SCHEMA"') ? Number(/"id"\s*:\s*(\d+)/.exec(String(value))?.[1]) : 0
  return isNumber(id, 0) ? id : 0
}

type Fields = Record<string, unknown>

const IS_VALID: Readonly<Record<Entry['keytype'], (value: Fields) => boolean>> = {
  SCHEMA: ({ id, schema, schemaType = 'AVRO', references = [] }) =>
    isNumber(id, 0) &&
    typeof schema === 'string' &&
    SCHEMA_TYPES.includes(schemaType as SchemaType) &&
    Array.isArray(references) &&
    references.every(isReference),
  CONFIG: ({ compatibilityLevel = 'NONE' }) => LEVELS.includes(compatibilityLevel as Level),
  MODE: ({ mode }) => MODES.includes(mode as Mode),
  DELETE_SUBJECT: ({ version }) => isNumber(version, 0),
  CLEAR_SUBJECT: () => true,
  NOOP: ({ id, start = 0 }) => isNumber(id, 0) && Number.isSafeInteger(start),
}

export function isInContext(subject: string | null): boolean {
  return subject?.startsWith(':.') === true
}

/** Ids and versions are positive 32-bit integers. */
export function isNumber(value: unknown, least: number): value is number {
  return Number.isInteger(value) && (value as number) >= least && (value as number) <= MAX_SCHEMA_ID
}

export function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

export function isReference(value: unknown): value is Reference {
  return (
    isObject(value) &&
    typeof value['name'] === 'string' &&
    typeof value['subject'] === 'string' &&
    isNumber(value['version'], -1)
  )
}

function objectIn(bytes: Buffer | null, part: string): Fields {
  let parsed: unknown
  try {
    parsed = JSON.parse(String(bytes))
  } catch {
    // The parser's message would quote the record.
  }
  demand(isObject(parsed), `its ${part} is not a JSON object`)
  return parsed as Fields
}

function demand(isRight: boolean, problem: string): void {
  if (!isRight) throw new Error(problem)
}

export function typeOf({ schemaType = 'AVRO' }: Definition): SchemaType {
  return schemaType
}

/** The fields of a definition in Confluent's order. A field with its default value is left out. */
export function definitionOf({ schemaType, references, metadata, ruleSet, schema }: Definition): Definition {
  return {
    schemaType: schemaType === 'AVRO' ? undefined : schemaType,
    references: references?.length
      ? references.map(({ name, subject, version }) => ({ name, subject, version }))
      : undefined,
    metadata,
    ruleSet,
    schema,
  }
}

/** Equal for definitions that have the same text and the same other fields. */
export function digestOf(definition: Definition): string {
  const sorted = (_: string, value: unknown): unknown =>
    isObject(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value
  return hash('sha256', JSON.stringify(definitionOf(definition), sorted), 'base64url')
}
