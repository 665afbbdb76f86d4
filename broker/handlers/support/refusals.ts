/** Keeps the refusals that clients get again and again, whatever the error is (docs/design/symptoms.md). */
import { type ErrorName, shortened } from '../../../common/protocol/errors.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import { Streak, streakKeyOf } from '../../../common/runtime/refusal-streak.ts'
import {
  LASTING_MS,
  type LastingRefusal,
  type OwnError,
  type RecentRefusal,
  type Refused,
} from '../../../common/runtime/symptoms.ts'
import { isOwnClient } from '../../../common/services.ts'
import type { ImageDelta } from '../../metadata/image.ts'

/** Healthy clients get these now and then, when a leader moves or a member leaves. They count only if one broker gives them without a pause. */
const PASSING: ReadonlySet<string> = new Set<ErrorName | OwnError>([
  'TLS_ABANDONED',
  'UNSTABLE_OFFSET_COMMIT',
  'NOT_ENOUGH_REPLICAS',
  'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
  'NOT_LEADER_OR_FOLLOWER',
  'LEADER_NOT_AVAILABLE',
  'REPLICA_NOT_AVAILABLE',
  'FENCED_LEADER_EPOCH',
  'UNKNOWN_LEADER_EPOCH',
  'OFFSET_NOT_AVAILABLE',
  'OFFSET_OUT_OF_RANGE',
  'UNKNOWN_TOPIC_OR_PARTITION',
  'UNKNOWN_TOPIC_ID',
  'NOT_CONTROLLER',
  'NETWORK_EXCEPTION',
  'NOT_COORDINATOR',
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'ILLEGAL_GENERATION',
  'STALE_MEMBER_EPOCH',
])
const PAUSE_OF_PASSING_MS = 12_000
const RECENT_MS = 3_600_000
/** So many attempts span more than a minute. */
const MAX_ATTEMPTS = 16
const MAX_STREAKS = 1_000
const MAX_REPORTED = 50

interface Entry {
  refused: Refused
  /** It counts a user's refusals for ever new topics, groups or transactional ids. */
  readonly hasManyNames: boolean
  readonly sinceMs: number
  /** Its times are monotonic. */
  readonly streak: Streak
  /** These include earlier streaks, because other brokers may have refused the client in between. */
  attemptsMs: readonly number[]
  mayBeOver: boolean
}

export class Refusals {
  readonly #clock: Clock
  readonly #entries = new Map<string, Entry>()
  /** Since when each producer has lacked the batch that a log expects. The latest comes last. */
  readonly #gapsSinceMs = new Map<string, number>()
  #sweptMs = -Infinity

  constructor(clock: Clock) {
    this.#clock = clock
  }

  readonly add = (refused: Refused): void => {
    const { error, api, clientId = '', user = '' } = refused
    // The nodes' own services have findings of their own.
    if (isOwnClient(clientId, user)) return
    const nowMs = this.#clock.monotonicMs()
    if (error === 'OUT_OF_ORDER_SEQUENCE_NUMBER' && !this.#isStuck(refused, nowMs)) return
    this.#sweep(nowMs)
    const hasRoom = (key: string): boolean => this.#entries.size < MAX_STREAKS || this.#entries.has(key)
    const [narrow, wide] = [streakKeyOf(refused), streakKeyOf(refused, true)]
    if (hasRoom(narrow)) {
      const isRepeated = this.#running(narrow, nowMs) !== undefined
      const { hasLasted } = this.#count(narrow, refused, false, nowMs)
      if (hasLasted) this.#entries.delete(wide)
      if (hasLasted || api === undefined || PASSING.has(error)) return
      // A name that repeats gets a finding of its own, so it must not begin a second one.
      if (isRepeated && !this.#running(wide, nowMs)?.streak.hasLasted) return
    }
    this.#count(hasRoom(wide) ? wide : `${error} ${api}`, refused, true, nowMs)
  }

  noteChange({ topics, brokers, acls, users, brokerConfigsChanged, clientQuotasChanged }: ImageDelta): void {
    const isForAll =
      brokers.size > 0 || brokerConfigsChanged || clientQuotasChanged || (acls ?? users) !== undefined
    if (!isForAll && topics.size === 0) return
    for (const entry of this.#entries.values()) {
      const { topic = '', group, transactionalId } = entry.refused
      const ofState = (group && '__consumer_offsets') ?? (transactionalId && '__transaction_state') ?? ''
      entry.mayBeOver ||= isForAll || topics.has(topic) || topics.has(ofState)
    }
  }

  lasting(): LastingRefusal[] {
    return this.#lasted(false)
  }

  /** These have stopped although nothing has changed. Their clients may only be waiting. */
  paused(): LastingRefusal[] {
    return this.#lasted(true)
  }

  recent(): RecentRefusal[] {
    const nowMs = this.#clock.monotonicMs()
    const entries = [...this.#entries.values()]
      .filter((entry) => isRecent(entry, nowMs))
      .toSorted((a, b) => b.streak.lastMs - a.streak.lastMs)
    return bounded(entries).map((entry) => ({
      ...reportOf(entry),
      attemptsMs: entry.attemptsMs,
      quietMs: Math.round(nowMs - entry.streak.lastMs),
    }))
  }

  /**
   * After any retriable failure, the batches that were in flight behind the failed one are out of order. Only a log that keeps
   * expecting the same sequence proves that the producer does not get on. The reason names producer, epoch and both sequences.
   */
  #isStuck({ topic, reason = '' }: Refused, nowMs: number): boolean {
    const gaps = this.#gapsSinceMs
    const gap = `${topic} ${reason.replace(/sequence -?\d+/, '')}`
    const sinceMs = gaps.get(gap) ?? nowMs
    gaps.delete(gap)
    gaps.set(gap, sinceMs)
    if (gaps.size > MAX_STREAKS) gaps.delete(gaps.keys().next().value!)
    return nowMs - sinceMs >= LASTING_MS
  }

  #lasted(isQuiet: boolean): LastingRefusal[] {
    const nowMs = this.#clock.monotonicMs()
    const entries = [...this.#entries.values()]
      .filter(({ streak }) => streak.hasLasted && streak.isQuietAfter(nowMs - streak.lastMs) === isQuiet)
      .filter((entry) => !hasEnded(entry, nowMs))
    return bounded(entries).map(reportOf)
  }

  #running(key: string, nowMs: number): Entry | undefined {
    const entry = this.#entries.get(key)
    return entry === undefined || hasEnded(entry, nowMs) ? undefined : entry
  }

  #count(key: string, refused: Refused, hasManyNames: boolean, nowMs: number): Streak {
    const entry = this.#running(key, nowMs) ?? {
      refused,
      hasManyNames,
      sinceMs: this.#clock.now(),
      streak: new Streak(nowMs),
      attemptsMs: this.#entries.get(key)?.attemptsMs ?? [],
      mayBeOver: false,
    }
    this.#entries.set(key, entry)
    entry.mayBeOver = false
    if (entry.streak.add(nowMs)) {
      entry.refused = shortCopy(refused)
      entry.attemptsMs = [...entry.attemptsMs, this.#clock.now()].slice(-MAX_ATTEMPTS)
    }
    return entry.streak
  }

  /** Streaks that have ended may take half of the room. */
  #sweep(nowMs: number): void {
    if (nowMs - this.#sweptMs < PAUSE_OF_PASSING_MS) return
    this.#sweptMs = nowMs
    for (const [key, entry] of this.#entries)
      if (hasEnded(entry, nowMs) && (!isRecent(entry, nowMs) || this.#entries.size > MAX_STREAKS / 2))
        this.#entries.delete(key)
  }
}

/** Each error and API gets a place in the list before any gets a second one. */
function bounded(entries: readonly Entry[]): Entry[] {
  return [...Map.groupBy(entries, ({ refused }) => `${refused.error} ${refused.api}`).values()]
    .flatMap((alike) => [...alike.entries()])
    .toSorted(([a], [b]) => a - b)
    .slice(0, MAX_REPORTED)
    .map(([, entry]) => entry)
}

function reportOf({ refused, sinceMs, mayBeOver, hasManyNames }: Entry): LastingRefusal {
  return { ...refused, sinceMs, mayBeOver, hasManyNames }
}

function isRecent({ refused, streak }: Entry, nowMs: number): boolean {
  return !PASSING.has(refused.error) && nowMs - streak.lastMs < RECENT_MS
}

function hasEnded({ refused, streak, mayBeOver }: Entry, nowMs: number): boolean {
  const pauseMs = nowMs - streak.lastMs
  return PASSING.has(refused.error) ? pauseMs > PAUSE_OF_PASSING_MS : streak.endsAfter(pauseMs, mayBeOver)
}

/** A slice of a client's long text would keep the whole text in memory. */
function shortCopy(refused: Refused): Refused {
  const json = JSON.stringify(refused, (_key, value: unknown) =>
    typeof value === 'string' ? shortened(value) : value,
  )
  return JSON.parse(json) as Refused
}
