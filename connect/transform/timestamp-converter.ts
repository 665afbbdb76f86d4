/** TimestampConverter changes a time between text, a Unix number and Kafka's logical types, in UTC. */
import { meaningOf } from '../../common/logical-types.ts'
import { datePattern } from '../convert/date-pattern.ts'
import { withoutDigits } from '../convert/exact-number.ts'
import { Inexact } from '../convert/inexact.ts'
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
const MS = NANOSECONDS.milliseconds

type Time = readonly [ms: number, nanos: number]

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
    optional: true,
    doc: 'The unit of a number that is read or written; unset, the unit that its schema names, or milliseconds.',
  }),
  'allow.rounding': setting.boolean({
    default: false,
    doc: 'Cuts what is finer than a millisecond if the target cannot hold it (only in brokerkit).',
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
      value: (value, schema) => converted(withoutDigits(value), schema, options),
    }
    if (options.field === '') return convertingWhole(conversion)
    return convertingFields(new Map([[options.field, conversion]]), options['replace.null.with.default'])
  },
})

/** The nanoseconds of one count. Debezium's schemas name their unit. */
function unitOf(schema: Schema | undefined, { 'unix.precision': unit }: Options): bigint {
  if (unit !== undefined) return NANOSECONDS[unit]
  return (schema?.type === 'int64' && meaningOf(schema.name)?.time?.unit) || MS
}

function timeOf(value: Value, schema: Schema | undefined, options: Options): Time {
  const { format, 'unix.precision': unit } = options
  if (value instanceof Date) return [value.getTime(), 0]
  if (schema !== undefined && schema.type !== 'int64' && schema.type !== 'string')
    throw new Error(
      `A time must be a string, an int64, a Date, a Time or a Timestamp, but the type is ${schema.type}.`,
    )
  if (typeof value === 'string') {
    if (format === undefined) throw new Error('The time is a string. Set the key format to its date pattern.')
    const time = format.parse(value)
    if (time === undefined) throw new Error(`The string is not a date in the format ${format.text}.`)
    return time
  }
  if (!fits('int64', value)) throw new Error(`The data is ${kindOf(value)} that is not a valid time.`)
  const all = BigInt(value) * unitOf(schema, options)
  const nanos = ((all % MS) + MS) % MS
  const ms = new Date(Number((all - nanos) / MS)).getTime()
  if (Number.isNaN(ms))
    throw new Error(
      `The number is too large for a time in ${unit ?? 'milliseconds'}. Set unix.precision to its unit.`,
    )
  return [ms, Number(nanos)]
}

function converted(value: Value, schema: Schema | undefined, options: Options): Value {
  const { 'target.type': target, format, 'unix.precision': unit } = options
  const [ms, nanos] = timeOf(value, schema, options)
  if (target === 'string') return format!.format(ms, nanos)
  const isText = typeof value === 'string'
  const mustKeep = nanos > 0 && !options['allow.rounding'] && !(isText && format!.fractionDigits <= 3)
  if (mustKeep && target === 'Timestamp')
    throw new Inexact(
      'The time is finer than the milliseconds of a Timestamp. To cut it, set allow.rounding=true in this transform. The target.type string or unix can keep all digits.',
    )
  if (mustKeep && target === 'unix' && isText && unit === undefined)
    throw new Inexact(
      `The time is finer than milliseconds. To keep all digits, set unix.precision=${nanos % 1000 === 0 ? 'microseconds' : 'nanoseconds'} in this transform, which changes the unit of its results. To cut them, set allow.rounding=true.`,
    )
  if (target === 'unix') return integerOf((BigInt(ms) * MS + BigInt(nanos)) / unitOf(schema, options))
  const midnight = Math.floor(ms / DAY_MS) * DAY_MS
  return new Date({ Date: midnight, Time: ms - midnight, Timestamp: ms }[target])
}
