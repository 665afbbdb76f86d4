/** TimestampConverter changes a time between text, a Unix number and Kafka's logical types, in UTC. */
import { datePattern } from '../convert/date-pattern.ts'
import { withoutDigits } from '../convert/exact-number.ts'
import { DAY_MS, fits, integerOf, kindOf, TIME_SCHEMAS } from '../convert/values.ts'
import type { Schema, Value } from '../plugin/data.ts'
import { setting, type ValuesOf } from '../plugin/settings.ts'
import { forKeyAndValue } from './parts.ts'
import { problemIf, USES_DEFAULTS } from './shared-settings.ts'
import { type Conversion, convertingFields, convertingWhole } from './structs.ts'

const SCHEMAS = { ...TIME_SCHEMAS, string: { type: 'string' }, unix: { type: 'int64' } } as const
const NANOSECONDS = {
  seconds: 1_000_000_000n,
  milliseconds: 1_000_000n,
  microseconds: 1000n,
  nanoseconds: 1n,
}

const SETTINGS = {
  field: setting.text({ default: '', doc: 'The field with the time; empty, the whole data is the time.' }),
  'target.type': setting.choice(['string', 'unix', 'Date', 'Time', 'Timestamp'], {
    doc: 'What the time becomes.',
  }),
  format: setting.custom((text) => ({ ...datePattern(text), text }), {
    optional: true,
    doc: 'The date pattern that reads or writes a string.',
  }),
  'unix.precision': setting.choice(['seconds', 'milliseconds', 'microseconds', 'nanoseconds'], {
    default: 'milliseconds',
    doc: 'The unit of a number that is read or written.',
  }),
  ...USES_DEFAULTS,
}
type Options = ValuesOf<typeof SETTINGS>

export const timestampConverter = forKeyAndValue('TimestampConverter', {
  settings: SETTINGS,
  check: ({ 'target.type': target, format }) =>
    problemIf(
      target === 'string' && !format,
      'format',
      'TimestampConverter with target.type=string needs a format, such as yyyy-MM-dd.',
    ),
  create(options) {
    const conversion: Conversion = {
      schema: ({ optional }) => ({ ...SCHEMAS[options['target.type']], optional }),
      value: (value, schema) => targetOf(msOf(withoutDigits(value), schema, options), options),
    }
    if (options.field === '') return convertingWhole(conversion)
    return convertingFields(new Map([[options.field, conversion]]), options['replace.null.with.default'])
  },
})

function msOf(value: Value, schema: Schema | undefined, { format, 'unix.precision': unit }: Options): number {
  if (value instanceof Date) return value.getTime()
  if (schema !== undefined && schema.type !== 'int64' && schema.type !== 'string')
    throw new Error(
      `A time must be a string, an int64, a Date, a Time or a Timestamp, but the type is ${schema.type}.`,
    )
  if (typeof value === 'string') {
    if (format === undefined) throw new Error('The time is a string. Set the key format to its date pattern.')
    const ms = format.parse(value)
    if (ms === undefined) throw new Error(`The string is not a date in the format ${format.text}.`)
    return ms
  }
  if (!fits('int64', value)) throw new Error(`The data is ${kindOf(value)} that is not a valid time.`)
  const ms = new Date(Number((BigInt(value) * NANOSECONDS[unit]) / NANOSECONDS.milliseconds)).getTime()
  if (Number.isNaN(ms))
    throw new Error(`The number is too large for a time in ${unit}. Set unix.precision to its unit.`)
  return ms
}

function targetOf(ms: number, { 'target.type': target, format, 'unix.precision': unit }: Options): Value {
  if (target === 'string') return format!.format(ms)
  if (target === 'unix') return integerOf((BigInt(ms) * NANOSECONDS.milliseconds) / NANOSECONDS[unit])
  const midnight = Math.floor(ms / DAY_MS) * DAY_MS
  return new Date({ Date: midnight, Time: ms - midnight, Timestamp: ms }[target])
}
