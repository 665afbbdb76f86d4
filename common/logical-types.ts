/**
 * What a number or bytes stand for, by a logical type of Avro or a schema name of Connect. The formats' own rules ignore both, so
 * versions of a subject may differ in them. Our readers then convert the value or refuse it.
 */

export interface Meaning {
  /** For messages. Two meanings with the same text are equal. */
  readonly text: string
  /** `unit` is the nanoseconds of one count. */
  readonly time?: { readonly kind: TimeKind; readonly unit: bigint }
  /** An application has invented the name, so another name may mean the same. */
  readonly isUnknown?: boolean
  readonly isDecimal?: boolean
  /** The scale of a decimal that its serde returns as Base64. */
  readonly base64Scale?: number
}

/** The fields of a record by their names. An array has the meaning of its items. `absent` is the value for an older record without the field. */
export type Members = readonly (readonly [
  name: string,
  meaning: Meaning | undefined,
  absent?: () => unknown,
])[]

/** A date is a timestamp in days. A timestamp without a time zone counts as UTC. */
type TimeKind = 'timestamp' | 'time of day' | 'duration'

const UNITS = { days: 86_400_000_000_000n, milliseconds: 1_000_000n, microseconds: 1000n, nanoseconds: 1n }
const CONNECT = 'org.apache.kafka.connect.data.'
export const CONNECT_DECIMAL = `${CONNECT}Decimal`
const DEBEZIUM = 'io.debezium.time.'

function times(kind: TimeKind, unit: keyof typeof UNITS, ...names: string[]): [string, Meaning][] {
  const text = kind === 'timestamp' ? unit : `a ${kind} in ${unit}`
  return names.map((name) => [name, { text, time: { kind, unit: UNITS[unit] } }])
}

const TIMES = new Map([
  ...times('timestamp', 'days', 'date', `${CONNECT}Date`, `${DEBEZIUM}Date`),
  ...times('timestamp', 'milliseconds', `${CONNECT}Timestamp`, `${DEBEZIUM}Timestamp`),
  ...times('timestamp', 'milliseconds', 'timestamp-millis', 'local-timestamp-millis'),
  ...times(
    'timestamp',
    'microseconds',
    'timestamp-micros',
    'local-timestamp-micros',
    `${DEBEZIUM}MicroTimestamp`,
  ),
  ...times(
    'timestamp',
    'nanoseconds',
    'timestamp-nanos',
    'local-timestamp-nanos',
    `${DEBEZIUM}NanoTimestamp`,
  ),
  ...times('time of day', 'milliseconds', 'time-millis', `${CONNECT}Time`, `${DEBEZIUM}Time`),
  ...times('time of day', 'microseconds', 'time-micros', `${DEBEZIUM}MicroTime`),
  ...times('time of day', 'nanoseconds', `${DEBEZIUM}NanoTime`),
  ...times('duration', 'microseconds', `${DEBEZIUM}MicroDuration`),
  ...times('duration', 'nanoseconds', `${DEBEZIUM}NanoDuration`),
])

/** `scale` counts only for a decimal. */
export function meaningOf(name: unknown, scale: unknown = '0'): Meaning | undefined {
  if (typeof name !== 'string') return undefined
  if (name === 'decimal' || name === CONNECT_DECIMAL)
    return { text: `the scale ${String(scale)}`, isDecimal: true }
  return TIMES.get(name) ?? { text: `the type ${name.slice(0, 100)}`, isUnknown: name !== 'string' }
}

export interface MeaningChange {
  /** Returns undefined if the reader's type cannot hold the value exactly. */
  readonly convert: (value: unknown) => number | bigint | undefined
  /** Follows the field's name in the error for such a value. */
  readonly refusal: string
}

/** Undefined if the value stays as it is. It also stays if only one side has a meaning: a schema may leave out annotations, or add them later. */
export function meaningChange(
  written: Meaning | undefined,
  read: Meaning | undefined,
): MeaningChange | undefined {
  if (written === undefined || read === undefined || written.text === read.text) return undefined
  const [from, to] = [written.time, read.time]
  return {
    refusal: `was written with ${written.text}, but the reader expects ${read.text}, and the value cannot be converted. Read it with the writer's schema`,
    convert(value) {
      if (from === undefined || from.kind !== to?.kind) return undefined
      if (typeof value !== 'bigint' && !Number.isInteger(value)) return undefined
      const nanos = BigInt(value as number) * from.unit
      const count = nanos / to.unit
      if (nanos % to.unit !== 0n || BigInt.asIntN(64, count) !== count) return undefined
      return Number.isSafeInteger(Number(count)) ? Number(count) : count
    },
  }
}

/** A change that a format's rules allow, although other libraries may then get wrong values. */
export interface Misreading {
  /** A sentence that speaks of "the reader" and "the writer". */
  readonly what: string
  /** Whether the two schemas alone prove a wrong value. */
  readonly isCertain: boolean
  /** Whether a converter of Connect has named the type. Its schemas follow the migrations of a database. */
  readonly isFromConnect?: boolean
}

/** Empty if the two meanings are equal. `path` is empty for the whole value. */
export function misreadingOf(
  path: string,
  written: Meaning | undefined,
  read: Meaning | undefined,
  isFromConnect: boolean,
): Misreading[] {
  if (written?.text === read?.text) return []
  const [from, to] = [written, read].map((meaning) => meaning?.text ?? 'no logical type')
  const result =
    written && read
      ? "Java's reader does not convert, so it gets wrong values."
      : 'No reader can convert that, so the values are right only if both mean the same.'
  const what = `The ${path === '' ? 'value' : `field ${path}`} has ${from} for the writer, and ${to} for the reader. ${result}`
  return [{ what, isCertain: [written, read].every((one) => one && !one.isUnknown), isFromConnect }]
}
