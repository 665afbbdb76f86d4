/**
 * Java's sliding windows (KIP-450). A window includes both its ends. One window ends at each record. Another one starts just behind
 * the record, unless it would be empty. Between two such starts the content is constant, so a new window begins as a copy of the one before.
 */
import { timeWindowed } from '../serdes.ts'
import {
  neverReopened,
  RetainedRows,
  type TimedLayout,
  windowLayout,
  windowRowKey,
} from '../stores/layouts.ts'
import type { Row } from '../topology/plan.ts'
import type { Slicing } from './aggregations.ts'

export function bySlidingWindow(sizeMs: number, graceMs: number, retentionMs: number): Slicing<TimedLayout> {
  return {
    windows: { closesAfterMs: graceMs + 1, serdeOf: (key) => timeWindowed(key, sizeMs) },
    layoutOf: (spec) => ({
      ...windowLayout(spec, sizeMs, retentionMs),
      shape: `sliding windows of ${sizeMs} ms`,
    }),
    start(context, layout, writer, fold) {
      const retained = new RetainedRows(context, layout)
      const clock = context.clock(`${layout.name}:time`, retained.leastMs)
      const firstOpen = neverReopened(context, layout)
      const firstOpenAt = (nowMs: number): number => firstOpen(nowMs - graceMs - sizeMs)
      firstOpenAt(clock.nowMs())
      return (record) => {
        if (record.key === null || record.value === null) return context.drop('null')
        const { timestamp } = record
        const key = layout.keys.pack(record.key)
        const nowMs = clock.see(timestamp)
        const firstOpenMs = firstOpenAt(nowMs)
        const firstMs = Math.max(0, timestamp - sizeMs)
        if (firstMs < firstOpenMs) context.drop('late')
        if (timestamp < firstOpenMs) return
        const near = Array.from(
          retained.find(key, firstMs - sizeMs, timestamp + 1),
          (row) => [layout.timeOf!(row), row] as const,
        )
        // The user's function may throw, so it runs for all windows before any row changes.
        const sums = [...windowsAround(timestamp, firstMs, near)]
          .filter(([startMs]) => startMs >= firstOpenMs)
          .map(([startMs, row]) => {
            if (startMs > timestamp) return { ...row!, startMs }
            const sum = fold.add(
              row ? layout.values.unpack(row.value) : fold.initial(),
              record.value,
              record.key,
            )
            if (sum === null)
              throw new TypeError(
                'The sum of a sliding window cannot be null, because later windows begin with it.',
              )
            return {
              startMs,
              value: layout.values.pack(sum),
              timestamp: Math.max(timestamp, row?.timestamp ?? 0),
            }
          })
        for (const sum of sums) writer.put(windowRowKey(key, sum.startMs), sum.value, sum.timestamp, record)
        retained.advance(nowMs - sizeMs)
      }
    },
  }
}

/**
 * The windows that a record changes or makes, by their starts, with their content before the record. A row's timestamp is that of its
 * latest record.
 */
function windowsAround(
  timeMs: number,
  firstMs: number,
  near: readonly (readonly [number, Row])[],
): Map<number, Row | undefined> {
  const rowBefore = (ms: number) => near.findLast(([startMs]) => startMs <= ms)?.[1]
  const contentAt = (ms: number) => ((rowBefore(ms)?.timestamp ?? -1) >= ms ? rowBefore(ms) : undefined)
  const first = contentAt(firstMs)
  const windows = new Map([[firstMs, first]])
  if (first !== undefined && first.timestamp < timeMs) windows.set(first.timestamp + 1, undefined)
  for (const [startMs, row] of near) if (startMs > firstMs && startMs <= timeMs) windows.set(startMs, row)
  const behind = contentAt(timeMs + 1)
  if (behind !== undefined && near.at(-1)![0] <= timeMs) windows.set(timeMs + 1, behind)
  return windows
}
