/** Shares this node's report with the other consoles, and keeps theirs. The time in each report also measures the clocks. */
import type { ClockOffset } from '../../diagnosis/clock-problems.ts'
import type { Context, Neighbours } from '../parts.ts'
import type { ClusterSnapshot } from '../snapshot/snapshot.ts'
import type { WatchedNode } from './node-problems.ts'
import type { NodeReport, OwnNodeWatch } from './own-node.ts'

/** Right after the start, the silence of another console says nothing. */
const STARTING_MS = 5_000
/** An answer that was slow makes a clock look behind. The fastest of this many answers counts. */
const CLOCK_SAMPLES = 5
const CLOCK_ERROR_MS = 50

interface Heard {
  readonly heardMs: number
  /** The same moment by the monotonic clock. */
  readonly atMs: number
  readonly offsetsMs: readonly number[]
}

export class NodeReports {
  readonly #context: Pick<Context, 'settings' | 'clock'>
  readonly #neighbours: Neighbours
  readonly #own: OwnNodeWatch | undefined
  readonly #shared: () => ReadonlyMap<number, { readonly value: NodeReport; readonly heardMs: number }>
  readonly #heard = new Map<number, Heard>()
  readonly #startedMs: number

  constructor(
    context: Pick<Context, 'settings' | 'clock'>,
    neighbours: Neighbours,
    own: OwnNodeWatch | undefined,
  ) {
    this.#context = context
    this.#neighbours = neighbours
    this.#own = own
    this.#shared = own === undefined ? () => new Map() : neighbours.share('node', () => own.report())
    this.#startedMs = context.clock.monotonicMs()
  }

  /** How long this console has been watching. */
  get watchedMs(): number {
    return this.#context.clock.monotonicMs() - this.#startedMs
  }

  get isStarting(): boolean {
    return this.watchedMs < STARTING_MS
  }

  /** The nodes of the snapshot, each with what its console says. */
  nodesOf({ nodes }: ClusterSnapshot): WatchedNode[] {
    const { settings, clock } = this.#context
    const shared = this.#shared()
    const answering = this.#neighbours.answering()
    for (const [id, { value, heardMs }] of shared) this.#take(id, value, heardMs)
    return nodes.map((node) => {
      const expected = settings.nodes.find(({ id }) => id === node.id)
      const named = { ...node, ssh: expected?.ssh }
      if (this.#own === undefined || expected === undefined)
        return { ...named, report: undefined, quietMs: undefined }
      if (node.id === settings.self!.id) return { ...named, report: this.#own.report(), quietMs: 0 }
      const heard = this.#heard.get(node.id)
      const quietMs =
        heard === undefined && this.isStarting
          ? undefined
          : clock.monotonicMs() - (heard?.atMs ?? this.#startedMs)
      // A console answers a moment before its watch has started.
      const report = answering.includes(node.id)
        ? (shared.get(node.id)?.value ?? { nowMs: clock.now() })
        : undefined
      return { ...named, report, quietMs: report !== undefined && heard === undefined ? 0 : quietMs }
    })
  }

  /** The clocks that are measured, this node's included. */
  clocks(): Map<string, ClockOffset> {
    const { self } = this.#context.settings
    const clocks = new Map<string, ClockOffset>()
    if (self !== undefined) clocks.set(`node ${self.id}`, { clockOffsetMs: 0, clockErrorMs: 0 })
    for (const id of this.#neighbours.answering()) {
      const { offsetsMs = [] } = this.#heard.get(id) ?? {}
      // Rounded, so that the finding does not change each second.
      const clockOffsetMs = Math.round(Math.max(...offsetsMs) / 100) * 100
      if (offsetsMs.length === CLOCK_SAMPLES)
        clocks.set(`node ${id}`, { clockOffsetMs, clockErrorMs: CLOCK_ERROR_MS })
    }
    return clocks
  }

  #take(id: number, { nowMs }: NodeReport, heardMs: number): void {
    const { clock } = this.#context
    const before = this.#heard.get(id)
    if (before?.heardMs === heardMs) return
    // The wall clock may have been set since the answer came.
    const agoMs = Math.min(Math.max(0, clock.now() - heardMs), 1_000)
    const offsetsMs = [...(before?.offsetsMs ?? []), nowMs - heardMs].slice(-CLOCK_SAMPLES)
    this.#heard.set(id, { heardMs, atMs: clock.monotonicMs() - agoMs, offsetsMs })
  }
}
