/** A record as the application gives it, and as the producer holds it until it is in a batch. */
import { Buffer } from 'node:buffer'

import type { KafkaError } from '../../common/protocol/errors.ts'
import { sizeOfBytes, sizeOfVarlong } from '../../common/protocol/varints.ts'
import { kindOf } from '../option-check.ts'

/** A string is written as UTF-8. */
export type Bytes = Uint8Array | string | null

export interface Header {
  readonly key: string
  readonly value: Bytes
}

export interface ProducerRecord {
  readonly topic: string
  readonly key?: Bytes | undefined
  /** null is a tombstone. */
  readonly value: Bytes
  /** A list may have a key several times. */
  readonly headers?:
    | readonly Header[]
    | Readonly<Record<string, Bytes>>
    | ReadonlyMap<string, Bytes>
    | undefined
  readonly partition?: number | undefined
  /** Milliseconds since the epoch. Default: now. */
  readonly timestamp?: number | undefined
}

/** Where a record is. */
export interface Delivery {
  readonly topic: string
  readonly partition: number
  /** -1 with acks=0. */
  readonly offset: number
  /** The broker's time if the topic has LogAppendTime. */
  readonly timestamp: number
}

/** Is called once, with an error or with the record's place. */
export type DeliveryCallback = (error: KafkaError | undefined, delivery?: Delivery) => void

/** The callback of `sendAll` only counts, so the option `onFailure` still gets its records. */
export type RecordCallback = DeliveryCallback & { readonly onlyCounts?: true }

const NO_HEADERS: readonly Header[] = []

/** A record that is checked and measured. It refers to the application's bytes. */
export class Entry implements ProducerRecord {
  readonly topic: string
  readonly key: Bytes
  readonly value: Bytes
  readonly headers: readonly Header[]
  readonly partition: number | undefined
  readonly timestamp: number
  /** -1 stands for null. */
  readonly keyLength: number
  readonly valueLength: number
  /** The size of key, value and headers in a batch. */
  readonly contentBytes: number
  readonly callback: RecordCallback | undefined
  /** The number of flushes that began before this record. */
  readonly round: number

  /** Throws a TypeError or a RangeError if the record is malformed. */
  constructor(record: ProducerRecord, callback: DeliveryCallback | undefined, round: number) {
    const { topic, key = null, value, headers, partition, timestamp } = record
    if (typeof topic !== 'string') throw new TypeError(`A record needs a topic, not ${typeof topic}.`)
    if (value === undefined && 'messages' in record)
      throw new TypeError('A record has no field messages. Write { topic, key, value } for each record.')
    this.topic = topic
    this.key = key
    this.value = value
    this.headers = headers === undefined ? NO_HEADERS : listOf(headers)
    this.partition = partition === undefined ? undefined : wholeNumber(partition, 'partition')
    this.timestamp = timestamp === undefined ? Date.now() : wholeNumber(timestamp, 'timestamp')
    this.keyLength = lengthOf(key, 'key')
    this.valueLength = lengthOf(value, 'value')
    this.contentBytes =
      sizeOfBytes(this.keyLength) +
      sizeOfBytes(this.valueLength) +
      (headers === undefined ? 1 : sizeOfHeaders(this.headers))
    this.callback = callback
    this.round = round
  }
}

/** Returns -1 for null. */
export function lengthOf(bytes: Bytes, part: string): number {
  if (bytes === null) return -1
  if (typeof bytes === 'string') return Buffer.byteLength(bytes)
  // Unlike instanceof, this test also knows the arrays of another realm.
  if (ArrayBuffer.isView(bytes) && bytes.BYTES_PER_ELEMENT === 1) return bytes.length
  throw new TypeError(`The ${part} of a record must be a Buffer, a string or null, not ${typeof bytes}.`)
}

/** A callback that throws must not disturb the producer, so its error becomes an uncaught exception. */
export function callBack<A, B>(callback: (first: A, second: B) => void, first: A, second: B): void {
  try {
    callback(first, second)
  } catch (thrown) {
    queueMicrotask(() => {
      throw thrown
    })
  }
}

function listOf(headers: NonNullable<ProducerRecord['headers']>): readonly Header[] {
  if (typeof headers !== 'object' || headers === null)
    throw new TypeError(
      `The headers of a record must be an object, a Map or an array, not ${kindOf(headers)}.`,
    )
  const all: Iterable<Header | [string, Bytes]> =
    Symbol.iterator in headers ? headers : Object.entries(headers)
  // A copy, so that the list keeps its measured size while the record waits.
  return [...all].map((one) =>
    Array.isArray(one) ? { key: one[0], value: one[1] } : { key: one.key, value: one.value },
  )
}

function sizeOfHeaders(headers: readonly Header[]): number {
  let size = sizeOfVarlong(headers.length)
  for (const { key, value } of headers) {
    if (typeof key !== 'string')
      throw new TypeError(`The key of a header must be a string, not ${typeof key}.`)
    size += sizeOfBytes(Buffer.byteLength(key)) + sizeOfBytes(lengthOf(value, 'header'))
  }
  return size
}

function wholeNumber(value: number, part: string): number {
  if (Number.isSafeInteger(value) && value >= 0) return value
  throw new RangeError(
    `The ${part} of a record must be a whole number of at least 0, not ${typeof value === 'number' ? value : kindOf(value)}.`,
  )
}
