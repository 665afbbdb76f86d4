/**
 * Checks that transactions copied one partition to another exactly once and in order. The check compares the logs of
 * both partitions at the end, and the records that a read_committed reader got. Pure.
 *
 *   not copied          the input has the record, and no committed transaction has copied it
 *   copied twice        committed transactions have written the record more often than the input has it
 *   copied out of order the committed copies are those of the input, in another order
 *   not committed       the reader got a record that no committed transaction has written
 *   unseen              the record is committed, and the reader never got it
 */
import type { BatchView } from '../../common/protocol/record-batch.ts'
import { readEndMarker } from '../../common/protocol/control-records.ts'
import { decodeRecords } from '../../common/protocol/record-codec.ts'
import type { Placed, Violation } from './history.ts'

export interface CopiedPartition {
  /** The partition that holds the copies. */
  readonly partition: string
  /** All records of the input, in order. */
  readonly input: readonly Placed[]
  /** The records that committed transactions have written, in order. */
  readonly committed: readonly Placed[]
  /** The records that the reader got, in any order and perhaps repeatedly. */
  readonly given: readonly Placed[]
}

export function checkCopies({ partition, input, committed, given }: CopiedPartition): Violation[] {
  const due = countOf(input.map(([, value]) => value))
  const there = countOf(committed.map(([, value]) => value))
  const violations: Violation[] = []
  const violation = (kind: Violation['kind'], what: string): void => {
    violations.push({ kind, partition, what })
  }
  for (const [value, count] of due) {
    const copies = there.get(value) ?? 0
    if (copies < count) violation('not copied', `${value} is there ${copies} times, and not ${count} times`)
  }
  for (const [value, count] of there) {
    const records = due.get(value) ?? 0
    if (count > records)
      violation('copied twice', `${value} is there ${count} times, and not ${records} times`)
  }
  if (violations.length === 0) {
    const at = committed.findIndex(([, value], index) => value !== input[index]![1])
    if (at >= 0) {
      const [offset, value] = committed[at]!
      violation('copied out of order', `${value} at offset ${offset} is where ${input[at]![1]} is due`)
    }
  }
  const seen = new Map(given)
  const valueAt = new Map(committed)
  for (const [offset, value] of given) {
    const copy = valueAt.get(offset)
    if (copy !== value)
      violation('not committed', `${value} was given at ${offset}, where ${copy} is committed`)
  }
  const unseen = committed.find(([offset]) => !seen.has(offset))
  if (unseen !== undefined) violation('unseen', `${unseen[1]} at offset ${unseen[0]} was never given`)
  return violations
}

function countOf(values: readonly string[]): Map<string, number> {
  const counts = new Map<string, number>()
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1)
  return counts
}

/** The records of a whole log that committed transactions have written, in the order of their offsets. */
export function committedIn(batches: readonly BatchView[]): { offset: number; value: string }[] {
  /** The records of open transactions, keyed by producer id. */
  const open = new Map<number, { offset: number; value: string }[]>()
  const committed: { offset: number; value: string }[] = []
  for (const batch of batches) {
    const { producerId, isControl } = batch
    const held = open.get(producerId) ?? []
    if (!isControl) {
      const records = decodeRecords(batch).map(({ offset, value }) => ({ offset, value: String(value) }))
      open.set(producerId, [...held, ...records])
    } else {
      if (readEndMarker(batch)?.isAborted === false) committed.push(...held)
      open.delete(producerId)
    }
  }
  return committed.toSorted((a, b) => a.offset - b.offset)
}
