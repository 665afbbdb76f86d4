/** As e3b0b3a9 exported it. A broker takes the files that this writes for removed segments. */
import { BATCH_HEADER_BYTES } from '../../common/protocol/record-batch.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import {
  DELETED,
  offsetFileName,
  offsetOfChecksums,
  offsetsOf,
  SWAP,
} from '../../broker/storage/file-names.ts'
import type { Files } from '../../broker/storage/files.ts'
import type { LeaderEpochs } from '../../broker/storage/log/leader-epochs.ts'

export interface MissingSegmentsOptions {
  readonly files: Files
  readonly directory: string
  readonly logger: Logger
  readonly epochs: LeaderEpochs
  readonly logStartOffset: number
  /** True if no older records are in the bucket. */
  readonly beginsOnDisk?: boolean
}

/** `names` are all files of the directory. Returns the base offsets of the new segments. */
export function replaceMissingSegments(names: readonly string[], options: MissingSegmentsOptions): number[] {
  const { files, directory, logger } = options
  const missing = missingBases(names, options)
  if (missing.length === 0) return []
  logger.error(
    { directory, segments: missing },
    'segment files are missing, so their records count as damaged. See docs/runbooks/damaged-records.md',
  )
  for (const base of missing) {
    for (const suffix of ['.index', '.timeindex', '.log'] as const) {
      const file = files.open(`${directory}/${offsetFileName(base, suffix)}`, { create: true })
      // Retention would remove an empty segment at once.
      if (suffix === '.log') file.truncate(BATCH_HEADER_BYTES)
      file.close()
    }
  }
  return missing
}

function missingBases(names: readonly string[], options: MissingSegmentsOptions): number[] {
  const { files, directory, epochs, logStartOffset, beginsOnDisk } = options
  // The broker itself was replacing segments.
  if (names.some((name) => name.includes(SWAP))) return []
  const bases = offsetsOf(names, '.log')
  if (bases.length === 0) return []
  const there = new Set(bases)
  // The broker removes a checksum file before its segment.
  const orphans = names
    .flatMap((name) => offsetOfChecksums(name) ?? [])
    .filter((base) => !there.has(base) && base < bases.at(-1)!)
  // The first leader epoch begins with the log. Its file is behind only just after the broker has removed segments, or all records.
  const start = Math.max(logStartOffset, epochs.all[0]?.startOffset ?? Infinity)
  const hasLostStart =
    beginsOnDisk &&
    [bases[0]!, ...orphans].every((base) => start < base) &&
    !names.some((name) => name.endsWith(`.log${DELETED}`)) &&
    files.stat(`${directory}/${offsetFileName(bases[0]!, '.log')}`)!.sizeBytes > 0
  return hasLostStart ? [start, ...orphans] : orphans
}
