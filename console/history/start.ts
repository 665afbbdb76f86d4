/** Samples the snapshot every five seconds. */
import { repeat } from '../../common/runtime/repeat.ts'
import type { History } from '../api/cluster.ts'
import type { Changing, Context, Part } from '../parts.ts'
import type { ClusterSnapshot } from '../snapshot/snapshot.ts'
import { SLOT_MS } from './recent.ts'
import { type Sample, Sampler } from './series.ts'
import { HistoryStore, type Line, MAX_SERIES } from './store.ts'

export interface HistorySource extends Part {
  read(lines: readonly Line[], spanMs: number): Promise<History>
}

/** A timer may fire a little early. */
const INTO_SLOT_MS = 50

export function startHistory(
  context: Context,
  snapshot: Changing<ClusterSnapshot>,
  more?: () => Sample[],
): HistorySource {
  const store = new HistoryStore(context, context.settings.stateFolder)
  const sampler = new Sampler(MAX_SERIES)
  const untilNextSlotMs = (): number => SLOT_MS - (context.clock.now() % SLOT_MS) + INTO_SLOT_MS
  const stop = repeat(context.clock, untilNextSlotMs, () =>
    store.add(sampler.samplesOf(snapshot.current, more?.())),
  )
  return {
    read: (lines, spanMs) => store.read(lines, spanMs),
    stop() {
      stop()
      return store.stop()
    },
  }
}
