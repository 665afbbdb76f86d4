/** Keeps the refusals that clients get again and again, whatever the error is (docs/design/symptoms.md). */
import { CANARY_CLIENT } from '../../../common/canary.ts'
import { type ErrorName, shortened } from '../../../common/protocol/errors.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import {
  LASTING_MS,
  type LastingRefusal,
  type OwnError,
  type Refused,
} from '../../../common/runtime/symptoms.ts'
import type { ImageDelta } from '../../metadata/image.ts'

/** Healthy clients get these now and then, when a leader moves or a member leaves. They count only if they come without a pause. */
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
  'NOT_COORDINATOR',
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'ILLEGAL_GENERATION',
  'STALE_MEMBER_EPOCH',
])
const PAUSE_OF_PASSING_MS = 12_000
/** A longer pause ends a streak of any other error. */
const PAUSE_MS = 150_000
/** A streak that has lasted survives this pause. Kubernetes waits up to five minutes before it restarts a container. */
const BACK_OFF_MS = 330_000
/** The retries within this time are one attempt. */
const ATTEMPT_MS = 5_000
const MIN_ATTEMPTS = 5
/** A streak is no longer reported after twice its longest pause, and at least this time. */
const MIN_QUIET_MS = 10_000
const MAX_STREAKS = 1_000
const MAX_REPORTED = 50
/** The nodes' own services have findings of their own. */
const OWN_SERVICE = /^brokerkit-(console|connect|schemas|mirror)$/
const OWN_CLIENT = new RegExp(String.raw`^(broker-\d+(-watch)?|brokerkit-probe|${CANARY_CLIENT})$`)

interface Streak {
  refused: Refused
  /** It counts a user's refusals whatever topic, group or transactional id they name. */
  readonly hasManyNames: boolean
  readonly sinceMs: number
  /** The next three are monotonic. */
  readonly firstMs: number
  lastMs: number
  attemptMs: number
  attempts: number
  longestPauseMs: number
  hasLasted: boolean
  mayBeOver: boolean
}

export class Refusals {
  readonly #clock: Clock
  readonly #streaks = new Map<string, Streak>()
  #sweptMs = -Infinity

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** No key has the client id, because an application that crashes comes back with another one, and often with another address. */
  readonly add = (refused: Refused): void => {
    const { error, api, address, topic, group, transactionalId, clientId = '', user = '' } = refused
    if (OWN_CLIENT.test(clientId) || OWN_SERVICE.test(clientId) || OWN_SERVICE.test(user)) return
    const nowMs = this.#clock.monotonicMs()
    this.#sweep(nowMs)
    const hasRoom = (key: string): boolean => this.#streaks.size < MAX_STREAKS || this.#streaks.has(key)
    const wide = kindOf(refused)
    const narrow = `${wide} ${shortened(api === undefined ? address : (group ?? topic ?? transactionalId ?? ''))}`
    if (hasRoom(narrow)) {
      const { hasLasted } = this.#count(narrow, refused, false, nowMs)
      if (hasLasted) this.#streaks.delete(wide)
      if (hasLasted || api === undefined || PASSING.has(error)) return
    }
    this.#count(hasRoom(wide) ? wide : `${error} ${api}`, refused, true, nowMs)
  }

  noteChange({ topics, brokers, acls, users, brokerConfigsChanged, clientQuotasChanged }: ImageDelta): void {
    const isForAll =
      brokers.size > 0 || brokerConfigsChanged || clientQuotasChanged || (acls ?? users) !== undefined
    if (!isForAll && topics.size === 0) return
    for (const streak of this.#streaks.values()) {
      const { topic = '', group, transactionalId } = streak.refused
      const ofState = (group && '__consumer_offsets') ?? (transactionalId && '__transaction_state') ?? ''
      streak.mayBeOver ||= isForAll || topics.has(topic) || topics.has(ofState)
    }
  }

  lasting(): LastingRefusal[] {
    return this.#report((streak, nowMs) => !isQuiet(streak, nowMs))
  }

  /** These have stopped although nothing has changed. Their clients may only be waiting. */
  paused(): LastingRefusal[] {
    return this.#report((streak, nowMs) => isQuiet(streak, nowMs))
  }

  /** Each error and API gets a place in the list before any gets a second one. */
  #report(isWanted: (streak: Streak, nowMs: number) => boolean): LastingRefusal[] {
    const nowMs = this.#clock.monotonicMs()
    const streaks = this.#streaks
      .values()
      .filter((one) => one.hasLasted && !hasEnded(one, nowMs) && isWanted(one, nowMs))
    return [...Map.groupBy(streaks, ({ refused }) => `${refused.error} ${refused.api}`).values()]
      .flatMap((alike) => [...alike.entries()])
      .toSorted(([a], [b]) => a - b)
      .slice(0, MAX_REPORTED)
      .map(([, { refused, sinceMs, mayBeOver, hasManyNames }]) => ({
        ...refused,
        sinceMs,
        mayBeOver,
        hasManyNames,
      }))
  }

  #count(key: string, refused: Refused, hasManyNames: boolean, nowMs: number): Streak {
    let streak = this.#streaks.get(key)
    if (streak === undefined || hasEnded(streak, nowMs)) {
      const times = { sinceMs: this.#clock.now(), firstMs: nowMs, lastMs: nowMs, attemptMs: -Infinity }
      streak = {
        refused,
        hasManyNames,
        ...times,
        attempts: 0,
        longestPauseMs: 0,
        hasLasted: false,
        mayBeOver: false,
      }
      this.#streaks.set(key, streak)
    }
    streak.longestPauseMs = Math.max(streak.longestPauseMs, nowMs - streak.lastMs)
    streak.lastMs = nowMs
    streak.mayBeOver = false
    if (nowMs - streak.attemptMs >= ATTEMPT_MS) {
      streak.attemptMs = nowMs
      streak.attempts += 1
      streak.refused = shortCopy(refused)
    }
    // Two short bursts with a long pause between them have not lasted.
    streak.hasLasted ||=
      streak.attempts >= MIN_ATTEMPTS &&
      nowMs - streak.firstMs >= Math.max(LASTING_MS, 3 * streak.longestPauseMs)
    return streak
  }

  #sweep(nowMs: number): void {
    if (nowMs - this.#sweptMs < PAUSE_OF_PASSING_MS) return
    this.#sweptMs = nowMs
    for (const [key, streak] of this.#streaks) if (hasEnded(streak, nowMs)) this.#streaks.delete(key)
  }
}

function kindOf({ error, api, user = '' }: Refused): string {
  return `${error} ${api} ${shortened(user)}`
}

function isQuiet({ lastMs, longestPauseMs }: Streak, nowMs: number): boolean {
  return nowMs - lastMs > Math.max(MIN_QUIET_MS, 2 * longestPauseMs)
}

function hasEnded(streak: Streak, nowMs: number): boolean {
  const pauseMs = nowMs - streak.lastMs
  if (PASSING.has(streak.refused.error)) return pauseMs > PAUSE_OF_PASSING_MS
  if (!streak.hasLasted) return pauseMs > PAUSE_MS
  return pauseMs > BACK_OFF_MS || (streak.mayBeOver && isQuiet(streak, nowMs))
}

/** A slice of a client's long text would keep the whole text in memory. */
function shortCopy(refused: Refused): Refused {
  const json = JSON.stringify(refused, (_key, value: unknown) =>
    typeof value === 'string' ? shortened(value) : value,
  )
  return JSON.parse(json) as Refused
}
