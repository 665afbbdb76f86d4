/**
 * Prints the three indexes of a segment, and compares the indexes of offsets and times with the log. Their formats are
 * described in broker/storage/segment/.
 */
import path from 'node:path'

import { readInt64 } from '../../../common/protocol/int64.ts'
import type { BatchView } from '../../../common/protocol/record-batch.ts'
import { ToolError } from '../../failures.ts'
import { baseOffsetOf, type InputFile } from './input-file.ts'
import type { Printer } from './printer.ts'

export type IndexMode = 'print' | 'verify' | 'sanity check'

const ENTRY_BYTES = { offsets: 8, times: 12, transactions: 34 }

export async function dumpOffsetIndex(file: InputFile, printer: Printer, mode: IndexMode): Promise<void> {
  const log = file.sibling('.log')
  const count = Math.floor(file.size / ENTRY_BYTES.offsets)
  if (count === 0) return printer.line('result', { isEmpty: true }, `${file.path} is empty.`)
  if (mode === 'sanity check') return checkSanity(file, printer, ENTRY_BYTES.offsets, 0)
  const baseOffset = baseOffsetOf(file.path)
  for (let index = 0; index < count; index += 1) {
    const { distance, position } = offsetEntry(file, index)
    // Kafka fills the index of the active segment with zeros.
    if (distance === 0 && index > 0) return
    const [offset, found] = [baseOffset + distance, log.headerAt(position)?.lastOffset ?? -1]
    if (found !== offset)
      printer.finding(
        `Mismatches in :${path.resolve(file.path)}`,
        `  Index offset: ${offset}, log offset: ${found}`,
      )
    if (mode === 'print') printer.line('index entry', { offset, position })
    if (printer.isFull) await printer.flush()
  }
}

export async function dumpTimeIndex(file: InputFile, printer: Printer, mode: IndexMode): Promise<void> {
  const log = file.sibling('.log')
  const offsets = file.sibling('.index')
  if (mode === 'sanity check') return checkSanity(file, printer, ENTRY_BYTES.times, 8)
  const baseOffset = baseOffsetOf(file.path)
  const note = (title: string, text: string): void =>
    printer.finding(`${title} in :${path.resolve(file.path)}`, text)
  let previous = -1
  for (let position = 0; position + ENTRY_BYTES.times <= file.size; position += ENTRY_BYTES.times) {
    const entry = file.bytes(position, ENTRY_BYTES.times)
    const [timestamp, distance] = [readInt64(entry, 0), entry.readInt32BE(8)]
    if (distance === 0 && position > 0) return
    const offset = baseOffset + distance
    const batch = firstBatchWith(log, positionBefore(offsets, distance), offset)
    if (batch?.lastOffset === offset) {
      if (batch.maxTimestamp !== timestamp)
        note(
          'Found timestamp mismatch',
          `  Index timestamp: ${timestamp}, log timestamp: ${batch.maxTimestamp}`,
        )
      if (previous >= timestamp)
        note(
          'Found out of order timestamp',
          `  Index timestamp: ${timestamp}, Previously indexed timestamp: ${previous}`,
        )
    } else
      note(
        'The following indexed offsets are not found',
        `Indexed offset: ${offset}, found log offset: ${batch?.lastOffset ?? -1}`,
      )
    if (mode === 'print') printer.line('time index entry', { timestamp, offset })
    if (printer.isFull) await printer.flush()
    previous = timestamp
  }
}

export async function dumpTransactionIndex(file: InputFile, printer: Printer): Promise<void> {
  const size = ENTRY_BYTES.transactions
  for (let position = 0; position + size <= file.size; position += size) {
    const entry = file.bytes(position, size)
    const [producerId, firstOffset, lastOffset, lastStableOffset] = [2, 10, 18, 26].map((at) =>
      readInt64(entry, at),
    )
    printer.line('aborted transaction', {
      version: entry.readInt16BE(0),
      producerId,
      firstOffset,
      lastOffset,
      lastStableOffset,
    })
    if (printer.isFull) await printer.flush()
  }
}

/** `distance` is the offset minus the segment's base offset. */
function offsetEntry(file: InputFile, index: number): { distance: number; position: number } {
  const entry = file.bytes(index * ENTRY_BYTES.offsets, ENTRY_BYTES.offsets)
  return { distance: entry.readInt32BE(0), position: entry.readInt32BE(4) }
}

/** The position from which to search the log for an offset. */
function positionBefore(offsets: InputFile, distance: number): number {
  let position = 0
  for (let [low, high] = [0, Math.floor(offsets.size / ENTRY_BYTES.offsets)]; low < high;) {
    const middle = (low + high) >>> 1
    const entry = offsetEntry(offsets, middle)
    if (entry.distance === 0 || entry.distance > distance) high = middle
    else [low, position] = [middle + 1, entry.position]
  }
  return position
}

function firstBatchWith(log: InputFile, start: number, offset: number): BatchView | undefined {
  for (let position = start; ;) {
    const batch = log.headerAt(position)
    if (batch === undefined || batch.lastOffset >= offset) return batch
    position += batch.sizeBytes
  }
}

/** Looks only at the size and at the ends of an index. An entry has its offset at `offsetAt`, after its timestamp if it has one. */
function checkSanity(file: InputFile, printer: Printer, entryBytes: number, offsetAt: number): void {
  const refuse = (problem: string): never => {
    throw new ToolError(
      `Index file ${path.resolve(file.path)} is corrupt, ${problem}`,
      'org.apache.kafka.storage.internals.log.CorruptIndexException',
    )
  }
  if (file.size % entryBytes !== 0)
    refuse(`found ${file.size} bytes which is neither positive nor a multiple of ${entryBytes}`)
  const [first, last] = [
    file.bytes(0, entryBytes),
    file.bytes(Math.max(0, file.size - entryBytes), entryBytes),
  ]
  if (last.readInt32BE(offsetAt) < 0)
    refuse(`its last offset is less than the base offset ${baseOffsetOf(file.path)}`)
  if (offsetAt > 0 && readInt64(last, 0) < readInt64(first, 0))
    refuse('its last timestamp is less than its first')
  printer.line('result', { isSane: true }, `${file.path} passed sanity check.`)
}
