/** Turns records into what kafka-console-consumer prints. */
import { isUtf8 } from 'node:buffer'

import type { ConsumedRecord } from '../../../client/consumer/partition-reader.ts'
import type { ClientProperties } from '../../../client/properties.ts'
import type { ShareRecord } from '../../../client/share/acquired.ts'
import { wantsJson } from '../../connect.ts'
import { exceptionOf, UsageError } from '../../failures.ts'
import { readProperties } from '../../files.ts'
import type { Given } from '../../options.ts'
import { typeOfClass } from '../../schema-tools.ts'
import type { Terminal } from '../../tool.ts'
import { type Deserializer, deserializerCalled } from './deserializers.ts'
import type { Part, SchemaDecoder } from './schemas.ts'

/** Adds the text of a record to `out`. Throws if the record cannot be formatted. */
export interface Formatter {
  (record: ConsumedRecord, out: Buffer[]): void
  /** It must have prepared the records that the formatter gets. */
  readonly decoder?: SchemaDecoder | undefined
}

type Properties = ReadonlyMap<string, string>
type Deserializers = Readonly<Record<'key' | 'value' | 'headers', Deserializer | undefined>>

/** Kafka 3 had the first package. */
const PACKAGES = /^(kafka\.tools|org\.apache\.kafka\.tools\.consumer)\./

const WITH_SCHEMA = /(^|\.)Kafka(Avro|Protobuf|JsonSchema)Deserializer$/

export async function formatterOf(
  given: Given,
  terminal: Terminal,
  client: ClientProperties,
): Promise<Formatter> {
  const properties = await propertiesOf(given)
  const className = given.text('formatter') ?? 'DefaultMessageFormatter'
  const name = className.replace(PACKAGES, '')
  const isConfluents = typeOfClass(className, 'MessageFormatter') !== undefined
  const withDecoder = async (make: typeof lineFormatter): Promise<Formatter> => {
    const decoder = await decoderOf(given, terminal, client, properties, isConfluents)
    return Object.assign(make(properties, deserializersOf(properties, terminal), decoder), { decoder })
  }
  if (wantsJson(given)) {
    if (!isConfluents) given.exclude('output', ['formatter'])
    return withDecoder(jsonFormatter)
  }
  if (name === 'NoOpMessageFormatter') return () => {}
  // The second one also logs each record, at a level that Kafka's tools do not show.
  if (name === 'DefaultMessageFormatter' || name === 'LoggingMessageFormatter' || isConfluents)
    return withDecoder(lineFormatter)
  const formatter = (await import('./state-formatters.ts')).stateFormatterCalled(name)
  if (formatter !== undefined) return formatter
  throw new UsageError(className, 'This tool has no such formatter, and it loads no Java classes.')
}

async function propertiesOf(given: Given): Promise<Properties> {
  const file = given.text('formatter-config')
  const properties = file === undefined ? new Map<string, string>() : await readProperties(file)
  for (const part of ['key', 'value'] as const) {
    const className = given.text(`${part}-deserializer`)
    if (className) properties.set(`${part}.deserializer`, className)
  }
  return new Map([...properties, ...given.pairs('property'), ...given.pairs('formatter-property')])
}

/** A deserializer of Kafka's comes before a schema. */
async function decoderOf(
  given: Given,
  terminal: Terminal,
  client: ClientProperties,
  properties: Properties,
  isConfluents: boolean,
): Promise<SchemaDecoder | undefined> {
  const isOwn = given.has('schemas') || given.has('schema-registry')
  const usesKey = isOn(properties, 'print.key') || wantsJson(given) || given.has('grep')
  const decodingOf = (part: Part) => {
    const className = properties.get(`${part}.deserializer`)?.trim()
    if (part === 'key' && !usesKey) return undefined
    if (className !== undefined) return WITH_SCHEMA.test(className) ? 'always' : undefined
    if (isConfluents && (part === 'value' || isOn(properties, 'print.key'))) return 'always'
    return isOwn || isConfluents ? 'if any' : undefined
  }
  const decoding = { key: decodingOf('key'), value: decodingOf('value') } as const
  if (decoding.key === undefined && decoding.value === undefined) return undefined
  const [{ registryOf }, schemas] = await Promise.all([import('../../registry.ts'), import('./schemas.ts')])
  // A deserializer of Confluent's has its settings behind its own key.
  const own = [...properties].map(
    ([key, value]) => [key.replace(/^(key|value)\.deserializer\./, ''), value] as const,
  )
  const registry = await registryOf(given, terminal, client, own, isConfluents)
  return new schemas.SchemaDecoder(registry, decoding, isConfluents ? 'standard' : 'plain', terminal)
}

function isOn(properties: Properties, key: string, usual = false): boolean {
  return (properties.get(key)?.trim().toLowerCase() ?? String(usual)) === 'true'
}

function deserializersOf(properties: Properties, terminal: Terminal): Deserializers {
  const of = (part: keyof Deserializers): Deserializer | undefined => {
    const key = `${part}.deserializer`
    const className = properties.get(key)
    const encoding =
      properties.get(`${key}.${part === 'key' ? 'key' : 'value'}.deserializer.encoding`) ??
      properties.get(`${key}.deserializer.encoding`)
    try {
      return className === undefined || (part !== 'headers' && WITH_SCHEMA.test(className.trim()))
        ? undefined
        : deserializerCalled(className, encoding)
    } catch (error) {
      terminal.log('ERROR', `Printing plain bytes, because ${key} cannot be used: ${exceptionOf(error)}`)
      return undefined
    }
  }
  return { key: of('key'), value: of('value'), headers: of('headers') }
}

function lineFormatter(
  properties: Properties,
  deserializers: Deserializers,
  decoder: SchemaDecoder | undefined,
): Formatter {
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
  const beforeId = isOn(properties, 'print.schema.ids')
    ? (properties.get('schema.id.separator') ?? '\t')
    : undefined
  const content = (part: Part): Formatter =>
    decoder?.reads(part)
      ? (record, out) => {
          const decoded = decoder.decode(record, part)
          out.push(decoded ? Buffer.from(decoded.json) : (record[part] ?? forNull))
          if (beforeId !== undefined) out.push(Buffer.from(`${beforeId}${decoded?.id ?? null}`))
        }
      : (record, out) => void out.push(shown(record[part], deserializers[part]))
  const all: Readonly<Record<string, Formatter>> = {
    timestamp: text(({ timestampType, timestamp }) => `${timestampType}:${timestamp}`),
    partition: text(({ partition }) => `Partition:${partition}`),
    offset: text(({ offset }) => `Offset:${offset}`),
    delivery: text((record) => `Delivery:${(record as Partial<ShareRecord>).deliveryCount ?? 'NOT_PRESENT'}`),
    // Kafka's tools have it for no record.
    epoch: text(() => 'Epoch:NOT_PRESENT'),
    headers({ headers }, out) {
      if (headers.length === 0) out.push(Buffer.from('NO_HEADERS'))
      for (const [index, { key, value }] of headers.entries()) {
        if (index > 0) out.push(betweenHeaders)
        out.push(Buffer.from(`${key}:`), shown(value, deserializers.headers))
      }
    },
    key: content('key'),
    value: content('value'),
  }
  const columns = Object.entries(all)
    .filter(([name]) => isOn(properties, `print.${name}`, name === 'value'))
    .map(([, column]) => column)
  return (record, out) => {
    for (let index = 0; index < columns.length; index += 1) {
      columns[index]!(record, out)
      out.push(index === columns.length - 1 ? lineEnd : between)
    }
  }
}

/** Bytes that are not UTF-8 become `{"base64": "…"}`, so nothing is lost. A part with a schema is JSON itself, beside its schema's id. */
function jsonFormatter(
  _: Properties,
  deserializers: Deserializers,
  decoder: SchemaDecoder | undefined,
): Formatter {
  const shown = (bytes: Buffer | null, read: Deserializer | undefined): unknown =>
    bytes && (read?.(bytes) ?? (isUtf8(bytes) ? bytes.toString() : { base64: bytes.toString('base64') }))
  return (record, out) => {
    const [key, value] = [decoder?.decode(record, 'key'), decoder?.decode(record, 'value')]
    const json = {
      ...record,
      key: key ? undefined : shown(record.key, deserializers.key),
      value: value ? undefined : shown(record.value, deserializers.value),
      headers: record.headers.map(({ key, value }) => ({ key, value: shown(value, deserializers.headers) })),
    }
    // The text of the decoder has exact numbers, so it is not parsed.
    const decoded = Object.entries({ key, value }).map(([part, one]) =>
      one ? `,"${part}SchemaId":${one.id},"${part}":${one.json}` : '',
    )
    out.push(Buffer.from(`${JSON.stringify(json).slice(0, -1)}${decoded.join('')}}\n`))
  }
}
