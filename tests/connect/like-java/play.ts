/** The twin of Recorder.java: it runs one case through our plugins. */
import path from 'node:path'
import { crc32 } from 'node:zlib'

import { jsonText, parseJson } from '../../../connect/convert/json-text.ts'
import { isFields, isList } from '../../../connect/convert/values.ts'
import type { Data, Schema, Value } from '../../../connect/plugin/data.ts'
import { settingsOf } from '../../../connect/plugin/read-settings.ts'
import type { Properties } from '../../../connect/plugin/settings.ts'
import type { JavaOffset } from '../../../connect/store/java-offsets.ts'
import { codecOf, pluginNamed, transformOf } from '../support/data-plugins.ts'
import type { Case } from './case.ts'
import { CONVERTER_CASES } from './converter-cases.ts'
import { DEBEZIUM_CASES } from './debezium-cases.ts'
import { TRANSFORM_CASES } from './transform-cases.ts'

export const CASES = [...CONVERTER_CASES, ...TRANSFORM_CASES, ...DEBEZIUM_CASES]

export const RECORDING = path.resolve(import.meta.dirname, '../../fixtures/connect-like-java.json')

export interface Recording {
  /** In Base64: the file that Java loaded, and the file that it saved with two more offsets. */
  readonly offsets: { readonly loaded: string; readonly saved: string }
  readonly answers: Readonly<Record<string, string>>
}

export const OUR_OFFSETS: JavaOffset[] = [
  ['["gone",{"filename":"a"}]', null],
  ['["lines",{"filename":"größe"}]', '{"position":9007199254740993}'],
]

const json = codecOf('JsonConverter')
const headers = codecOf('SimpleHeaderConverter')
const read = (envelope?: string): Data =>
  json.decode(envelope === undefined ? null : Buffer.from(envelope), 't')
const text = (bytes: Uint8Array | string | null): string =>
  bytes === null ? 'none' : Buffer.from(bytes).toString('latin1')
const shown = (value: Value = null, schema?: Schema): string => text(json.encode(value, schema, 't'))
const digest = (long: string): string => crc32(long).toString(36)

export function idOf({ plugin, settings, key, value, bytes }: Case): string {
  return `${plugin} ${digest(JSON.stringify([settings, key, value, bytes]))}`
}

export function play(one: Case): string[] {
  const [key, value] = [read(one.key), read(one.value)]
  try {
    return run(one, key, value)
  } catch (error) {
    // These are bugs, and no refusals.
    if (error instanceof TypeError || error instanceof RangeError) throw error
    return ['error']
  }
}

const REPLACES_NULL = { 'replace.null.with.default': 'true' }

/** Java replaces null by default. Its Flatten lacks the setting, and always does. */
function withJavasDefaults(name: string, given: Properties): Properties {
  if (!('replace.null.with.default' in (pluginNamed(name).settings ?? {}))) return given
  return name.startsWith('Flatten') ? { ...given, ...REPLACES_NULL } : { ...REPLACES_NULL, ...given }
}

function run({ plugin: name, settings: given, bytes }: Case, key: Data, { value, schema }: Data): string[] {
  const plugin = pluginNamed(name)
  const settings = withJavasDefaults(name, given)
  if (plugin.kind === 'converter') {
    const codec = codecOf(name, settings)
    if (bytes === undefined) return [`bytes ${text(codec.encode(value, schema, 't'))}`]
    const data = codec.decode(Buffer.from(bytes, 'latin1'), 't')
    return [shown(data.value, data.schema)]
  }
  const record = {
    topic: 'db.shop.orders',
    kafkaPartition: 3,
    key: key.value,
    keySchema: key.schema,
    value: isFields(value) ? Object.freeze(value) : value,
    valueSchema: schema,
    timestamp: 1798761599123,
    headers: Object.freeze([{ key: 'trace', value: 'a' }]),
    origin: { topic: 'db.shop.orders', partition: 3, offset: 42 },
  }
  if (plugin.kind === 'predicate') return [String(plugin.create(settingsOf(plugin, settings))(record))]
  const out = transformOf(name, settings)(Object.freeze(record))
  if (out === null) return ['dropped']
  if (out.origin !== record.origin) return ['the origin is lost']
  return [
    `${out.topic} ${out.kafkaPartition ?? null} ${out.timestamp}`,
    `key ${shown(out.key, out.keySchema)}`,
    shown(out.value, out.valueSchema),
    ...out.headers!.map(
      (header) => `${header.key}=${text(headers.encode(header.value, header.schema, 't'))}`,
    ),
  ]
}

/** Shortens an answer: a schema becomes its checksum. A value without a schema is sorted, because Java's order is that of a HashMap. */
export function answerOf(parts: readonly string[]): string {
  return parts
    .map((part) =>
      part.startsWith('{"schema":null')
        ? jsonText(sorted(parseJson(part))).replace(/^\{"payload":(.*),"schema":null\}$/, '$1')
        : part,
    )
    .map((part) =>
      part.replace(
        /\{"schema":(\{.*?\}),"payload":(.*)\}$/s,
        (_, schema: string, payload) => `#${digest(schema)} ${payload}`,
      ),
    )
    .join('|')
    .replace(/^db.shop.orders 3 1798761599123\|(key none)?/, '|')
}

function sorted(value: Value): Value {
  if (isList(value)) return value.map(sorted)
  return isFields(value)
    ? Object.fromEntries(
        Object.keys(value)
          .sort()
          .map((name) => [name, sorted(value[name]!)]),
      )
    : value
}
