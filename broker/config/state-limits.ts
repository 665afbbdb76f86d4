/**
 * Limits the state that clients pile up in the heap (docs/sizing.md). Each kind has its own share, so one job with ever new ids does
 * not shut out new groups. A limit refuses only new groups and transactional ids. Stored ones load as long as the heap has room.
 */
import { getHeapStatistics } from 'node:v8'

import { KafkaError } from '../../common/protocol/errors.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import {
  STATE_KINDS,
  type StateKind,
  type StateReport,
  WARNED_RATIO,
} from '../../common/runtime/state-kinds.ts'
import type { Config } from './config.ts'

export interface StateUse {
  readonly entries: number
  /** An estimate of their heap. */
  readonly bytes: number
  readonly topic?: string
}

interface Watched {
  readonly parts: () => Iterable<StateUse>
  readonly stretch: () => number
  measuredMs: number
  entries: number
  bytes: number
  ratio: number
  topic?: string | undefined
}

/** V8's limit includes the young generation and the broker's code. */
const OWN_BYTES = 48 * 2 ** 20
const HEAP_BYTES = Math.max(OWN_BYTES, getHeapStatistics().heap_size_limit - OWN_BYTES)
/** All kinds together may take this part of the heap. It holds each share once, and the shares of the coordinators twice. */
const FULL_SHARE = 0.82
/** A measurement visits all logs or groups. */
const FRESH_MS = 1_000
/** Fast clients add over 10 MB in a second. So a kind that grows towards its limit is measured more often. */
const NEAR_LIMIT = { ratio: 0.5, freshMs: 200 }
/** From this ratio on, the limits also apply to the growth of known groups, and to logs with few segments. */
export const LAST_RATIO = 1.2

export class StateLimits {
  readonly #options
  readonly #watched = new Map<StateKind, Watched>()

  constructor(options: { config: Pick<Config, 'get'>; clock: Clock; logger: Logger; heapBytes?: number }) {
    this.#options = { heapBytes: HEAP_BYTES, ...options }
  }

  /** `stretch` multiplies the limit while this broker stands in for other brokers. */
  watch(kind: StateKind, parts: Watched['parts'], stretch = () => 1): void {
    this.#watched.set(kind, { parts, stretch, measuredMs: -Infinity, entries: 0, bytes: 0, ratio: 0 })
  }

  /** 1 at the limit. */
  ratio(kind: StateKind): number {
    return this.#measured(kind)?.ratio ?? 0
  }

  all(): StateReport[] {
    return Array.from(this.#watched.keys(), (kind) => {
      const { entries, bytes, ratio, topic } = this.#measured(kind)!
      return { kind, entries, bytes, ratio, topic }
    })
  }

  /** A broker gets there only if it stands in for several others, or after its heap was made smaller. */
  isHeapFull(freshMs = 0): boolean {
    const kinds = Array.from(this.#watched.keys(), (kind) => this.#measured(kind, freshMs)!)
    return bytesOf(kinds) >= FULL_SHARE * this.#wholeHeapBytes
  }

  /** Throws an error that is not retriable. A `limit` above 1 also lets a client into a full heap. */
  mustHaveRoom(kind: StateKind, limit = 1): void {
    const lastRatio = this.ratio(kind)
    const isNear = lastRatio >= NEAR_LIMIT.ratio && lastRatio < limit
    const { entries = 0, ratio = 0 } = this.#measured(kind, isNear ? NEAR_LIMIT.freshMs : FRESH_MS) ?? {}
    if (ratio < limit && (limit > 1 || !this.isHeapFull(FRESH_MS))) return
    const { title, advice } = STATE_KINDS[kind]
    throw new KafkaError(
      'POLICY_VIOLATION',
      `the broker has ${entries} ${title}, and no memory for more: ${advice}`,
    )
  }

  /** A setting below the real heap does not keep stored groups and transactional ids from loading. */
  get #wholeHeapBytes(): number {
    return Math.max(this.#options.config.get('state.limits.heap.bytes'), this.#options.heapBytes)
  }

  limitBytes(kind: StateKind): number {
    const heapBytes = this.#options.config.get('state.limits.heap.bytes') || this.#options.heapBytes
    return heapBytes * STATE_KINDS[kind].heapShare * (this.#watched.get(kind)?.stretch() ?? 1)
  }

  #measured(kind: StateKind, freshMs = FRESH_MS): Watched | undefined {
    const { clock, logger } = this.#options
    const watched = this.#watched.get(kind)
    if (watched === undefined || clock.monotonicMs() - watched.measuredMs < freshMs) return watched
    const { advice } = STATE_KINDS[kind]
    let [entries, bytes] = [0, 0]
    let largest: StateUse | undefined
    for (const part of watched.parts()) {
      entries += part.entries
      bytes += part.bytes
      if (part.bytes > (largest?.bytes ?? 0)) largest = part
    }
    const ratio = bytes / this.limitBytes(kind)
    if ([WARNED_RATIO, 1].some((mark) => watched.ratio < mark && ratio >= mark))
      logger.warn(
        { kind, entries, percent: Math.floor(ratio * 100), advice },
        "the clients' state fills its share of the heap",
      )
    return Object.assign(watched, {
      entries,
      bytes,
      ratio,
      topic: largest?.topic,
      measuredMs: clock.monotonicMs(),
    })
  }
}

function bytesOf(parts: readonly Pick<StateUse, 'bytes'>[]): number {
  return parts.reduce((sum, { bytes }) => sum + bytes, 0)
}
