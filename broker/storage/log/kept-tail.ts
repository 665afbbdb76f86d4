/** Keeps acknowledged records that a truncation is about to remove, because no other replica may have them. */
import { whenInMemory } from '../cold-reads.ts'
import { copyRange } from '../copy-range.ts'
import { LOST, offsetFileName } from '../file-names.ts'
import { type Files, isNoSpace } from '../files.ts'
import type { Segment } from '../segment/segment.ts'

/** Copies the batches from `offset` on to `*.log.lost`, as far as the disk has room. Resolves to the paths. */
export async function keepTail(
  files: Files,
  directory: string,
  segments: readonly Segment[],
  offset: number,
): Promise<string[]> {
  const kept: string[] = []
  for (const segment of segments.filter(({ endOffset }) => endOffset > offset)) {
    let path = `${directory}/${offsetFileName(Math.max(offset, segment.baseOffset), '.log')}${LOST}`
    // Offsets are used again, so an earlier loss may have this name.
    while (files.exists(path)) path += LOST
    const position = await whenInMemory(() => segment.positionOf(offset))
    const file = files.open(segment.path)
    try {
      await copyRange(files, file, [position, segment.sizeBytes], path)
      kept.push(path)
    } catch (error) {
      if (isNoSpace(error)) break
      throw error
    } finally {
      file.close()
    }
  }
  return kept
}
