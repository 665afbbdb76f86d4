/**
 * What a task commits beside an offset, in Java's form. It is the Base64 of these bytes:
 *
 *   version int8 (2) | the partition's time int64 | if there are marks: count int32, then each as length int32, name, value int64
 */
import { Buffer } from 'node:buffer'
import { createHash } from 'node:crypto'

import type { StorePlan } from '../topology/plan.ts'
import { FORMATS } from '../serdes.ts'

export interface OffsetMetadata {
  readonly timeMs: number
  readonly marks: readonly (readonly [name: string, value: number])[]
}

const VERSION = 2

/** Begins the name of the mark that lists the stores behind an input. Offsets that a release before 0.5 has stored lack it. */
export const STEPS = '@steps:'
/** Tells the reset tool that an input fills no store, apart from windows and timers. Its value is the offset. */
export const NO_LASTING_STATE = '@transient'
/** Tells the reset tool that no record before this offset has reached the state. */
export const BEGAN_AT = '@began'
/** Only the input of a captured table has this mark. Its value is the first offset that the table knows of. */
export const CAPTURED_FROM = '@first'
/** Begins the name of a `recallMark`. Release 0.6 carries such a mark on unchanged, so it falls behind the offset. */
export const RECALLED = '&'

/** Begins the name of the mark that has the time when a captured stream began. */
export const STREAM_BEGAN = 'began:'

/** Its value is the offset up to which a source with `recall` has had the topic's records. */
export function recallMark(topic: string): string {
  return RECALLED + hashOf(topic).toString('base64', 0, 6)
}

/** Where the records begin that release 0.6 may have processed. Undefined if no captured stream has committed these marks. */
export function recallStart(topic: string, metadata: string): number | undefined {
  const marks = new Map(decodeMetadata(metadata)?.marks)
  const hasBegun = marks.keys().some((name) => name.startsWith(STREAM_BEGAN))
  return marks.get(recallMark(topic)) ?? (hasBegun ? (marks.get(BEGAN_AT) ?? 0) : undefined)
}

/** A changelog does not show the size of its windows. This short mark does, also to a process without the store's file. */
export function shapeMark({ name, shape }: StorePlan): [name: string, value: number] {
  return [shapeMarkName(name), hashOf(shape).readUInt32BE()]
}

/** Whether the offsets show that an internal topic is the application's. The mark of a shape outlasts its store. */
export function ownTopicsOf(
  applicationId: string,
  offsets: readonly { readonly topic: string; readonly metadata: string }[],
): (topic: string) => boolean {
  const names = new Set(
    offsets.flatMap(({ metadata }) => decodeMetadata(metadata)?.marks.map(([name]) => name) ?? []),
  )
  return (topic) => {
    const [, store] = /^(.*)-changelog$/.exec(topic.slice(applicationId.length + 1)) ?? []
    return store === undefined ? offsets.some((one) => one.topic === topic) : names.has(shapeMarkName(store))
  }
}

function shapeMarkName(store: string): string {
  return `#${hashOf(store).toString('base64', 0, 6)}`
}

function hashOf(text: string): Buffer {
  return createHash('sha256').update(text).digest()
}

/** Two digits, for the serdes of keys and values. The bytes of a long are also the bytes of some double. */
export function formatMark(store: StorePlan): [name: string, value: number] {
  const [key = -1, value = -1] = store.formats?.map((format) => FORMATS.indexOf(format)) ?? []
  return [`$${shapeMark(store)[0].slice(1, 6)}`, 10 * key + value]
}

export function encodeMetadata({ timeMs, marks }: OffsetMetadata): string {
  const bytes = Buffer.alloc(marks.reduce((sum, [name]) => sum + 12 + Buffer.byteLength(name), 13))
  let at = bytes.writeBigInt64BE(BigInt(timeMs), bytes.writeInt8(VERSION))
  if (marks.length > 0) at = bytes.writeInt32BE(marks.length, at)
  for (const [name, value] of marks) {
    at = bytes.writeInt32BE(Buffer.byteLength(name), at)
    at = bytes.writeBigInt64BE(BigInt(value), at + bytes.write(name, at))
  }
  return bytes.toString('base64', 0, at)
}

/** Returns undefined for an offset that a tool or a plain consumer has committed. Version 1 has no marks. */
export function decodeMetadata(text: string): OffsetMetadata | undefined {
  const bytes = Buffer.from(text, 'base64')
  if (bytes.length < 9 || (bytes[0] !== 1 && bytes[0] !== VERSION)) return undefined
  const marks: [string, number][] = []
  for (let at = 13; at + 12 <= bytes.length;) {
    const end = at + 4 + bytes.readUInt32BE(at)
    if (end + 8 > bytes.length) return undefined
    marks.push([bytes.toString('utf8', at + 4, end), Number(bytes.readBigInt64BE(end))])
    at = end + 8
  }
  return { timeMs: Number(bytes.readBigInt64BE(1)), marks }
}
