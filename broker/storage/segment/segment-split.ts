/**
 * Saves the intact batches that follow a damaged one, before recovery cuts the segment there. Each run of them becomes
 * a segment. The log then lacks only the damaged batches, as if their files had been removed.
 */
import { dirname } from 'node:path'
import { BATCH_HEADER_BYTES } from '../../../common/protocol/record-batch.ts'
import { copyRange } from '../copy-range.ts'
import { LOST, offsetFileName } from '../file-names.ts'
import type { Files, OpenFile } from '../files.ts'
import type { Boundary } from './batch-check.ts'
import { BatchScanner, CHUNK_BYTES } from './batch-scanner.ts'
import type { Segment } from './segment.ts'

const [MAGIC, MAGIC_AT] = [2, 16]

/** Intact batches in a row. */
export interface Run {
  readonly start: Boundary
  readonly end: Boundary
}

/**
 * `bad` has the position of the first bad batch, and the first offset that the log lacks. The runs begin before
 * `limit`. The bytes between them are kept as `*.log.lost`. Resolves to the base offsets of the new segments.
 */
export async function splitAtDamage(
  files: Files,
  { path, writtenMs }: Segment,
  bad: Boundary,
  limit: number,
): Promise<number[]> {
  const file = files.open(path)
  const pathOf = (offset: number): string => `${dirname(path)}/${offsetFileName(offset, '.log')}`
  try {
    const runs = runsAfter(file, bad, limit)
    for (const [index, { position, offset }] of [bad, ...runs.map(({ end }) => end)].entries()) {
      const end = runs[index]?.start.position ?? file.size()
      if (offset < limit && position < end)
        await copyRange(files, file, [position, end], pathOf(offset) + LOST)
    }
    // The last one first, because after a crash only the runs before the next segment are found again.
    for (const { start, end } of runs.toReversed()) {
      await copyRange(files, file, [start.position, end.position], pathOf(start.offset))
      files.setModified(pathOf(start.offset), writtenMs)
    }
    return runs.map(({ start }) => start.offset)
  } finally {
    file.close()
  }
}

/** See `splitAtDamage`. */
export function runsAfter(file: OpenFile, bad: Boundary, limit: number): Run[] {
  const runs: Run[] = []
  for (let end = bad; end.offset < limit;) {
    const start = byLength(file, end, limit) ?? bySearch(file, end, limit)
    if (start === undefined) break
    const scanner = new BatchScanner(file, start.position, file.size(), start.offset)
    for (let batch = scanner.nextIntact(); batch !== undefined; batch = scanner.nextIntact())
      end = { position: scanner.position, offset: batch.lastOffset + 1 }
    runs.push({ start, end })
  }
  return runs
}

/** Returns the start of the batch at `position`, if it is intact and its offset is one from `bad` to `limit`. */
function intactAt(file: OpenFile, position: number, bad: Boundary, limit: number): Boundary | undefined {
  const scanner = (): BatchScanner =>
    new BatchScanner(file, position, file.size(), bad.offset, BATCH_HEADER_BYTES)
  const offset = scanner().nextHeader()?.baseOffset ?? -1
  // The damaged segment keeps its name.
  const lowest = bad.position === 0 ? bad.offset + 1 : bad.offset
  return offset >= lowest && offset < limit && scanner().nextIntact() ? { position, offset } : undefined
}

/** Follows the lengths of the bad batches, for as long as their offsets agree with them. */
function byLength(file: OpenFile, bad: Boundary, limit: number): Boundary | undefined {
  const scanner = new BatchScanner(file, bad.position, file.size(), 0)
  for (let header = scanner.nextHeader(); header !== undefined; header = scanner.nextHeader()) {
    const start = intactAt(file, scanner.position, bad, limit)
    if (start !== undefined) return start.offset === header.lastOffset + 1 ? start : undefined
  }
  return undefined
}

function bySearch(file: OpenFile, bad: Boundary, limit: number): Boundary | undefined {
  let from = bad.position + 1
  for (let position = from; position < file.size(); position += CHUNK_BYTES) {
    const chunk = read(file, position, CHUNK_BYTES + MAGIC_AT)
    for (let magic = chunk.indexOf(MAGIC, MAGIC_AT); magic >= 0; magic = chunk.indexOf(MAGIC, magic + 1)) {
      const at = magic - MAGIC_AT
      const offset = Number(chunk.readBigInt64BE(at))
      if (position + at < from || offset < bad.offset || offset >= limit) continue
      const start = intactAt(file, position + at, bad, limit)
      if (start === undefined) continue
      const stop = earlyStop(file, start, limit)
      if (stop === undefined) return start
      from = stop
    }
  }
  return undefined
}

/**
 * The value of a record may be a batch, too. Other bytes follow it, whereas the batches of the log go on up to `limit`,
 * the end of the file, or a hole. Returns where these other bytes begin.
 */
function earlyStop(file: OpenFile, start: Boundary, limit: number): number | undefined {
  const scanner = new BatchScanner(file, start.position, file.size(), start.offset)
  for (let header = scanner.nextHeader(); header !== undefined; header = scanner.nextHeader())
    if (header.lastOffset + 1 >= limit) return undefined
  const rest = read(file, scanner.position, BATCH_HEADER_BYTES)
  return rest.length === 0 || rest.equals(Buffer.alloc(BATCH_HEADER_BYTES)) ? undefined : scanner.position
}

function read(file: OpenFile, position: number, sizeBytes: number): Buffer {
  const bytes = Buffer.allocUnsafe(sizeBytes)
  return bytes.subarray(0, file.read(bytes, position))
}
