/** Reads stored offsets. An application that comes straight from release 0.3 or 0.4 keeps the way in which that release orders records. */
import type { GroupOffset } from '../../client/api.ts'
import { decodeMetadata, formatMark, shapeMark, STEPS } from '../tasks/offset-metadata.ts'
import type { Topology } from '../topology/plan.ts'
import type { Settings } from './settings.ts'

/** Each task of such an application commits its mark. */
const FORMER_DEFAULT = '@0.3'
const FORMER_ORDER = '@0.4'

/** In 0.3, the default of max.task.idle.ms was 0. */
export function withFormerDefault(
  settings: Settings,
  { subtopologies }: Topology,
  offsets: readonly GroupOffset[],
): Settings {
  if (settings.isIdleSet || subtopologies.every(({ order }) => order.sources.size === 0)) return settings
  const names = markNames(offsets)
  const stores = subtopologies.flatMap((plan) => plan.stores)
  // Java commits neither of the two marks, and 0.4 commits both.
  const [hasShapes, hasFormats] = [shapeMark, formatMark].map((markOf) =>
    stores.some((store) => names.has(markOf(store)[0])),
  )
  if (!names.has(FORMER_DEFAULT) && (!hasShapes || hasFormats)) return settings
  settings.warn(
    `The application ${settings.applicationId} comes from brokerkit 0.3, so it keeps max.task.idle.ms=0 until it is reset. Set max.task.idle.ms to 0 to keep that for good, or to 1000 so that records wait for earlier ones in idle partitions.`,
  )
  return { ...settings, maxIdleMs: 0, formerMarks: [FORMER_DEFAULT] }
}

/**
 * In 0.4, a table's aggregation behind a loop waits for watermarks. Release 0.6 keeps that, and so must a process that shares its group:
 * records without stamps would overtake earlier changes of their rows.
 */
export function withFormerOrder(settings: Settings, topology: Topology, offsets: readonly GroupOffset[]) {
  const [plans, names] = [topology.subtopologies, markNames(offsets)]
  const isFormer =
    names.has(FORMER_ORDER) ||
    (plans.some(({ stores }) => stores.some((store) => names.has(formatMark(store)[0]))) &&
      ![...names].some((name) => name.startsWith(STEPS)))
  if (!isFormer || plans.every(({ order, formerOrder }) => order.sources.size === formerOrder.sources.size))
    return { settings, topology }
  return {
    settings: { ...settings, formerMarks: [...settings.formerMarks, FORMER_ORDER] },
    topology: { ...topology, subtopologies: plans.map((plan) => ({ ...plan, order: plan.formerOrder })) },
  }
}

function markNames(offsets: readonly GroupOffset[]): Set<string> {
  return new Set(
    offsets.flatMap(({ metadata }) => decodeMetadata(metadata)?.marks.map(([name]) => name) ?? []),
  )
}
