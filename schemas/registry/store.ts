/**
 * Reads and changes the state. No registry leads. Each reads the topic to its end, decides, and appends only if the log
 * still ends there (docs/design/schema-registry.md).
 */
import { setTimeout as sleep } from 'node:timers/promises'

import type { Cluster } from '../../client/cluster.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { OTHER_REGISTRIES_GROUP } from '../../common/schemas-topic.ts'
import { Follower } from './follower.ts'
import { highestUsedId, reservationFor } from './ids.ts'
import { type Entry, type Level, type RawRecord, usedIdEntry } from './records.ts'
import { Refusal } from './refusal.ts'
import type { State } from './state.ts'
import { createTopic, type Leader } from './topic.ts'

export interface Decision<Answer> {
  readonly answer: Answer
  /** They are written together or not at all. */
  readonly entries?: readonly Entry[]
  /** Replaces an unreadable record. Only such a decision is written while the topic has one. */
  readonly repair?: RawRecord
  /** Only such a decision is written while the registry lacks records that the topic has lost. */
  readonly isRewrite?: boolean
}

export type Decide<Answer> = (state: State) => Decision<Answer> | Promise<Decision<Answer>>

export interface StoreOptions {
  readonly topic: string
  readonly level?: Level | undefined
  readonly replicas?: number | undefined
  /** For a change with all its retries. */
  readonly timeoutMs: number
}

/** A read waits this long for the newest records. Then it answers from memory. */
const FRESH_WITHIN_MS = 1000
/** From then on, a read does not wait at all. */
const FAILURES_OF_AN_OUTAGE = 5
const MISS_WITHIN_MS = 5000
const MAX_WAITING_CHANGES = 1000
const OTHERS_CHECK_MS = 5000

export class Store {
  readonly follower: Follower
  readonly counts = { written: 0, conflicts: 0 }
  readonly #cluster: Cluster
  readonly #options: StoreOptions
  #changes: Promise<unknown> = Promise.resolve()
  #waiting = 0
  #aloneAtMs = -Infinity

  constructor(cluster: Cluster, options: StoreOptions, logger: Logger) {
    this.#cluster = cluster
    this.#options = options
    this.follower = new Follower(cluster, options, logger)
  }

  get state(): State {
    return this.follower.copy.state
  }

  /** Answers with all changes that any registry has acknowledged. While the brokers are away, it answers from memory. */
  async read<Answer>(look: (state: State) => Answer | Promise<Answer>): Promise<Answer> {
    const isFresh =
      this.follower.failures < FAILURES_OF_AN_OUTAGE &&
      (await this.#catchUp(FRESH_WITHIN_MS).then(
        () => true,
        () => false,
      ))
    return isFresh ? look(this.state) : this.recall(look)
  }

  /** Answers from memory. But it says that something is missing only after it has read the topic to its end. */
  async recall<Answer>(look: (state: State) => Answer | Promise<Answer>): Promise<Answer> {
    try {
      if (this.follower.isLoaded) return await look(this.state)
    } catch (error) {
      if (!(error instanceof Refusal && (error.status === 404 || error.status === 403))) throw error
    }
    await this.#catchUp(MISS_WITHIN_MS).catch(this.#cannotRead)
    return look(this.state)
  }

  /** Reads the whole topic, and leaves the memory as it is. */
  readAgain(): ReturnType<Follower['readAgain']> {
    const { timeoutMs } = this.#options
    return this.#cluster
      .retry('Reading', () => this.follower.readAgain(), { timeoutMs })
      .catch(this.#cannotRead)
  }

  readonly #cannotRead = (error: Error): never => {
    throw new Refusal('store', `The registry cannot read ${this.#options.topic}. ${reasonOf(error)}`)
  }

  #catchUp(timeoutMs: number): Promise<unknown> {
    return this.#cluster.retry('Reading', () => this.follower.catchUp(), { timeoutMs })
  }

  /** `decide` runs again whenever another change came first. */
  async change<Answer>(decide: Decide<Answer>): Promise<Answer> {
    if (this.#waiting >= MAX_WAITING_CHANGES)
      throw new Refusal('unavailable', `${MAX_WAITING_CHANGES} changes are already waiting. Try again later.`)
    const untilMs = performance.now() + this.#options.timeoutMs
    const change = this.#changes.then(() => this.#change(decide, untilMs))
    this.#changes = change.catch(() => {})
    this.#waiting += 1
    try {
      return await change
    } finally {
      this.#waiting -= 1
    }
  }

  async #change<Answer>(decide: Decide<Answer>, untilMs: number): Promise<Answer> {
    const sent: Sent<Answer>[] = []
    let arrived: Sent<Answer> | undefined
    // An append without an answer may be in the log. A second decision would then refuse a deletion that has worked.
    this.follower.onRecord = ({ offset, key, value }) => {
      arrived ??= sent.find(
        (one) => one.offset === offset && isSame(one.key, key) && isSame(one.value, value),
      )
    }
    let reason = 'Other changes came first.'
    for (let round = 0; performance.now() < untilMs; round += 1) {
      try {
        const leader = await this.follower.catchUp()
        if (arrived !== undefined) return arrived.answer
        const done = await this.#attempt(decide, leader, sent)
        if (done !== undefined) return done.answer
        await sleep(Math.random() * Math.min(2 * round, 20))
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error
        reason = reasonOf(error)
        if (!error.retriable)
          throw new Refusal('store', `The registry cannot write to ${this.#options.topic}. ${reason}`)
        this.follower.forgetLeader()
        await sleep(Math.min(20 * (round + 1), 250))
      }
    }
    const outcome = sent.length === 0 ? 'Nothing was changed' : 'The change may still take effect'
    throw new Refusal(
      'timeout',
      `The registry could not write to ${this.#options.topic} within ${this.#options.timeoutMs} ms. ${reason} ${outcome}. Send it again.`,
    )
  }

  /** Returns undefined if the change must be decided again. */
  async #attempt<Answer>(
    decide: Decide<Answer>,
    leader: Leader | undefined,
    sent: Sent<Answer>[],
  ): Promise<Decision<Answer> | undefined> {
    // Records that arrive during the decision move the log's end away from this position, so the append fails then.
    const { state, position, hasForeignRecords, ownEnd, isWhole, from } = this.follower.copy
    const decision = await decide(state)
    const { answer, entries = [], repair } = decision
    const records = repair === undefined ? state.recordsOf(entries) : [repair]
    if (records.length === 0) return decision
    if (leader === undefined) {
      await createTopic(this.#cluster, this.#options.topic, this.#options.replicas)
      return undefined
    }
    if (repair === undefined) this.#mustBeReadable(state)
    if (repair === undefined && !decision.isRewrite && !isWhole)
      throw new Refusal(
        'store',
        `The registry is read-only, because offsets 0 to ${from - 1} of ${this.#options.topic} were deleted, and their schemas are missing. ` +
          `Restore the topic: docs/runbooks/removed-files.md#schemas-are-lost. To continue without these schemas, type: brokerkit schemas rewrite --accept-loss`,
      )
    await this.#mustBeOnlyWriter(leader, hasForeignRecords)
    const reserved = await leader.guard()
    const known = Math.max(state.highestId, this.follower.formerHighestId)
    const endsForeign = ownEnd < position.offset
    const used = highestUsedId({
      known,
      reserved,
      lastEpoch: position.epoch,
      epoch: leader.epoch,
      // The lost records may have had the highest id, too.
      endsForeign: endsForeign || !isWhole,
    })
    if (used > state.highestId || endsForeign) {
      await leader.append(state.recordsOf([usedIdEntry({ id: used })]), position.offset)
      return undefined
    }
    const highest = entries.reduce((most, entry) => Math.max(most, idIn(entry)), state.highestId)
    if (highest > reserved && !(await leader.reserve(reservationFor(highest)))) return undefined
    sent.push({ ...records[0]!, offset: position.offset, answer })
    if (await leader.append(records, position.offset)) {
      this.counts.written += 1
      await this.#catchUp(FRESH_WITHIN_MS).catch(() => {})
      return decision
    }
    sent.pop()
    this.counts.conflicts += 1
    return undefined
  }

  #mustBeReadable({ unreadable: [first] }: State): void {
    if (first === undefined) return
    throw new Refusal(
      'store',
      `The registry is read-only, because it cannot use the record at offset ${first.offset} of ${this.#options.topic}: ${first.reason}. ` +
        `If a newer release has written it, run that release. To continue without that record, and without any schema or setting in it, type: brokerkit schemas discard ${first.offset}`,
    )
  }

  async #mustBeOnlyWriter(leader: Leader, hasForeignRecords: boolean): Promise<void> {
    if (!(await leader.checksLogEnd()))
      throw new Refusal(
        'notPermitted',
        `The registry is read-only, because the broker that leads ${this.#options.topic} cannot check where its log ends. Only the brokers of brokerkit can.`,
      )
    if (!hasForeignRecords || performance.now() - this.#aloneAtMs < OTHERS_CHECK_MS) return
    const { describeGroup } = await import('../../client/admin/groups.ts')
    const group = await describeGroup(this.#cluster, OTHER_REGISTRIES_GROUP).catch((error: unknown) => {
      if (!(error instanceof KafkaError && error.error === 'GROUP_ID_NOT_FOUND')) throw error
    })
    if (group?.members.length)
      throw new Refusal(
        'notPermitted',
        `The registry is read-only, because another kind of registry runs at ${group.members[0]!.host} in the group ${OTHER_REGISTRIES_GROUP}. Send changes there, or stop it.`,
      )
    this.#aloneAtMs = performance.now()
  }
}

/** The first record of an append whose result is unknown. */
interface Sent<Answer> extends RawRecord {
  readonly offset: number
  readonly answer: Answer
}

function idIn({ keytype, value }: Entry): number {
  return keytype === 'SCHEMA' || keytype === 'NOOP' ? (value?.id ?? 0) : 0
}

function isSame(a: Buffer | null, b: Buffer | null): boolean {
  return a === null || b === null ? a === b : a.equals(b)
}

function reasonOf(error: Error): string {
  return (error instanceof KafkaError ? error.text : error.message).replace(/\.?$/, '.')
}
