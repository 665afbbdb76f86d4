/** Turns records into what kafka-console-consumer prints. */
import { isUtf8 } from 'node:buffer'

import type { ConsumedRecord } from '../../../client/consumer/consumer.ts'
import { wantsJson } from '../../connect.ts'
import { exceptionOf, UsageError } from '../../failures.ts'
import { readProperties } from '../../files.ts'
import type { Given } from '../../options.ts'
import type { Terminal } from '../../tool.ts'
import { type Deserializer, deserializerCalled } from './deserializers.ts'
import type { Name } from './options.ts'

/** Adds the text of a record to `out`. Throws if the record cannot be formatted. */
export type Formatter = (record: ConsumedRecord, out: Buffer[]) => void

type Properties = ReadonlyMap<string, string>
type Deserializers = Readonly<Record<'key' | 'value' | 'headers', Deserializer | undefined>>

/** Kafka 3 had the first package. */
const PACKAGES = /^(kafka\.tools|org\.apache\.kafka\.tools\.consumer)\./

export async function formatterOf(given: Given<Name>, terminal: Terminal): Promise<Formatter> {
  const properties = await propertiesOf(given)
  const className = given.text('formatter') ?? 'DefaultMessageFormatter'
  const name = className.replace(PACKAGES, '')
  if (wantsJson(given)) {
    given.exclude('output', ['formatter'])
    return jsonFormatter(deserializersOf(properties, terminal))
  }
  if (name === 'NoOpMessageFormatter') return () => {}
  // The second one also logs each record, at a level that Kafka's tools do not show.
  if (name === 'DefaultMessageFormatter' || name === 'LoggingMessageFormatter')
    return lineFormatter(properties, deserializersOf(properties, terminal))
  const formatter = (await import('./state-formatters.ts')).stateFormatterCalled(name)
  if (formatter !== undefined) return formatter
  throw new UsageError(className, 'This tool has no such formatter, and it loads no Java classes.')
}

async function propertiesOf(given: Given<Name>): Promise<Properties> {
  const file = given.text('formatter-config')
  const properties = file === undefined ? new Map<string, string>() : await readProperties(file)
  for (const part of ['key', 'value'] as const) {
    const className = given.text(`${part}-deserializer`)
    if (className) properties.set(`${part}.deserializer`, className)
  }
  return new Map([...properties, ...given.pairs('property'), ...given.pairs('formatter-property')])
}

function deserializersOf(properties: Properties, terminal: Terminal): Deserializers {
  const of = (part: keyof Deserializers): Deserializer | undefined => {
    const key = `${part}.deserializer`
    const className = properties.get(key)
    const encoding =
      properties.get(`${key}.${part === 'key' ? 'key' : 'value'}.deserializer.encoding`) ??
      properties.get(`${key}.deserializer.encoding`)
    try {
      return className === undefined ? undefined : deserializerCalled(className, encoding)
    } catch (error) {
      terminal.log('ERROR', `Printing plain bytes, because ${key} cannot be used: ${exceptionOf(error)}`)
      return undefined
    }
  }
  return { key: of('key'), value: of('value'), headers: of('headers') }
}

function lineFormatter(properties: Properties, deserializers: Deserializers): Formatter {
  const bytesOf = (key: string, usual: string): Buffer => Buffer.from(properties.get(key) ?? usual)
  const [between, lineEnd] = [bytesOf('key.separator', '\t'), bytesOf('line.separator', '\n')]
  const [betweenHeaders, forNull] = [bytesOf('headers.separator', ','), bytesOf('null.literal', 'null')]
  // As in Kafka, a deserializer also gets the text that stands for null.
  const shown = (bytes: Buffer | null, read: Deserializer | undefined): Buffer =>
    read === undefined ? (bytes ?? forNull) : Buffer.from(read(bytes ?? forNull))
  const text =
    (of: (record: ConsumedRecord) => string): Formatter =>
    (record, out) =>
      void out.push(Buffer.from(of(record)))
  const all: Readonly<Record<string, Formatter>> = {
    timestamp: text(({ timestampType, timestamp }) => `${timestampType}:${timestamp}`),
    partition: text(({ partition }) => `Partition:${partition}`),
    offset: text(({ offset }) => `Offset:${offset}`),
    // Kafka's tool has neither of these two for any record.
    delivery: text(() => 'Delivery:NOT_PRESENT'),
    epoch: text(() => 'Epoch:NOT_PRESENT'),
    headers({ headers }, out) {
      if (headers.length === 0) out.push(Buffer.from('NO_HEADERS'))
      for (const [index, { key, value }] of headers.entries()) {
        if (index > 0) out.push(betweenHeaders)
        out.push(Buffer.from(`${key}:`), shown(value, deserializers.headers))
      }
    },
    key: ({ key }, out) => void out.push(shown(key, deserializers.key)),
    value: ({ value }, out) => void out.push(shown(value, deserializers.value)),
  }
  const columns = Object.entries(all)
    .filter(
      ([name]) =>
        (properties.get(`print.${name}`)?.trim().toLowerCase() ?? String(name === 'value')) === 'true',
    )
    .map(([, column]) => column)
  return (record, out) => {
    for (let index = 0; index < columns.length; index += 1) {
      columns[index]!(record, out)
      out.push(index === columns.length - 1 ? lineEnd : between)
    }
  }
}

/** Bytes that are not UTF-8 become `{"base64": "…"}`, so nothing is lost. */
function jsonFormatter(deserializers: Deserializers): Formatter {
  const shown = (bytes: Buffer | null, read: Deserializer | undefined): unknown =>
    bytes && (read?.(bytes) ?? (isUtf8(bytes) ? bytes.toString() : { base64: bytes.toString('base64') }))
  return (record, out) => {
    const json = {
      ...record,
      key: shown(record.key, deserializers.key),
      value: shown(record.value, deserializers.value),
      headers: record.headers.map(({ key, value }) => ({ key, value: shown(value, deserializers.headers) })),
    }
    out.push(Buffer.from(`${JSON.stringify(json)}\n`))
  }
}
