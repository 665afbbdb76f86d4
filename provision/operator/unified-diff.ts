/**
 * Computes the hunks of a unified diff (`diff -u` without its two heading lines): "@@ -4,3 +4,2 @@", then lines that
 * begin with " ", "-" or "+".
 */
import { createRequire } from 'node:module'
import type * as Diff from 'diff'

const CONTEXT_LINES = 3

/** Empty if the texts are equal. A last line without a line break differs from one with it. */
export function unifiedDiff(before: string, after: string): string[] {
  const { structuredPatch } = createRequire(import.meta.filename)('diff') as typeof Diff
  const { hunks } = structuredPatch('', '', before, after, undefined, undefined, { context: CONTEXT_LINES })
  return hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => [
    `@@ -${range(oldStart, oldLines)} +${range(newStart, newLines)} @@`,
    ...lines.flatMap((line, index) =>
      line.startsWith('\\')
        ? []
        : [lines[index + 1]?.startsWith('\\') === true ? `${line} (no line break at the end)` : line],
    ),
  ])
}

/** An empty range has the number of the line before it. */
function range(start: number, count: number): string {
  return count === 1 ? String(start) : `${count === 0 ? start - 1 : start},${count}`
}
