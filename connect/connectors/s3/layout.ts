/** Says what is written for a record, and under which name. */
import { datePattern, zoneOffsets } from '../../convert/date-pattern.ts'
import { withoutDigits } from '../../convert/exact-number.ts'
import { jsonWriter } from '../../convert/json-text.ts'
import { DAY_MS, kindOf } from '../../convert/values.ts'
import type { Origin, SinkRecord } from '../../plugin/data.ts'
import { nestedField, nestedSchema } from '../nested-field.ts'
import type { S3Context, S3Settings } from './s3-sink.ts'

/** S3 takes names of 1024 bytes. Stores that keep objects as files take 255 for each folder. */
const MAX_NAME_BYTES = 1024
const MAX_FOLDER_BYTES = 255
const ISO_TIME = /^(\d{4}-\d\d-\d\d)(?:Z|[T ]([\d:.]+)(Z|[+-][\d:]+)?)?$/

/** The nanoseconds in one unit of Debezium's numbers. */
const UNITS = new Map([
  ['io.debezium.time.Date', 86_400_000_000_000n],
  ['io.debezium.time.Timestamp', 1_000_000n],
  ['io.debezium.time.MicroTimestamp', 1000n],
  ['io.debezium.time.NanoTimestamp', 1n],
])
const YEAR_10000_MS = Date.UTC(10_000, 0)

export interface Entry {
  readonly origin: Origin
  readonly folder: string
  /** Only time-based partitioners set it. */
  readonly timeMs: number | undefined
  /** With the separator. */
  readonly bytes: Buffer
}

type Partitioner = (record: SinkRecord) => { readonly path: string; readonly timeMs?: number }

/** The function throws for a record that cannot be written. */
export function entryMaker(context: S3Context, now: () => number): (record: SinkRecord) => Entry {
  const { settings } = context
  const [partitioner, format] = [partitionerOf(settings, now), formatOf(context)]
  const delimiter = settings['directory.delim']
  const top = settings['topics.dir'] && settings['topics.dir'] + delimiter
  let checked = ''
  return (record) => {
    if (record.value === null)
      throw new Error('The record is a tombstone. To skip tombstones, set behavior.on.null.values=ignore.')
    const { path, timeMs } = partitioner(record)
    const entry = {
      origin: record.origin,
      folder: top + record.topic + delimiter + path,
      timeMs,
      bytes: format(record),
    }
    if (entry.folder !== checked) checkName(objectName(settings, entry, 0))
    checked = entry.folder
    return entry
  }
}

/** The name has the topic of the origin, because a transform may route two topics into one folder. */
export function objectName(settings: S3Settings, { folder, origin }: Entry, variant: number): string {
  const offset = String(origin.offset).padStart(settings['filename.offset.zero.pad.width'], '0')
  return [
    folder + settings['directory.delim'],
    [origin.topic, origin.partition, offset].join(settings['file.delim']),
    variant === 0 ? '' : `-${variant}`,
    settings['format.class'] === 'JsonFormat' ? '.json' : settings['format.bytearray.extension'],
    settings['s3.compression.type'] === 'gzip' ? '.gz' : '',
  ].join('')
}

function checkName(name: string): void {
  const folders = name.split('/').slice(0, -1)
  if (
    Buffer.byteLength(name) > MAX_NAME_BYTES ||
    folders.some((one) => Buffer.byteLength(one) > MAX_FOLDER_BYTES)
  )
    throw new Error(
      `The name of the record's object is too long. It may have ${MAX_NAME_BYTES} bytes, and ${MAX_FOLDER_BYTES} for each folder.`,
    )
  if (folders.includes('..')) throw new Error(`The name ${name} must not have two dots as a folder.`)
}

function formatOf({ settings, properties }: S3Context): (record: SinkRecord) => Buffer {
  if (settings['format.class'] === 'JsonFormat') {
    const json = jsonWriter({
      decimals: settings['json.decimal.format'] ?? { choice: 'json.decimal.format' },
      usesDefaults: false,
    })
    return ({ value, valueSchema }) => Buffer.from(`${json(value, valueSchema)}\n`)
  }
  // Settings are trimmed, and a separator is often white space.
  const separator = Buffer.from(properties['format.bytearray.separator'] ?? '\n')
  return ({ value }) => {
    const bytes = typeof value === 'string' ? Buffer.from(value) : value
    if (bytes instanceof Uint8Array) return Buffer.concat([bytes, separator])
    throw new Error(
      `ByteArrayFormat needs bytes, but the value is ${kindOf(value)}. Set value.converter=org.apache.kafka.connect.converters.ByteArrayConverter.`,
    )
  }
}

function partitionerOf(settings: S3Settings, now: () => number): Partitioner {
  const delimiter = settings['directory.delim']
  const day = ["'year'=YYYY", "'month'=MM", "'day'=dd"].join(delimiter)
  const { 'partitioner.class': name, 'partition.field.name': fields } = settings
  if (name === 'DefaultPartitioner') return ({ origin }) => ({ path: `partition=${origin.partition}` })
  if (name === 'FieldPartitioner')
    return (record) => ({ path: fields.map((field) => fieldFolder(record, field)).join(delimiter) })
  if (name === 'DailyPartitioner') return byTime(settings, day, DAY_MS, now)
  if (name === 'HourlyPartitioner') return byTime(settings, `${day}${delimiter}'hour'=HH`, DAY_MS / 24, now)
  return byTime(settings, settings['path.format'].replace(/\/$/, ''), settings['partition.duration.ms'], now)
}

/** A slash is escaped as in Hive, so a value is always one folder. */
function fieldFolder(record: SinkRecord, name: string): string {
  const value = withoutDigits(nestedField(record.value, name))
  if (value !== null && typeof value === 'object')
    throw new Error(
      `The field ${name} is ${kindOf(value)}, but partition.field.name needs a string, a number or a boolean.`,
    )
  return `${name}=${String(value)
    .toWellFormed()
    .replace(/[/\\\p{Cc}]/gu, encodeURIComponent)}`
}

function byTime(settings: S3Settings, format: string, durationMs: number, now: () => number): Partitioner {
  const pattern = datePattern(format, { timeZone: settings.timezone, dialect: 'joda' })
  const offsetAt = zoneOffsets(settings.timezone)
  const timeOf = {
    Wallclock: now,
    Record: recordTime,
    RecordField: (record: SinkRecord) => fieldTime(record, settings['timestamp.field']),
  }[settings['timestamp.extractor']]
  let last = { localMs: NaN, path: '' }
  return (record) => {
    const timeMs = timeOf(record)
    const localMs = Math.floor((timeMs + offsetAt(timeMs)) / durationMs) * durationMs
    if (localMs !== last.localMs) last = { localMs, path: pattern.format(fromLocal(localMs, offsetAt)) }
    return { path: last.path, timeMs }
  }
}

/** A local time that the start of summer time skips becomes the time after the gap. */
function fromLocal(localMs: number, offsetAt: (ms: number) => number): number {
  const guesses = [-DAY_MS, DAY_MS].map((awayMs) => localMs - offsetAt(localMs + awayMs))
  return guesses.find((ms) => ms + offsetAt(ms) === localMs) ?? guesses[0]!
}

function recordTime({ timestamp = -1 }: SinkRecord): number {
  if (timestamp >= 0) return timestamp
  throw new Error('The record has no timestamp. Set timestamp.extractor to RecordField or Wallclock.')
}

function fieldTime(record: SinkRecord, name: string): number {
  const value = withoutDigits(nestedField(record.value, name))
  if (value instanceof Date) return Number(value)
  if (typeof value === 'number' || typeof value === 'bigint') {
    const unit = UNITS.get(nestedSchema(record.valueSchema, name)?.name ?? '')
    const counted = Number(unit ? (BigInt(value) * unit) / 1_000_000n : value)
    if (Math.abs(counted) < YEAR_10000_MS) return counted
    throw new Error(
      `The field ${name} is beyond the year 9999. If it does not count milliseconds, keep the converter's schemas on, or capture with time.precision.mode=connect.`,
    )
  }
  const [, day, time = '00:00', zone = 'Z'] = (typeof value === 'string' && ISO_TIME.exec(value)) || []
  const ms = Date.parse(`${day}T${time}${zone}`)
  if (!Number.isNaN(ms)) return ms
  throw new Error(
    `The field ${name} is not a valid time. timestamp.field needs milliseconds since 1970, or a string such as 2026-01-31T12:00:00Z.`,
  )
}
