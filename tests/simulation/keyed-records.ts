/**
 * The records of compacted topics. Each record of a producer has one of a hundred keys, some frequent and some rare.
 * Every third record is a tombstone. A tombstone has no value, so a header holds the record's name.
 */
import type { DecodedRecord, RecordToWrite } from '../../common/protocol/record-codec.ts'

const KEYS = 100
const TOMBSTONE_ONE_IN = 3
/** The fractional parts of its multiples are spread evenly. */
const GOLDEN_RATIO = 0.618_033_988_749

export const numberOf = (name: string): number => Number(name.slice(name.lastIndexOf('-') + 1))

export function keyOf(name: string): string {
  const spread = (numberOf(name) * GOLDEN_RATIO) % 1
  return `key-${Math.floor(KEYS * spread ** 3)}`
}

export function isTombstone(name: string): boolean {
  return numberOf(name) % TOMBSTONE_ONE_IN === 0
}

export function keyedRecord(name: string): Omit<RecordToWrite, 'timestamp'> {
  const value = Buffer.from(name)
  return {
    key: Buffer.from(keyOf(name)),
    value: isTombstone(name) ? null : value,
    headers: [{ key: 'name', value }],
  }
}

/** The producer's name for the record, in any topic. */
export function nameOf({ value, headers }: DecodedRecord): string {
  return String(headers[0]?.value ?? value)
}
