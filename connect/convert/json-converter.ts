/** Kafka's JsonConverter: plain JSON, or the envelope {"schema":…,"payload":…}. */
import { isUtf8 } from 'node:buffer'

import { type Data, LOGICAL, type Schema, type Value } from '../plugin/data.ts'
import { type Codec, type ConverterContext, defineConverter } from '../plugin/plugins.ts'
import { setting, type ValuesOf } from '../plugin/settings.ts'
import { Inexact } from './inexact.ts'
import { digitsOf, partOf, payloadReader, type Read } from './json-payload.ts'
import { schemaFrom, schemaText } from './json-schema.ts'
import { hasRoundedNumber, jsonText, jsonWriter, parseJson, withExactNumbers } from './json-text.ts'
import { isFields, perSchema } from './values.ts'
import { wrongFormat } from './wrong-format.ts'

const SCHEMA = '{"schema":'
const PAYLOAD = ',"payload":'
const MAX_CACHED_CHARACTERS = 8_000_000

const SETTINGS = {
  'schemas.enable': setting.boolean({
    optional: true,
    doc: 'Whether each record is an envelope with "schema" and "payload"; unset, the converter writes envelopes and reads both forms.',
  }),
  'schemas.cache.size': setting.integer({
    default: 1000,
    doc: 'How many parsed schemas the converter keeps.',
  }),
  'schema.content': setting.custom(
    (text) => {
      readingOf(text, false)
      return text
    },
    { optional: true, doc: 'The schema of all records that a sink reads, which then have no envelope.' },
  ),
  'decimal.format': setting.choice(['BASE64', 'NUMERIC'], {
    default: 'BASE64',
    doc: 'How a Decimal is written; both forms are read.',
  }),
  'replace.null.with.default': setting.boolean({
    default: false,
    doc: "Whether an optional field's default takes the place of null.",
  }),
  'allow.lossy.conversions': setting.boolean({
    default: false,
    doc: 'The task warns and goes on if your own plugin gets a number of plain JSON rounded (only in brokerkit).',
  }),
}
type Options = ValuesOf<typeof SETTINGS>

export const jsonConverter = defineConverter({
  name: 'org.apache.kafka.connect.json.JsonConverter',
  settings: SETTINGS,
  ignored: ['converter.type', 'schema.registry.url'],
  create: (options, part, context) => ({
    encode: encoder(options),
    decode: decoder(options, part, context),
  }),
})

function encoder(options: Options): Codec['encode'] {
  const write = jsonWriter({
    decimals: options['decimal.format'],
    usesDefaults: options['replace.null.with.default'],
  })
  // `join` makes one flat string, which is faster to copy than the pieces.
  const headOf = perSchema((schema) => [SCHEMA, schemaText(schema, write), PAYLOAD].join(''))
  return (value, schema) => {
    if (value === null && schema === undefined) return null
    if (options['schemas.enable'] === false) return write(value, schema)
    return `${schema === undefined ? `${SCHEMA}null${PAYLOAD}` : headOf(schema)}${write(value, schema)}}`
  }
}

function decoder(options: Options, part: string, context: ConverterContext | undefined): Codec['decode'] {
  const { 'schemas.enable': hasSchemas, 'schema.content': content } = options
  const readings = new Readings(options)
  let checksRounding = context?.keepsDigits === false
  function plain(json: Value, text: string): Data {
    if (checksRounding && hasRoundedNumber(text)) {
      const problem = `A ${part} in plain JSON has a number with more digits than a JavaScript number keeps, so your plugin would get it rounded. To keep the digits, set ${part}.converter=StringConverter and parse the text in the plugin.`
      if (!options['allow.lossy.conversions'])
        throw new Inexact(
          `${problem} To accept the rounding, set ${part}.converter.allow.lossy.conversions=true beside ${part}.converter.`,
        )
      checksRounding = false
      context!.flag(`rounded ${part}`, problem)
    }
    return { value: context?.keepsDigits ? withExactNumbers(json, text) : json }
  }
  return (bytes) => {
    if (bytes === null || bytes.length === 0) return { value: null }
    if (!isUtf8(bytes)) throw wrongFormat('The data is not JSON, because it is not UTF-8.', bytes, part)
    const hasByteOrderMark = bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf
    const text = bytes.toString('utf8', hasByteOrderMark ? 3 : 0)
    const known = hasSchemas !== false && content === undefined && compactEnvelope(text, readings)
    if (known) return known
    let json: Value
    try {
      json = parseJson(text)
    } catch (error) {
      throw wrongFormat((error as Error).message, bytes, part)
    }
    if (hasSchemas === false) return plain(json, text)
    if (content !== undefined) return dataOf(readings.of(content), json, () => digitsOf(text))
    if (isEnvelope(json))
      return dataOf(readings.of(jsonText(json.schema)), json.payload, () => partOf(digitsOf(text), 'payload'))
    if (hasSchemas === undefined) return plain(json, text)
    throw new Error(
      'JsonConverter with schemas.enable requires "schema" and "payload" fields and may not contain additional fields. ' +
        `For plain JSON, set ${part}.converter.schemas.enable=false. Remove that key to read both forms.`,
    )
  }
}

function isEnvelope(json: Value): json is { schema: Value; payload: Value } {
  if (!isFields(json)) return false
  const { schema, payload } = json
  if (schema === undefined || payload === undefined || Object.keys(json).length !== 2) return false
  return schema === null || (isFields(schema) && 'type' in schema)
}

/** Parses only the payload of an envelope as Kafka writes it. After any failure the caller parses the whole text, and finds the reason. */
function compactEnvelope(text: string, readings: Readings): Data | undefined {
  const end = text.startsWith(SCHEMA) && text.endsWith('}') ? text.search(/,"payload":/) : -1
  if (end < 0) return undefined
  const payload = text.slice(end + PAYLOAD.length, -1)
  try {
    return dataOf(readings.of(text.slice(SCHEMA.length, end)), parseJson(payload), () => digitsOf(payload))
  } catch {
    return undefined
  }
}

interface Reading {
  readonly text: string
  readonly schema: Schema | undefined
  readonly read: Read
  readonly hasDecimals: boolean
}

function readingOf(text: string, usesDefaults: boolean): Reading {
  const json = parseJson(text)
  const schema = json === null ? undefined : schemaFrom(json)
  const read: Read = schema === undefined ? (value) => value : payloadReader(schema, usesDefaults)
  return { text, schema, read, hasDecimals: text.includes(LOGICAL.decimal) }
}

function dataOf({ schema, read, hasDecimals }: Reading, payload: Value, digits: () => Value): Data {
  return { value: read(payload, hasDecimals ? digits() : null), schema }
}

/** Gives one schema object for one text. The oldest entry leaves first. */
class Readings {
  readonly #options: Options
  readonly #byText = new Map<string, Reading>()
  #characters = 0
  /** Comparing a long text is faster than hashing it. */
  #last: Reading | undefined

  constructor(options: Options) {
    this.#options = options
  }

  of(text: string): Reading {
    if (this.#last?.text !== text) this.#last = this.#byText.get(text) ?? this.#add(text)
    return this.#last
  }

  #add(slice: string): Reading {
    // A slice would keep its whole record in memory.
    const reading = readingOf(structuredClone(slice), this.#options['replace.null.with.default'])
    this.#byText.set(reading.text, reading)
    this.#characters += slice.length
    for (const oldest of this.#byText.keys()) {
      if (
        this.#byText.size <= this.#options['schemas.cache.size'] &&
        this.#characters <= MAX_CACHED_CHARACTERS
      )
        break
      this.#byText.delete(oldest)
      this.#characters -= oldest.length
    }
    return reading
  }
}
