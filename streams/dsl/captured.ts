/** The options that read a topic of change events as its database table. */
import {
  fillPlaceholders,
  keyDecoder,
  type NewestColumns,
  newestColumnsOf,
  rowDecoder,
} from '../change-events.ts'
import { KeyNumbers } from '../key-numbers.ts'
import { capturedKey, json, type Serde } from '../serdes.ts'
import { keyValueLayout, type Layout } from '../stores/layouts.ts'
import type { LastRecord, StreamRecord } from '../topology/plan.ts'
import { type Named, SERDES, settingsOf } from './options.ts'

export interface CapturedOptions<K, V> extends Named {
  /** The name of the store, for queries. A stream keeps the keys of its rows there. Its default is TOPIC-captured-keys. */
  readonly store?: string
  /** Reads the converter's keys, such as `avro(registry)`. Default: JsonConverter's. */
  readonly key?: Serde<unknown>
  /** Reads the converter's change events. Default: JsonConverter's. */
  readonly value?: Serde<unknown>
  /** Also reads JSON without schemas. Decimals and times then stay as the connector has written them. */
  readonly schemaless?: boolean
  /** Gives a row's time in milliseconds. */
  readonly timestamp?: (row: NonNullable<V>, key: K, record: StreamRecord<K, V>) => number
}

/** The form of captured rows in stores, internal topics and outputs. */
export const capturedRow = json({ largeNumbers: 'bigint' })

/** The store in which a stream keeps the keys that it has had. */
export function keysLayout(topic: string, given: string | undefined): Layout {
  const name = given ?? `${topic}-captured-keys`
  return {
    ...keyValueLayout({ name, isNamed: true, key: capturedKey, value: capturedRow }),
    isImplicit: given === undefined,
  }
}

interface Events {
  /** It leaves placeholders to the next steps. */
  readonly value: Serde<unknown>
  readonly newestColumnsOf: (last: LastRecord) => NewestColumns
  readonly keyNumbers: KeyNumbers
}

const eventSerdes = new WeakMap<Serde<unknown>, Events>()

export function isCaptured(value: Serde<unknown> | undefined): boolean {
  return eventsOf(value) !== undefined
}

/** Undefined unless the serde comes from `captured()`. */
export function eventsOf(value: Serde<unknown> | undefined): Events | undefined {
  return value && eventSerdes.get(value)
}

/**
 * For `builder.table(topic, captured({ store }))`. Values are the rows of Debezium's events. The key is the value of the primary key,
 * or an object if that has several columns.
 */
export function captured<V = Record<string, unknown>, K = unknown>(
  options?: CapturedOptions<K, V>,
): Omit<CapturedOptions<K, V>, 'key' | 'value' | 'schemaless'> & {
  readonly key: Serde<K>
  readonly value: Serde<V>
} {
  const given = settingsOf('captured', options, [...SERDES, 'store', 'timestamp', 'schemaless'])
  const { schemaless = false, ...others } = options ?? {}
  const keyNumbers = new KeyNumbers()
  const key = serdeOf<K>(given.key, keyDecoder(given.key, schemaless, keyNumbers), (id) =>
    typeof id === 'object' ? id : { id },
  )
  const decode = rowDecoder(given.value, schemaless)
  const value = serdeOf<V>(
    given.value,
    (bytes) => fillPlaceholders(decode(bytes)),
    (after) => ({ op: 'c', after }),
  )
  eventSerdes.set(value, {
    value: { ...value, decode },
    newestColumnsOf: (last) => newestColumnsOf(last, given.value),
    keyNumbers,
  })
  return { ...others, key, value }
}

/** Only a TestDriver encodes with it. */
function serdeOf<T>(
  inner: Serde<unknown> | undefined,
  decode: Serde<unknown>['decode'],
  messageOf: (value: T) => unknown,
): Serde<T> {
  return {
    schemas: inner?.schemas,
    decode: decode as Serde<T>['decode'],
    encode: (value) =>
      inner ? inner.encode(messageOf(value)) : capturedRow.encode({ schema: {}, payload: messageOf(value) }),
  }
}
