/** Turns the JSON of a line's key and value into bytes with a schema. Our options become the properties of Confluent's readers. */
import { isUtf8 } from 'node:buffer'

import { ClientProperties } from '../../../client/properties.ts'
import { withoutSlashComments } from '../../../common/runtime/text-file.ts'
import type { SchemaType } from '../../../schemas/formats/format.ts'
import { isReference, type Reference } from '../../../schemas/serdes/registry-client.ts'
import { Warnings } from '../../../schemas/serdes/warnings.ts'
import { HEADER_BYTES, withSchemaId } from '../../../schemas/serdes/wire.ts'
import {
  type Part,
  type SubjectStrategy,
  writerOf,
  type WriterOptions,
} from '../../../schemas/serdes/writer.ts'
import { ToolError, UsageError } from '../../failures.ts'
import { readText } from '../../files.ts'
import type { Given } from '../../options.ts'
import { registryOf } from '../../registry.ts'
import type { Terminal } from '../../tool.ts'
import type { Encoder, Encoders } from './line-format.ts'

const STRATEGIES: Readonly<Record<string, SubjectStrategy>> = {
  TopicNameStrategy: 'topic',
  RecordNameStrategy: 'record',
  TopicRecordNameStrategy: 'topic-record',
}
const NUMBER_BYTES: Readonly<Record<string, number>> = {
  ShortSerializer: 2,
  IntegerSerializer: 4,
  LongSerializer: 8,
}
const OPTIONS = { key: 'key-schema', value: 'schema' } as const

/** `readerType` is the format of Confluent's reader, if the command line names one. Registers the schemas. */
export async function encodersOf(
  given: Given,
  terminal: Terminal,
  client: ClientProperties,
  pairs: ReadonlyMap<string, string>,
  readerType: SchemaType | undefined,
): Promise<Encoders> {
  const properties = new ClientProperties(pairs)
  const parsesKey = properties.text('parse.key')?.toLowerCase() === 'true'
  const keyClass = properties.text('key.serializer')?.split('.').at(-1)
  const hasKeySchema =
    given.has('key-schema') || (readerType && parsesKey && (!keyClass || keyClass.startsWith('Kafka')))
  // Both parts are checked before one is registered.
  const key = hasKeySchema ? await choiceOf('key', given, properties) : undefined
  const value = readerType || given.has('schema') ? await choiceOf('value', given, properties) : undefined
  const plainKeys = key === undefined && keyClass ? plainKeysOf(keyClass) : undefined
  const registry = await registryOf(given, terminal, client, pairs, readerType !== undefined)
  const { warn: onWarning } = new Warnings((message) => terminal.log('WARN', message))
  const style = readerType === undefined ? 'plain' : 'standard'
  async function encoderOf(part: Part, options: WriterOptions): Promise<Encoder> {
    const text = options.schema as string | undefined
    const type = readerType ?? (text === undefined ? undefined : typeOfText(text))
    const { id, codec } = await writerOf(
      registry,
      type,
      { ...options, onWarning },
      { topic: pairs.get('topic'), part },
    )
    return (bytes) => {
      if (!isUtf8(bytes)) throw new TypeError('It is not UTF-8.')
      return withSchemaId(id, codec.fromJson(bytes.toString().replace(/^\uFEFF/, ''), HEADER_BYTES, style))
    }
  }
  return {
    key: key ? await encoderOf('key', key) : plainKeys,
    value: value && (await encoderOf('value', value)),
  }
}

async function choiceOf(part: Part, given: Given, properties: ClientProperties): Promise<WriterOptions> {
  const own = given.text(OPTIONS[part])
  const id = /^\d{1,9}$/.test(own ?? '')
    ? Number(own)
    : own
      ? undefined
      : properties.integer(`${part}.schema.id`)
  const file = own
    ? id === undefined && own !== 'latest'
      ? own
      : undefined
    : properties.text(`${part}.schema.file`)
  const inline = own ? undefined : properties.text(`${part}.schema`)
  const schema = inline ?? (file === undefined ? undefined : await readText(file, withoutSlashComments))
  const autoRegister = properties.boolean('auto.register.schemas') ?? properties.boolean('auto.register')
  const hasText = schema !== undefined && id === undefined
  // As in Confluent's tools, registering comes before use.latest.version.
  const useLatest =
    own === 'latest' ||
    (properties.boolean('use.latest.version') === true &&
      id === undefined &&
      (!hasText || autoRegister === false))
  if (!hasText && id === undefined && !useLatest)
    throw new UsageError(
      `The ${part} has no schema.`,
      `Add --${OPTIONS[part]} FILE, or one of the properties ${part}.schema, ${part}.schema.file and ${part}.schema.id.${part === 'key' ? ' For keys of text, add the property key.serializer=StringSerializer.' : ''}`,
    )
  return {
    schema: hasText ? schema : undefined,
    id,
    useLatest,
    autoRegister,
    normalize: properties.boolean('normalize.schemas'),
    references: referencesOf(`${part}.refs`, properties),
    strategy: strategyOf(`${part}.subject.name.strategy`, properties),
    message: part === 'value' ? properties.text('proto.message.full.name') : undefined,
  }
}

function referencesOf(key: string, properties: ClientProperties): Reference[] {
  try {
    const list = JSON.parse(properties.text(key) ?? '[]') as unknown[]
    if (list.every(isReference)) return list
  } catch {
    // The message below says what is right.
  }
  throw new UsageError(
    `${key} must be JSON such as [{"name":"shop.Address","subject":"address","version":1}].`,
  )
}

function strategyOf(key: string, properties: ClientProperties): SubjectStrategy {
  const name = (properties.text(key) ?? 'TopicNameStrategy').split('.').at(-1)!
  if (Object.hasOwn(STRATEGIES, name)) return STRATEGIES[name]!
  throw new UsageError(`${key} is ${name}. It must be one of ${Object.keys(STRATEGIES).join(', ')}.`)
}

/** Files of Avro often end in .json, so the text decides. Only a JSON Schema has these keywords and types. */
function typeOfText(commented: string): SchemaType {
  const text = commented.replaceAll(/\s+|\/\/.*|\/\*[^]*?\*\//gy, '')
  if (!/^[[{"]/.test(text)) return 'PROTOBUF'
  try {
    const { type, $schema, items } = Object(JSON.parse(text)) as Record<string, unknown>
    const isJson = ['object', 'integer', 'number', undefined].includes(type as string) && text.startsWith('{')
    return isJson ||
      $schema !== undefined ||
      (type === 'array' && items && typeOfText(JSON.stringify(items)) === 'JSON')
      ? 'JSON'
      : 'AVRO'
  } catch {
    // The parser of Avro names the line and the column.
    return 'AVRO'
  }
}

function plainKeysOf(className: string): Encoder | undefined {
  if (className === 'StringSerializer' || className === 'ByteArraySerializer') return undefined
  if (!Object.hasOwn(NUMBER_BYTES, className))
    throw new ToolError(
      `${className}. This tool loads no Java classes. It has StringSerializer, ${Object.keys(NUMBER_BYTES).join(', ')}.`,
      'java.lang.ClassNotFoundException',
    )
  const size = NUMBER_BYTES[className]!
  return (text) => {
    const number = /^[+-]?\d{1,19}$/.test(text.toString()) ? BigInt(text.toString()) : undefined
    if (number === undefined || BigInt.asIntN(8 * size, number) !== number)
      throw new TypeError(`It is not a whole number of ${8 * size} bits.`)
    const bytes = Buffer.alloc(8)
    bytes.writeBigInt64BE(number)
    return bytes.subarray(-size)
  }
}
