/** Debezium's EventRouter turns each new row of an outbox table into the message that the row describes. */
import { REPEATED } from '../../../common/change-headers.ts'
import { parseJson } from '../../convert/json-text.ts'
import { valueText } from '../../convert/value-text.ts'
import { isFields, isList, isNumeric, perSchema } from '../../convert/values.ts'
import type { ConnectRecord, Data, Schema, Value } from '../../plugin/data.ts'
import { patternOf } from '../../plugin/pattern.ts'
import { defineTransform } from '../../plugin/plugins.ts'
import { setting, type ValuesOf } from '../../plugin/settings.ts'
import { castTo } from '../cast.ts'
import { valueOf, withHeaders } from '../parts.ts'
import { checkReplacement, perTopic, routed } from '../routers.ts'
import { tuplesOf } from '../shared-settings.ts'
import { dataAt, fieldNamed, findField, structLike } from '../structs.ts'
import { type ChangeEvent, isChangeEvent } from './change-event.ts'

const PLACE = setting.choice(['header', 'envelope', 'partition'])

function placementsOf(text: string) {
  const tuples = tuplesOf(text, [2, 3], 'column:place or column:place:name')
  return tuples.map(([column, place, name = column]) => ({ column, place: PLACE.parse(place!), name }))
}

const SETTINGS = {
  'table.field.event.id': setting.text({ default: 'id', doc: 'The column for the header id.' }),
  'table.field.event.key': setting.text({ default: 'aggregateid', doc: 'The column for the key.' }),
  'table.field.event.payload': setting.text({ default: 'payload', doc: 'The column for the value.' }),
  'table.field.event.timestamp': setting.text({
    optional: true,
    doc: "The column for the timestamp; unset, the event's ts_ms is used.",
  }),
  'table.fields.additional.placement': setting.custom(placementsOf, {
    default: '',
    doc: 'A list of column:place:name, where the place is header, envelope or partition.',
  }),
  'table.fields.additional.error.on.missing': setting.boolean({
    default: true,
    doc: 'Whether an additional column must exist.',
  }),
  'table.expand.json.payload': setting.boolean({
    default: false,
    doc: 'Whether JSON text becomes an object without a schema.',
  }),
  'table.json.payload.null.behavior': setting.choice(['ignore', 'optional_bytes'], {
    default: 'ignore',
    doc: 'With ignore, an expanded payload loses its fields that are null.',
  }),
  'table.op.invalid.behavior': setting.choice(['warn', 'error', 'fatal'], {
    default: 'warn',
    doc: 'With fatal, an update of the table is an error; otherwise it is skipped.',
  }),
  'route.by.field': setting.text({ default: 'aggregatetype', doc: 'The column that decides the topic.' }),
  'route.topic.regex': setting.custom(patternOf, {
    default: '(?<routedByValue>.*)',
    doc: 'The regular expression for the value of route.by.field.',
  }),
  'route.topic.replacement': setting.text({ default: 'outbox.event.${routedByValue}', doc: 'The topic.' }),
  'route.tombstone.on.empty.payload': setting.boolean({
    default: false,
    doc: 'Whether an empty payload becomes a tombstone.',
  }),
}
type Options = ValuesOf<typeof SETTINGS>

export const outboxRouter = defineTransform({
  name: 'io.debezium.transforms.outbox.EventRouter',
  settings: SETTINGS,
  renamed: {
    'debezium.op.invalid.behavior': 'table.op.invalid.behavior',
    'table.field.event.payload.id': 'table.field.event.key',
  },
  ignored: ['table.field.event.type'],
  refused: {
    'table.field.event.schema.version': {
      advice: 'Put the column into a header with table.fields.additional.placement.',
    },
  },
  check: (options) =>
    checkReplacement(
      'route.topic.replacement',
      options['route.topic.regex'],
      options['route.topic.replacement'],
    ),
  create(options, warn) {
    let updates = 0
    const routerOf = perSchema((table) => perTopic((route) => router(table, route, options)))
    return (record) => {
      if (!isChangeEvent(record)) return record.value === null ? null : record
      // The source has read this row again after a migration, and its message is published.
      if (record.headers?.some(({ key }) => key === REPEATED)) return null
      const isUpdate = record.value['op'] === 'u'
      if (isUpdate && options['table.op.invalid.behavior'] === 'fatal')
        throw new Error(
          'A row of the outbox table was updated. To skip updates, set table.op.invalid.behavior=warn.',
        )
      if (isUpdate && Number.isInteger(Math.log10(++updates)))
        warn?.(
          `EventRouter skips an update of the outbox table in ${record.topic} (${updates} so far). To publish an event, insert a row.`,
        )
      const row = dataAt(valueOf(record), 'after')
      if (isUpdate || row.value === null) return null
      const route = dataAt(row, options['route.by.field']).value
      if (route === null)
        throw new Error(`The column ${options['route.by.field']} is null, so the event has no topic.`)
      return routerOf(row.schema!)(valueText(route))(record, row)
    }
  },
})

function router(
  table: Schema,
  route: string,
  options: Options,
): (record: ChangeEvent, row: Data) => ConnectRecord {
  const topic = routed(route, options['route.topic.regex'], options['route.topic.replacement']) ?? route
  const placed = options['table.fields.additional.placement'].filter(
    ({ column }) => options['table.fields.additional.error.on.missing'] || findField(table, column),
  )
  const {
    header = [],
    envelope = [],
    partition: [partition] = [],
  } = Object.groupBy(placed, ({ place }) => place)
  const headers = [{ name: 'id', column: options['table.field.event.id'] }, ...header]
  const fields = [{ name: 'payload', column: options['table.field.event.payload'] }, ...envelope]
  const envelopeSchema = structLike(
    { name: table.name?.replace(/[^.]*$/, (last) => `${route}.${last}`) ?? route },
    fields.map(({ name, column }) => ({ name, schema: fieldNamed(table, column).schema })),
  )
  const messageOf = (row: Data): Data => {
    const stored = dataAt(row, options['table.field.event.payload'])
    if (options['route.tombstone.on.empty.payload'] && valueText(stored.value ?? '').trim() === '')
      return { value: null }
    const payload = options['table.expand.json.payload'] ? expanded(stored, options) : stored
    if (envelope.length === 0) return payload
    const others = Object.fromEntries(envelope.map(({ name, column }) => [name, dataAt(row, column).value]))
    return { value: { payload: payload.value, ...others }, schema: payload.schema && envelopeSchema }
  }
  return (record, row) => {
    const [key, message] = [dataAt(row, options['table.field.event.key']), messageOf(row)]
    const number = partition ? dataAt(row, partition.column).value : null
    return {
      ...withHeaders(
        record,
        headers.map(({ name, column }) => ({ key: name, ...dataAt(row, column) })),
      ),
      topic,
      kafkaPartition: number === null ? undefined : Number(castTo('int32', number)),
      key: key.value,
      keySchema: key.schema,
      value: message.value,
      valueSchema: message.schema,
      timestamp:
        timeAt(row, options['table.field.event.timestamp']) ??
        (record.value['ts_ms'] as number | null) ??
        undefined,
    }
  }
}

/** As in Debezium, a text that is no JSON object or array stays a text. */
function expanded(payload: Data, options: Options): Data {
  if (typeof payload.value !== 'string' || !/^[{[]/.test(payload.value)) return payload
  try {
    const value = parseJson(payload.value)
    return { value: options['table.json.payload.null.behavior'] === 'ignore' ? withoutNulls(value) : value }
  } catch {
    return payload
  }
}

function withoutNulls(value: Value): Value {
  if (isList(value)) return value.map(withoutNulls)
  if (!isFields(value)) return value
  const present = Object.entries(value).filter(([, item]) => item !== null)
  return Object.fromEntries(present.map(([name, item]) => [name, withoutNulls(item)]))
}

const UNITS_PER_MS = new Map<string | undefined, bigint>([
  ['io.debezium.time.Timestamp', 1n],
  ['io.debezium.time.MicroTimestamp', 1000n],
  ['io.debezium.time.NanoTimestamp', 1_000_000n],
])

function timeAt(row: Data, column: string | undefined): number | undefined {
  const { value, schema }: Data = column === undefined ? { value: null } : dataAt(row, column)
  if (value === null) return undefined
  const units = UNITS_PER_MS.get(schema?.name)
  if (units !== undefined && isNumeric(value)) return Number(BigInt(value) / units)
  const isDate = value instanceof Date || schema?.name === 'io.debezium.time.ZonedTimestamp'
  const ms = isDate ? new Date(value as Date | string).getTime() : NaN
  if (Number.isNaN(ms))
    throw new Error(`The column ${column} holds no timestamp. Change or remove table.field.event.timestamp.`)
  return ms
}
