/** The way of a record between a connector and Kafka: its transforms and its converters. */
import type { ConsumedRecord } from '../../client/consumer/partition-reader.ts'
import type { Header, ProducerRecord } from '../../client/producer/record.ts'
import { OLDER_VALUES } from '../../common/change-headers.ts'
import type { Catalog } from '../config/catalog.ts'
import { CONNECTOR_KEYS } from '../config/connector-keys.ts'
import { CONDITION, type PARTS } from '../config/validation.ts'
import type { ConnectRecord, SinkRecord, Value } from '../plugin/data.ts'
import type { Codec, ConverterContext } from '../plugin/plugins.ts'
import { below, settingsOf } from '../plugin/read-settings.ts'
import type { Properties } from '../plugin/settings.ts'
import type { TaskOrder } from './order.ts'

export interface Stage {
  /** Kafka's name, for the headers of a dead letter. */
  readonly name: string
  readonly plugin: string
  /** For messages. */
  readonly title: string
}

export interface Encoded extends ProducerRecord {
  readonly headers: readonly Header[] | undefined
}

interface Step extends Stage {
  apply(record: ConnectRecord): ConnectRecord | null
}

type PipelineContext = Omit<ConverterContext, 'properties' | 'workerProperties'>
type Conversion = Stage & { readonly codec: Codec }

export class Pipeline {
  /** After a method has thrown, this is the stage that failed. */
  stage: Stage
  readonly #key: Conversion
  readonly #value: Conversion
  readonly #header: Conversion
  readonly #steps: readonly Step[]

  constructor(
    catalog: Catalog,
    order: TaskOrder,
    context: PipelineContext,
    warn?: (message: string) => void,
  ) {
    this.stage = this.#key = conversionOf(catalog, order, 'key', context)
    this.#value = conversionOf(catalog, order, 'value', context)
    this.#header = conversionOf(catalog, order, 'header', context)
    const { transforms } = settingsOf({ settings: CONNECTOR_KEYS.all }, order.properties)
    this.#steps = transforms.map((name) => stepOf(catalog, order.properties, name, warn))
  }

  /** Await the result before `toKafka`. A failure of either `prepare` method is not the fault of a record. */
  prepareToKafka(record: ConnectRecord): Promise<unknown> | undefined {
    const { topic } = record
    const ofKey = this.#key.codec.prepareEncode?.(record.key ?? null, record.keySchema, topic)
    const ofValue = this.#value.codec.prepareEncode?.(record.value, record.valueSchema, topic)
    return ofKey && ofValue ? Promise.all([ofKey, ofValue]) : (ofKey ?? ofValue)
  }

  async prepareFromKafka(batch: readonly ConsumedRecord[]): Promise<void> {
    await this.prepareKeysFromKafka(batch.map(({ key }) => key))
    await this.#value.codec.prepareDecode?.(batch.map(({ value }) => value))
  }

  async prepareKeysFromKafka(keys: readonly (Buffer | null)[]): Promise<void> {
    await this.#key.codec.prepareDecode?.(keys)
  }

  keyFromKafka(key: Buffer, topic: string): Value {
    return this.#enter(this.#key).decode(key, topic).value
  }

  /** Takes a record that is transformed. */
  toKafka(record: ConnectRecord, keepsOrder = false): Encoded {
    const { topic } = record
    return {
      topic,
      partition: record.kafkaPartition ?? (keepsOrder && (record.key ?? null) === null ? 0 : undefined),
      timestamp: record.timestamp,
      key: this.#enter(this.#key).encode(record.key ?? null, record.keySchema, topic),
      value: this.#enter(this.#value).encode(record.value, record.valueSchema, topic),
      headers: record.headers?.map(({ key, value, schema }) => ({
        key,
        value: this.#enter(this.#header).encode(value, schema, topic),
      })),
    }
  }

  /** Returns null if a transform drops the record, and so does `transformed`. */
  fromKafka(consumed: ConsumedRecord): SinkRecord | null {
    const { topic, partition, offset, timestamp } = consumed
    const origin = { topic, partition, offset, timestamp }
    const key = this.#enter(this.#key).decode(consumed.key, topic)
    const value = this.#enter(this.#value).decode(consumed.value, topic)
    const record = this.transformed({
      topic,
      kafkaPartition: partition,
      key: key.value,
      keySchema: key.schema,
      value: value.value,
      valueSchema: value.schema,
      timestamp: timestamp < 0 ? undefined : timestamp,
      headers: consumed.headers.map((header) => ({
        key: header.key,
        ...this.#enter(this.#header).decode(header.value, topic),
      })),
      origin,
    })
    return record === null || record.origin === origin ? (record as SinkRecord | null) : { ...record, origin }
  }

  #enter(conversion: Conversion): Codec {
    this.stage = conversion
    return conversion.codec
  }

  transformed(given: ConnectRecord): ConnectRecord | null {
    let record: ConnectRecord | null = given
    for (const step of this.#steps) {
      this.stage = step
      record = step.apply(record)
      if (record === null) return null
      if (typeof record?.topic !== 'string')
        throw new Error('A transform must return a record with a topic, or null. It must not be async.')
    }
    // That header describes the value's columns, and a transform may have hidden one.
    return record.value !== given.value && record.headers?.some(({ key }) => key === OLDER_VALUES)
      ? { ...record, headers: record.headers.filter(({ key }) => key !== OLDER_VALUES) }
      : record
  }
}

function conversionOf(
  catalog: Catalog,
  order: TaskOrder,
  part: (typeof PARTS)[number],
  context: PipelineContext,
): Conversion {
  const key = `${part}.converter`
  const properties = order.properties[key]?.trim() ? order.properties : order.workerProperties
  const plugin = catalog.get(properties[key]!, 'converter')
  const codec = plugin.create(settingsOf(plugin, properties, `${key}.`), part, {
    ...context,
    properties: below(`${key}.`, properties),
    workerProperties: order.workerProperties,
    keepsDigits: !Object.entries(order.properties).some(
      ([key, name]) => /^connector\.class$|\.type$/.test(key) && catalog.isUserPlugin(name),
    ),
  })
  return { name: `${part.toUpperCase()}_CONVERTER`, plugin: plugin.name!, title: key, codec }
}

function stepOf(
  catalog: Catalog,
  properties: Properties,
  name: string,
  warn?: (message: string) => void,
): Step {
  const prefix = `transforms.${name}.`
  const plugin = catalog.get(properties[`${prefix}type`]!, 'transformation')
  const apply = plugin.create(settingsOf(plugin, properties, prefix), warn)
  const step = { name: 'TRANSFORMATION', plugin: plugin.name!, title: `the transform ${name}`, apply }
  const { predicate, negate } = settingsOf(CONDITION, properties, prefix)
  if (predicate === undefined) return step
  const test = catalog.get(properties[`predicates.${predicate}.type`]!, 'predicate')
  const holds = test.create(settingsOf(test, properties, `predicates.${predicate}.`))
  return { ...step, apply: (record) => ((holds(record) ? !negate : negate) ? apply(record) : record) }
}
