/**
 * `lost-start-checkpoint` has the missing offsets that the log start offset has passed. Somebody may put their files
 * back, and retention must not delete them then.
 */
import { CorruptCheckpointError, readCheckpoint, writeCheckpoint } from '../checkpoint-file.ts'
import { offsetsOf } from '../file-names.ts'
import type { Files } from '../files.ts'
import { SegmentFiles } from '../segment/segment-files.ts'
import type { PartitionLogOptions } from './partition-log.ts'

const FILE = 'lost-start-checkpoint'

function readRange(files: Files, directory: string): number[] {
  try {
    return readCheckpoint(files, `${directory}/${FILE}`, 2)[0]?.map(Number) ?? []
  } catch (error) {
    if (error instanceof CorruptCheckpointError) return []
    throw error
  }
}

export async function noteLostStart(
  files: Files,
  directory: string,
  from: number,
  to: number,
): Promise<void> {
  const [formerFrom = from, formerTo] = readRange(files, directory)
  await writeCheckpoint(files, `${directory}/${FILE}`, [[formerTo === from ? formerFrom : from, to]])
}

/** The only replica serves such files again. Others set them aside, because their leader would raise the start again. */
export function withFilesPutBack(options: PartitionLogOptions): PartitionLogOptions {
  const { files, directory, logStartOffset, evidence, logger } = options
  const [from = 0, to] = readRange(files, directory)
  if (to === undefined || to > logStartOffset) return options
  const names = files.list(directory).map(({ name }) => name)
  const bases = offsetsOf(names, '.log')
  const back = bases.filter((base, index) => base < to && (bases[index + 1] ?? Infinity) <= logStartOffset)
  if (back.length > 0 && to === logStartOffset && evidence?.isReplicated === false) {
    const startOffset = Math.max(from, back[0]!)
    logger.warn({ directory, startOffset }, 'removed segments are back, and are served again')
    return { ...options, logStartOffset: startOffset, evidence: { ...evidence, startOffset } }
  }
  for (const base of back) {
    const keptAs = new SegmentFiles(files, directory, base, '').setAside()
    logger.warn(
      { keptAs },
      'a removed segment is back, but cannot be served. See docs/runbooks/removed-files.md',
    )
  }
  return options
}
