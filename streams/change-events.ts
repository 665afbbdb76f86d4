/** Decodes the keys and values of Debezium's change events. A column gets the same JavaScript value from each converter. */
import { Buffer } from 'node:buffer'

import { type ColumnPast, OLDER_VALUES } from '../common/change-headers.ts'
import { CONNECT_DECIMAL, type Meaning, meaningOf, type Members } from '../common/logical-types.ts'
import type { KeyNumbers, NumberForm } from './key-numbers.ts'
import { refillAdvice } from './reset-advice.ts'
import { exactNumber, type Serde, shown, text } from './serdes.ts'
import type { LastRecord } from './topology/plan.ts'

export type Fields = Record<string, unknown>

/** The parts of JsonConverter's schema that change how a value is read. */
interface Schema {
  readonly type?: string
  readonly name?: string
  readonly field?: string
  readonly optional?: boolean
  readonly default?: unknown
  readonly fields?: readonly Schema[]
  readonly items?: Schema
  readonly parameters?: { readonly scale?: string }
}

interface Message {
  readonly schema?: Schema | undefined
  readonly payload: unknown
}

/** A JSON number as it was written. */
class Digits {
  readonly source: string

  constructor(source: string) {
    this.source = source
  }
}

const UNAVAILABLE = '__debezium_unavailable_value'
const UNAVAILABLE_BYTES = Buffer.from(UNAVAILABLE)
/** The placeholder in a column of text, bytes, UUIDs or hstore. */
const UNAVAILABLE_TEXTS = new Set([
  UNAVAILABLE,
  UNAVAILABLE_BYTES.toString('base64'),
  UNAVAILABLE_BYTES.toString('hex'),
  'b68a35a7-17ad-35b3-af2a-ae46edb4545a',
  JSON.stringify({ [UNAVAILABLE]: UNAVAILABLE }),
])
const WITHOUT_SCHEMA =
  'The record has no schema, so captured() cannot tell a decimal from text, or days from milliseconds. Pass { schemaless: true }, and convert such columns yourself. Or set schemas.enable=true for both converters, and take a snapshot with emptied=true, which deletes all records of a compacted topic.'

/** Without a serde, it reads what JsonConverter writes. */
export function keyDecoder(
  serde: Serde<unknown> | undefined,
  isSchemaless: boolean,
  numbers: KeyNumbers,
): (bytes: Buffer) => unknown {
  const read = readerOf(serde, isSchemaless)
  return (bytes) => {
    const { schema, payload } = read(bytes)
    const hasColumns = isFields(payload) && !ArrayBuffer.isView(payload)
    const members = hasColumns ? serde?.schemas?.membersOf?.(bytes) : undefined
    const key = hasColumns ? columnsOf(payload, schema, members) : plain(payload, schema)
    const columns = isFields(key) ? Object.entries(key) : []
    const decoded = columns.length === 1 ? columns[0]![1] : key
    if (hasColumns)
      numbers.learn(
        decoded,
        columns.map(([name, value]) => {
          const meaning =
            members?.find(([one]) => one === name)?.[1] ?? meaningOf(fieldOf(schema, name)?.name)
          return [name, numberFormOf(value, payload[name], meaning)]
        }),
      )
    return decoded
  }
}

/** Debezium's VariableScaleDecimal has its scale in each value. By default, a key has no trailing zeros. */
function numberFormOf(value: unknown, written: unknown, meaning: Meaning | undefined): NumberForm {
  if (typeof value === 'number' || typeof value === 'bigint') return 'number'
  if (typeof value !== 'string') return undefined
  const isVariable = isFields(written) && 'scale' in written
  if (!isVariable && !meaning?.isDecimal) return undefined
  const fraction = value.split('.')[1] ?? ''
  return isVariable && !fraction.endsWith('0') ? 'shortest' : fraction.length
}

/** The decoded rows that a snapshot has read, as opposed to those of changes. */
export const snapshotRows = new WeakMap<
  Fields,
  { readonly writtenMs: number; readonly isIncremental: boolean; readonly lsn: number }
>()

/** The function returns null for a deleted row. */
export function rowDecoder(
  serde: Serde<unknown> | undefined,
  isSchemaless: boolean,
): (bytes: Buffer) => Fields | null {
  const read = readerOf(serde, isSchemaless)
  return (bytes) => {
    const { schema, payload } = read(bytes)
    const { op, after, source, ts_ms: written } = Object(payload) as Fields
    const origin = Object(source) as Record<string, string | undefined>
    if (payload === null || op === 'd') return null
    if (op === 't')
      throw new Error(
        `The table was truncated, and its rows got no deletes. To keep them, start once with onError: 'skip'. Otherwise the state must be computed again. ${refillAdvice(origin['table'] && `${origin['schema']}.${origin['table']}`)} Then reset the application.`,
      )
    if (typeof op !== 'string' || !isFields(after))
      throw new TypeError(
        `captured() needs a change event with the fields op and after, but got ${shown(plain(payload))}. Remove transforms such as ExtractNewRecordState from the connector.`,
      )
    const row = columnsOf(after, fieldOf(schema, 'after'), serde?.schemas?.membersOf?.(bytes, 'after'))
    if (op === 'r')
      snapshotRows.set(row, {
        writtenMs: Number(plain(written)),
        isIncremental: origin['snapshot'] === 'incremental',
        lsn: Math.trunc(Number(plain(origin['lsn']))) || 0,
      })
    return row
  }
}

/** The columns of a topic's newest event, and what they were in older events. */
export interface NewestColumns {
  readonly columns: readonly {
    readonly name: string
    readonly formerNames: readonly string[]
    /** A column that was dropped had its name. */
    readonly isReused: boolean
    /** What the rows got when the column was added, if that is known. */
    readonly older: unknown
    /** A value of its type: the default of its schema, or null if it is nullable. A computed default appears there as zero. */
    readonly standIn: unknown
  }[]
  readonly dropped: readonly string[]
}

/** What an event's header says of its columns. */
export function pastsOf(headers: LastRecord['headers']): Map<string, ColumnPast | null> {
  const header = headers.find(({ key }) => key === OLDER_VALUES)
  return new Map(
    Object.entries(JSON.parse(String(header?.value ?? '{}')) as Record<string, ColumnPast | null>),
  )
}

export function newestColumnsOf(
  { value: bytes, headers }: LastRecord,
  serde: Serde<unknown> | undefined,
): NewestColumns {
  const pasts = pastsOf(headers)
  function columnOf(name: string, standIn: unknown, read: (value: unknown, scale?: number) => unknown) {
    const past = pasts.get(name)
    const older = past?.json === undefined ? undefined : read(parse(past.json), past.scale)
    return {
      name,
      formerNames: past?.names ?? [],
      isReused: past?.isReused === true,
      older: !past && standIn === null ? null : older,
      standIn,
    }
  }
  const members = (serde?.schemas?.membersOf?.(bytes, 'after') ?? []).map(([name, meaning, absent]) =>
    columnOf(
      name,
      absent && absent() === undefined ? undefined : valueOf(plain(absent?.()), meaning),
      (value, scale) =>
        valueOf(plain(value), scale === undefined ? meaning : { text: '', base64Scale: scale }),
    ),
  )
  const fields = (fieldOf(readerOf(serde, true)(bytes).schema, 'after')?.fields ?? []).map((column) =>
    columnOf(
      column.field!,
      plain(parse(JSON.stringify(column.default ?? null)), column) ?? (column.optional ? null : undefined),
      (value) => plain(value, column),
    ),
  )
  return { columns: [...members, ...fields], dropped: [...pasts.keys()].filter((name) => !pasts.get(name)) }
}

/** A placeholder says that a large value has not changed. This puts the former value in its place, or throws. */
export function fillPlaceholders(
  row: Fields | null,
  table = 'SCHEMA.TABLE',
  former?: () => Fields | null,
): Fields | null {
  for (const column in row) {
    if (!isUnavailable(row[column])) continue
    const value = former?.()?.[column] ?? UNAVAILABLE
    if (isUnavailable(value))
      throw new Error(
        `Column ${column} has ${UNAVAILABLE} instead of its value, and no table has stored an earlier value. If the connector has drift.handling.mode=warn or ignore, remove that key. Start once with onError: 'skip', which leaves out such updates. To get the current rows, call POST /connectors/NAME/snapshot?table=${table} on a Connect worker.`,
      )
    row[column] = value
  }
  return row
}

function readerOf(serde: Serde<unknown> | undefined, isSchemaless: boolean): (bytes: Buffer) => Message {
  if (serde !== undefined) return (bytes) => ({ payload: serde.decode(bytes) })
  // The schema is most of a record, and seldom changes.
  let last: { readonly prefix: string; readonly schema: Schema } | undefined
  return (bytes) => {
    if (bytes[0] === 0)
      throw new TypeError(
        'The bytes begin with the id of a schema. Give captured() the serdes of the converter, such as { key: avro(registry), value: avro(registry) }.',
      )
    const written = text.decode(bytes)
    if (last !== undefined && written.startsWith(last.prefix))
      return {
        schema: last.schema,
        payload: parse(written.slice(last.prefix.length, written.lastIndexOf('}'))),
      }
    const parsed = parse(written)
    if (!isSchemaless && parsed !== null && !(hasSchema(parsed) && parsed.schema))
      throw new TypeError(WITHOUT_SCHEMA)
    if (!hasSchema(parsed)) return { payload: parsed }
    const { schema } = JSON.parse(written, (name, value, { source }) =>
      name === 'default' && typeof value === 'number' ? JSON.rawJSON(source!) : value,
    ) as { schema: Schema }
    last = { prefix: `{"schema":${JSON.stringify(schema)},"payload":`, schema }
    return { schema, payload: parsed.payload }
  }
}

function hasSchema(parsed: unknown): parsed is Message {
  return isFields(parsed) && 'payload' in parsed && (parsed['schema'] === null || isFields(parsed['schema']))
}

function parse(written: string): unknown {
  return JSON.parse(written, (_name, value, { source }) =>
    typeof value === 'number' ? new Digits(source!) : value,
  )
}

function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Digits)
}

function fieldOf(schema: Schema | undefined, name: string): Schema | undefined {
  return schema?.fields?.find(({ field }) => field === name)
}

/** `members` come from a registry's schema. They also have the columns that Protobuf leaves out because they are null. */
function columnsOf(row: Fields, schema: Schema | undefined, members: Members = []): Fields {
  // The order of the columns shows which of two with one name a row has.
  const columns = new Map<string, unknown>(members.map(([name]) => [name, null]))
  for (const [name, value] of Object.entries(row)) columns.set(name, plain(value, fieldOf(schema, name)))
  for (const [name, meaning] of members) columns.set(name, valueOf(columns.get(name) ?? null, meaning))
  return Object.fromEntries(columns)
}

function valueOf(value: unknown, meaning: Meaning | undefined): unknown {
  if (Array.isArray(value)) return value.map((item) => valueOf(item, meaning))
  if (meaning?.base64Scale === undefined || typeof value !== 'string') return inMicroseconds(value, meaning)
  return decimalOf(unscaledOf(value), meaning.base64Scale)
}

/** Events count days, milliseconds or microseconds by the column's type. With one unit, a migration of that type changes no result. */
function inMicroseconds(value: unknown, meaning: Meaning | undefined): unknown {
  const nanos = meaning?.time?.unit
  // Nanoseconds come only from other connectors, and keep their digits.
  if (nanos === undefined || nanos < 1000n) return value
  if (typeof value !== 'bigint' && !Number.isInteger(value)) return value
  const micros = (BigInt(value as number) * nanos) / 1000n
  return Number.isSafeInteger(Number(micros)) ? Number(micros) : micros
}

/** Returns a value that JSON can keep, apart from bigints. */
function plain(value: unknown, schema?: Schema): unknown {
  if (value instanceof Digits) return inMicroseconds(numberOf(value.source, schema), meaningOf(schema?.name))
  if (typeof value === 'string' && schema?.name === CONNECT_DECIMAL)
    return decimalOf(unscaledOf(value), Number(schema.parameters?.scale))
  if (typeof value === 'number' && !Number.isFinite(value)) return String(value)
  if (ArrayBuffer.isView(value)) return Buffer.from(value as Uint8Array).toString('base64')
  if (Array.isArray(value)) return value.map((item) => plain(item, schema?.items))
  if (!isFields(value)) return value ?? null
  if (typeof value['toJSON'] === 'function') return plain(parse(JSON.stringify(value)))
  const fields = columnsOf(value, schema)
  // Among the types of columns, only Debezium's VariableScaleDecimal and Protobuf's Decimal have these fields.
  const { scale, value: unscaled } = fields
  return typeof scale === 'number' && typeof unscaled === 'string'
    ? decimalOf(unscaledOf(unscaled), scale)
    : fields
}

function numberOf(source: string, schema: Schema | undefined): unknown {
  if (schema?.type === 'float' || schema?.type === 'double') return Number(source)
  const exact = schema?.name === CONNECT_DECIMAL ? undefined : exactNumber(Number(source), source, true)
  if (exact !== undefined) return exact
  const [, whole, fraction = '', exponent = 0] = /^(-?\d+)(?:\.(\d+))?(?:e(.+))?$/i.exec(source)!
  return decimalOf(BigInt(whole + fraction), fraction.length - Number(exponent))
}

function unscaledOf(base64: string): bigint {
  const bytes = Buffer.from(base64, 'base64')
  if (base64 === '' || bytes.toString('base64') !== base64)
    throw new TypeError(`A decimal must be Base64 or a number, but is ${shown(base64)}.`)
  return BigInt.asIntN(8 * bytes.length, BigInt(`0x${bytes.toString('hex')}`))
}

/** More digits than Postgres has. */
const MAX_SCALE = 200_000

/** -1250n with the scale 2 is '-12.50'. */
function decimalOf(unscaled: bigint, scale: number): string {
  if (!Number.isInteger(scale) || Math.abs(scale) > MAX_SCALE)
    throw new RangeError(`A decimal cannot have the scale ${scale}.`)
  if (scale <= 0) return String(unscaled * 10n ** BigInt(-scale))
  if (unscaled < 0n) return `-${decimalOf(-unscaled, scale)}`
  const digits = String(unscaled).padStart(scale + 1, '0')
  return `${digits.slice(0, -scale)}.${digits.slice(-scale)}`
}

function isUnavailable(value: unknown): boolean {
  if (typeof value === 'string') return UNAVAILABLE_TEXTS.has(value)
  if (!Array.isArray(value)) return isFields(value) && value[UNAVAILABLE] === UNAVAILABLE
  if (value.length === 1) return isUnavailable(value[0])
  return (
    value.length === UNAVAILABLE_BYTES.length && value.every((item, at) => item === UNAVAILABLE_BYTES[at])
  )
}
