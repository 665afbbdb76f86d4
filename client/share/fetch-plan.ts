/**
 * Divides the records that the application can take among the brokers. A fetch keeps its part until it is answered, and blocks the
 * acknowledgements of its session meanwhile. So a fetch waits at the broker only while that holds up nothing.
 */

export interface Source {
  /** The fetches in a row that have brought nothing. With 0, the broker probably has more. */
  readonly emptyFetches: number
  readonly fetchedAtMs: number
  readonly pausedUntilMs: number
  readonly locks: { readonly isEmpty: boolean; readonly hasUnsent: boolean }
  readonly request: { readonly maxRecords: number; readonly dueMs: number } | undefined
}

export interface FetchPlan<One> {
  readonly fetches: Map<One, { readonly maxRecords: number; readonly maxWaitMs: number }>
  /** When a broker that must pause is due. */
  readonly nextMs: number
}

/** While one broker has records, the others are asked this often. */
const PROBE_MS = 50
/** The longest wait while the member has records of that broker, or can take too few to wait at all brokers. */
const SHORT_WAIT_MS = 100
/** After so many empty fetches from each broker, the member is idle. It then takes `maxWaitMs` for one round of them. */
const IDLE_FETCHES = 10
/** A broker that is this late loses its part, so that a frozen one does not stop the work. */
const OVERDUE_MS = 1000

/** `wanted` includes what the fetches under way may bring. `canFetch` is asked only about sources without a request. */
export function planFetches<One extends Source>(
  sources: readonly One[],
  canFetch: (source: One) => boolean,
  { wanted, maxWaitMs, nowMs }: { wanted: number; maxWaitMs: number; nowMs: number },
): FetchPlan<One> {
  const hasRecords = (source: One): boolean => source.emptyFetches === 0
  const isFlowing = sources.some(hasRecords)
  const isIdle = sources.every(({ emptyFetches, locks }) => emptyFetches >= IDLE_FETCHES && locks.isEmpty)
  const dueMsOf = ({ emptyFetches, fetchedAtMs, pausedUntilMs }: One): number =>
    Math.max(pausedUntilMs, isFlowing ? fetchedAtMs + Math.min(PROBE_MS, 2 ** emptyFetches - 1) : 0)
  const waitMsOf = ({ locks }: One): number => {
    if (isFlowing || locks.hasUnsent) return 0
    if (locks.isEmpty && (sources.length === 1 || wanted >= 2 * sources.length)) return maxWaitMs
    const roundMs = isIdle ? maxWaitMs : SHORT_WAIT_MS
    return Math.min(maxWaitMs, Math.ceil(roundMs * Math.min(1, wanted / sources.length)))
  }

  let free = wanted
  for (const { request } of sources)
    if (request && nowMs < request.dueMs + OVERDUE_MS) free -= request.maxRecords
  const idle = free > 0 ? sources.filter((source) => source.request === undefined && canFetch(source)) : []
  const due = idle.filter((source) => dueMsOf(source) <= nowMs).sort((a, b) => a.fetchedAtMs - b.fetchedAtMs)
  const chosen = due.slice(0, Math.max(0, free))
  // Each gets one record. Those that have records divide the rest.
  const sharing = sources.length === 1 ? chosen : chosen.filter(hasRecords)
  const rest = free - chosen.length
  const fetches: FetchPlan<One>['fetches'] = new Map()
  for (const source of chosen) {
    const index = sharing.indexOf(source)
    const more = index < 0 ? 0 : Math.ceil((rest - index) / sharing.length)
    fetches.set(source, { maxRecords: 1 + more, maxWaitMs: waitMsOf(source) })
  }
  return { fetches, nextMs: Math.min(...idle.map(dueMsOf).filter((dueMs) => dueMs > nowMs)) }
}
