/** Reads stored offsets. An application that comes straight from release 0.4 keeps the way in which that release orders records. */
import type { GroupOffset } from '../../client/api.ts'
import { decodeMetadata, formatMark, STEPS } from '../tasks/offset-metadata.ts'
import type { Topology } from '../topology/plan.ts'
import type { Settings } from './settings.ts'

/** Each task of such an application commits its mark. */
const FORMER_ORDER = '@0.4'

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
    settings: { ...settings, formerMarks: [FORMER_ORDER] },
    topology: { ...topology, subtopologies: plans.map((plan) => ({ ...plan, order: plan.formerOrder })) },
  }
}

function markNames(offsets: readonly GroupOffset[]): Set<string> {
  return new Set(
    offsets.flatMap(({ metadata }) => decodeMetadata(metadata)?.marks.map(([name]) => name) ?? []),
  )
}
