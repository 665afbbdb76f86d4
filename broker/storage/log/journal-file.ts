/**
 * The files of a log directory's journal (journal.ts), and what recovery takes from them.
 *
 *   .journal-N   rounds, then zeros. A higher N is newer.
 *   round        CRC-32C of the entries uint32 | size of the entries uint32 | entries
 *   entry        size of the key uint16 | size of the batches uint32 | key | batches, as the segment has them
 *
 * An entry without batches voids the earlier entries with its key.
 */
import { crc32c } from '../../../common/protocol/crc32c.ts'
import { type BatchView, eachBatch } from '../../../common/protocol/record-batch.ts'
import type { Files } from '../files.ts'

const NAME = /^\.journal-(\d+)$/
const ROUND_HEADER_BYTES = 8
const ENTRY_HEADER_BYTES = 6

export interface JournalEntry {
  readonly key: string
  readonly batches: Buffer
}

/** Names a log in the journal. The key is ASCII. */
export function journalKey(log: { topicId: string; topic: string; partition: number }): string {
  return `${log.topicId} ${log.topic}-${log.partition}`
}

export function journalPath(directory: string, number: number): string {
  return `${directory}/.journal-${number}`
}

/** The files that exist, oldest first. */
export function journalPaths(files: Files, directory: string): string[] {
  const numbers = files.list(directory).flatMap(({ name }) => NAME.exec(name)?.[1] ?? [])
  return numbers
    .map(Number)
    .sort((a, b) => a - b)
    .map((number) => journalPath(directory, number))
}

export function encodeRound(entries: readonly JournalEntry[]): Buffer {
  const size = entries.reduce(
    (sum, { key, batches }) => sum + ENTRY_HEADER_BYTES + key.length + batches.length,
    0,
  )
  const round = Buffer.allocUnsafe(ROUND_HEADER_BYTES + size)
  let at = round.writeUInt32BE(size, 4)
  for (const { key, batches } of entries) {
    at = round.writeUInt16BE(key.length, at)
    at = round.writeUInt32BE(batches.length, at)
    at += round.write(key, at, 'latin1')
    at += batches.copy(round, at)
  }
  round.writeUInt32BE(crc32c(round.subarray(ROUND_HEADER_BYTES)), 0)
  return round
}

/** Stops at a round that is torn or damaged. Nothing in a torn round was acknowledged, because its sync has not ended. */
function* entriesOf(file: Buffer, onBad: (position: number) => void): Generator<JournalEntry> {
  for (let at = 0; at + ROUND_HEADER_BYTES < file.length;) {
    const start = at + ROUND_HEADER_BYTES
    const end = start + file.readUInt32BE(at + 4)
    if (end === start) return
    if (end > file.length || crc32c(file.subarray(start, end)) !== file.readUInt32BE(at)) {
      onBad(at)
      return
    }
    for (at = start; at < end;) {
      const keyStart = at + ENTRY_HEADER_BYTES
      const keyEnd = keyStart + file.readUInt16BE(at)
      at = keyEnd + file.readUInt32BE(at + 2)
      yield { key: file.toString('latin1', keyStart, keyEnd), batches: file.subarray(keyEnd, at) }
    }
  }
}

/** Returns the batches of each key, oldest first. */
export function readJournal(
  files: Files,
  directory: string,
  onBadRound?: (file: string, position: number) => void,
): Map<string, Buffer[]> {
  const journaled = new Map<string, Buffer[]>()
  for (const path of journalPaths(files, directory)) {
    for (const { key, batches } of entriesOf(files.readFile(path) ?? Buffer.alloc(0), (at) =>
      onBadRound?.(path, at),
    )) {
      if (batches.length === 0) journaled.delete(key)
      else if (journaled.has(key)) journaled.get(key)!.push(batches)
      else journaled.set(key, [batches])
    }
  }
  return journaled
}

/**
 * Returns the batches that continue a log at `endOffset`, without a gap and in the leader epoch of its last batch. One
 * leader writes each offset of its epoch once. So these batches belong there, however old the journal is.
 */
export function continuation(journaled: readonly Buffer[], endOffset: number, epoch: number): BatchView[] {
  const found: BatchView[] = []
  let next = endOffset
  for (const batches of journaled) {
    for (const batch of eachBatch(batches)) {
      if (batch.baseOffset !== next || batch.leaderEpoch !== epoch) continue
      found.push(batch)
      next = batch.lastOffset + 1
    }
  }
  return found
}
