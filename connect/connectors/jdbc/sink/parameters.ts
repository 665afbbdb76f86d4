/** Turns a value into what its column takes. The column decides, so a value needs no schema. The database judges the result. */
import { isDate, isUint8Array } from 'node:util/types'

import { jsonWriter } from '../../../convert/json-text.ts'
import { LOGICAL, type Value } from '../../../plugin/data.ts'
import type { Kind, Parameter, TableColumn } from '../database/dialect.ts'
import { UTC } from '../database/time-zone.ts'
import type { Entry } from './entries.ts'
import type { SinkSettings } from './settings.ts'

const json = jsonWriter({ decimals: 'NUMERIC', usesDefaults: false })
const TIME_KINDS = new Set<Kind>(['date', 'time', 'timestamp', 'instant'])

export function parameterOf(
  entry: Entry,
  column: Pick<TableColumn, 'kind' | 'isArray'>,
  settings: SinkSettings,
): Parameter {
  const { name, value, schema } = entry
  const { kind } = column
  if (value === null) return null
  if (column.isArray && Array.isArray(value)) {
    const items = schema?.type === 'array' ? schema.items : undefined
    return value.map((item: Value) => parameterOf({ name, value: item, schema: items }, column, settings))
  }
  if (isDate(value) || TIME_KINDS.has(kind)) {
    const micros = instantOf(entry, kind, settings)
    if (micros !== undefined) return timeText(micros, entry, kind, settings)
  }
  if (isUint8Array(value)) return Buffer.from(value.buffer, value.byteOffset, value.length)
  if (typeof value === 'object') return json(value, schema)
  if (kind === 'bits') return bitsOf(BigInt(value), schema?.type === 'int8')
  if (kind === 'bytes') return schema ? Buffer.from(String(value)) : fromBase64(String(value))
  if (typeof value === 'boolean' && kind !== 'string' && kind !== 'json') return value ? '1' : '0'
  return String(value)
}

function instantOf({ name, value, schema }: Entry, kind: Kind, settings: SinkSettings): bigint | undefined {
  if (isDate(value)) return BigInt(value.getTime()) * 1000n
  const isListed = settings['timestamp.fields.list'].includes(name)
  // A column without a zone would drop or refuse the offset of a text.
  if (typeof value === 'string' && !(isListed && /^-?\d+$/.test(value)))
    return kind === 'timestamp' && /:\d\d(\.\d+)?[Z+-]/.test(value) ? UTC.instantOf(value) : undefined
  if (typeof value === 'object' || typeof value === 'boolean') return undefined
  // Debezium's schemas have the unit in their names.
  const unit = isListed ? settings['timestamp.precision.mode'] : (schema?.name ?? '')
  if (/nano/i.test(unit)) return BigInt(value) / 1000n
  if (/micro/i.test(unit)) return BigInt(value)
  return BigInt(value) * (kind === 'date' ? 86_400_000_000n : 1000n)
}

function timeText(micros: bigint, { value, schema }: Entry, kind: Kind, settings: SinkSettings): string {
  if (kind === 'instant') return `${UTC.textOf(micros)}+00`
  const isDay = schema?.name === LOGICAL.date || (kind === 'date' && !isDate(value))
  const zone = isDay && settings['date.timezone'] === 'UTC' ? UTC : settings['db.timezone']
  const [day, time] = zone.textOf(micros).split(' ') as [string, string]
  if (kind === 'year') return day.slice(0, -6)
  if (isDay || kind === 'date') return day
  return kind === 'time' || schema?.name === LOGICAL.time ? time : `${day} ${time}`
}

function bitsOf(number: bigint, isByte: boolean): Buffer {
  const bytes = Buffer.alloc(8)
  bytes.writeBigUInt64BE(isByte ? BigInt.asUintN(8, number) : number)
  return bytes
}

function fromBase64(text: string): Buffer {
  const bytes = Buffer.from(text, 'base64')
  if (bytes.toString('base64') === text) return bytes
  throw new Error('Bytes without a schema must be Base64')
}
