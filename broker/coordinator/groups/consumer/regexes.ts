/**
 * Resolves subscriptions by regular expression. All expressions of a group are resolved together, because each
 * resolution may move partitions. The live group searches the topics and reports the result.
 *
 * A resolution starts when a member heartbeats or joins and an expression is new, topics were created, ACLs have
 * changed, or the refresh interval has passed. At least ten seconds lie between two resolutions.
 */
import type { RegexesResolvedMessage } from '../messages.ts'
import type { ConsumerCore } from './core.ts'
import type { ResolvedRegex } from './roster.ts'

const MIN_REFRESH_INTERVAL_MS = 10_000

/** `resolved`: the topics of the new expression are already known, so partitions can be assigned at once. */
export type RegexChange = 'same' | 'changed' | 'resolved'

export class Regexes {
  readonly #core: ConsumerCore
  #isResolving = false
  /** The metadata revision at which the last known topic was created. */
  #newestTopicRevision: number

  constructor(core: ConsumerCore) {
    this.#core = core
    this.#newestTopicRevision = core.settings.consumer.topics().revision
  }

  topicsWereCreated(): void {
    this.#newestTopicRevision = this.#core.settings.consumer.topics().revision
  }

  /**
   * Tells the group that a member's expression changed from `before` to `after`; null or "" means none. The roster
   * already has the new member state.
   */
  update(before: string | null, after: string | null): RegexChange {
    const change = this.#compare(before, after)
    this.#resolveIfDue()
    return change
  }

  #compare(before: string | null, after: string | null): RegexChange {
    if ((before ?? '') === (after ?? '')) return 'same'
    this.#core.dropRegex(before)
    return after === null || after === '' || this.#core.roster.regexes.has(after) ? 'resolved' : 'changed'
  }

  #resolveIfDue(): void {
    const { roster, out } = this.#core
    const subscribed = [...roster.regexSubscribers.keys()]
    if (subscribed.length === 0 || this.#isResolving || !this.#isDue(subscribed)) return
    this.#isResolving = true
    out.resolveRegexes(subscribed)
  }

  #isDue(subscribed: readonly string[]): boolean {
    const { roster, nowMs, settings } = this.#core
    // All expressions were resolved together, so any one of them has the time of the last resolution.
    const last: ResolvedRegex | undefined = roster.regexes.values().next().value
    if (last === undefined) return true
    const sinceMs = nowMs - last.timestampMs
    if (sinceMs >= 0 && sinceMs <= MIN_REFRESH_INTERVAL_MS) return false
    return (
      subscribed.some((regex) => !roster.regexes.has(regex)) ||
      last.version < this.#newestTopicRevision ||
      last.version < (settings.consumer.topics().aclRevision ?? 0) ||
      sinceMs > settings.consumer.regexRefreshIntervalMs
    )
  }

  /** Stores the result of a search. Expressions without subscribers are skipped. */
  finish({ resolved, version }: RegexesResolvedMessage): void {
    this.#isResolving = false
    const { roster, nowMs } = this.#core
    const subscribers = roster.regexSubscribers
    let changed = false
    for (const [regex, topics] of resolved) {
      if (!subscribers.has(regex)) continue
      const before = roster.regexes.get(regex)?.topics ?? []
      if (before.length !== topics.length || topics.some((topic, index) => topic !== before[index]))
        changed = true
      roster.setRegex(regex, { topics, version, timestampMs: nowMs })
    }
    this.#core.bumpIf(changed)
  }
}
