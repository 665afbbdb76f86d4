/** Debezium's logical types: the column that each one needs, and its values as SQL reads them. */
import { decimalText } from '../../../../schemas/formats/decimal.ts'
import type { Fields, Schema, Value } from '../../../plugin/data.ts'
import type { FieldKind, SpecialKind } from '../database/dialect.ts'
import { clockText, dayOf, isoText, timestampText } from './time-texts.ts'

export interface DebeziumType {
  readonly kind: FieldKind | SpecialKind
  readonly text: (value: Value, schema: Schema) => string
}

const [NANO, MICRO, MILLI, DAY] = [1n, 1000n, 1_000_000n, 86_400_000_000_000n]
const UNLIMITED_BITS = 2 ** 31 - 1

function counted(kind: DebeziumType['kind'], unit: bigint, write: (micros: bigint) => string): DebeziumType {
  return { kind, text: (count) => write((BigInt(count as number) * unit) / MICRO) }
}

function written(kind: DebeziumType['kind'], write: (text: string) => string): DebeziumType {
  return { kind, text: (text) => write(text as string) }
}

const TYPES = new Map(
  Object.entries<DebeziumType>({
    'time.Date': counted('date', DAY, (micros) => dayOf(timestampText(micros))),
    'time.Time': counted('time', MILLI, clockText),
    'time.MicroTime': counted('time', MICRO, clockText),
    'time.NanoTime': counted('time', NANO, clockText),
    'time.Timestamp': counted('timestamp', MILLI, timestampText),
    'time.MicroTimestamp': counted('timestamp', MICRO, timestampText),
    'time.NanoTimestamp': counted('timestamp', NANO, timestampText),
    'time.MicroDuration': counted('interval', MICRO, clockText),
    'time.NanoDuration': counted('interval', NANO, clockText),
    'time.IsoDate': written('date', isoText),
    'time.IsoTime': written('time', isoText),
    'time.IsoTimestamp': written('timestamp', isoText),
    'time.ZonedTime': written('zonedTime', isoText),
    'time.ZonedTimestamp': written('instant', isoText),
    'time.Interval': written('interval', String),
    'data.VariableScaleDecimal': { kind: 'decimal', text: variableText },
    'data.Bits': { kind: 'bitString', text: bitsText },
    'data.geometry.Point': { kind: 'point', text: pointText },
  }).map(([name, type]) => [`io.debezium.${name}`, type]),
)

/** The other types, such as Uuid and Json, are SQL's text already. */
export function debeziumTypeOf(schema: Schema | undefined): DebeziumType | undefined {
  return TYPES.get(schema?.name ?? '')
}

/** Debezium writes the start of 1970 for a default such as now(). */
export function hasComputedDefault(schema: Schema): boolean {
  const [type, usual = null] = [debeziumTypeOf(schema), schema.default]
  return type !== undefined && usual !== null && /^1970-01-01[ 0:.]*$/.test(type.text(usual, schema))
}

/** No database has more digits. */
const MAX_SCALE = 200_000

function variableText(decimal: Value): string {
  const { scale, value } = decimal as { scale: number; value: Uint8Array }
  if (Math.abs(scale) > MAX_SCALE) throw new Error(`The scale ${scale} is beyond ${MAX_SCALE}`)
  return decimalText(value, scale)
}

/** The lowest byte comes first. */
function bitsText(bytes: Value, { parameters }: Schema): string {
  const length = Number(parameters?.['length'])
  const hex = Buffer.from(bytes as Uint8Array)
    .reverse()
    .toString('hex')
  return BigInt(`0x0${hex}`)
    .toString(2)
    .padStart(length < UNLIMITED_BITS ? length : 0, '0')
}

function pointText(point: Value): string {
  const { x, y } = point as Fields
  return `(${Number(x)},${Number(y)})`
}
