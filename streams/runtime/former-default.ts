/** In release 0.3, the default of max.task.idle.ms was 0. An application that comes straight from there keeps it, and so its results. */
import type { GroupOffset } from '../../client/api.ts'
import { decodeMetadata, formatMark, shapeMark } from '../tasks/offset-metadata.ts'
import type { Topology } from '../topology/plan.ts'
import type { Settings } from './settings.ts'

/** Each task of such an application commits this mark. */
export const FORMER_DEFAULT = '@0.3'

export function withFormerDefault(
  settings: Settings,
  { subtopologies }: Topology,
  offsets: readonly GroupOffset[],
): Settings {
  if (settings.isIdleSet || subtopologies.every(({ order }) => order.sources.size === 0)) return settings
  const names = new Set(
    offsets.flatMap(({ metadata }) => decodeMetadata(metadata ?? '')?.marks ?? []).map(([name]) => name),
  )
  const stores = subtopologies.flatMap((plan) => plan.stores)
  // Java commits neither of the two marks, and 0.4 commits both.
  const [hasShapes, hasFormats] = [shapeMark, formatMark].map((markOf) =>
    stores.some((store) => names.has(markOf(store)[0])),
  )
  if (!names.has(FORMER_DEFAULT) && (!hasShapes || hasFormats)) return settings
  settings.warn(
    `The application ${settings.applicationId} comes from brokerkit 0.3, so it keeps max.task.idle.ms=0 until it is reset. Set max.task.idle.ms to 0 to keep that for good, or to 1000 so that records wait for earlier ones in idle partitions.`,
  )
  return { ...settings, maxIdleMs: 0, keepsFormerDefault: true }
}
