/**
 * The records of one partition that a share group works on: a state machine without I/O. Times are monotonic.
 *
 * Invariants
 * - The group is done with all offsets before `startOffset`, and has seen none from `endOffset` on.
 * - The window grows only up to `maxLocks` offsets, so one unfinished record can hold back later ones.
 * - A record has one holder at most, and a record that is done stays done.
 */
import { KafkaError } from '../../../common/protocol/errors.ts'
import type { ShareProgress } from '../../../common/protocol/share-state.ts'
import { ACKNOWLEDGE } from '../../../common/share-groups.ts'
import { decodeStates, encodeStates, type RecordState, STATE, type State } from './record-states.ts'

export interface WindowSettings {
  readonly lockMs: number
  readonly deliveryLimit: number
  readonly maxLocks: number
  readonly backoffMs: number
  readonly maxBackoffMs: number
  readonly mayRenew: boolean
  /** Empty: records that fail are discarded. */
  readonly deadLetterTopic: string
}

export interface AcquiredRange {
  readonly firstOffset: number
  lastOffset: number
  readonly deliveryCount: number
}

/** What one fetch takes from the window, batch by batch. */
export interface Acquisition {
  readonly memberId: string
  /** Whether `wanted` also holds within a batch (KIP-1206). */
  readonly isExact: boolean
  /** Counts down. */
  wanted: number
  taken: number
  readonly ranges: AcquiredRange[]
}

export interface Acknowledgement {
  readonly firstOffset: number
  readonly lastOffset: number
  /** One for all offsets, or one for each. */
  readonly acknowledgeTypes: readonly number[]
}

export class ShareWindow {
  readonly #settings: () => WindowSettings
  #start: number
  readonly #records: RecordState[]
  /** The number of records in each state. */
  readonly #counts = [0, 0, 0, 0, 0]
  /** For each member, the suspect that it has got last for its last delivery. */
  readonly #lastTries = new Map<string, RecordState>()
  /** No lock and no back-off ends earlier. */
  dueMs = Infinity
  readonly totals: Pick<ShareProgress, 'deadLetters' | 'discarded' | 'expired'>

  /** `storedMs` is the time at which the progress was stored. */
  constructor(progress: ShareProgress, storedMs: number, settings: () => WindowSettings) {
    const { startOffset, states, deadLetters, discarded, expired } = progress
    this.#settings = settings
    this.#start = startOffset
    this.#records = decodeStates(states, storedMs)
    this.totals = { deadLetters, discarded, expired }
    for (const { state, dueMs } of this.#records) {
      this.#counts[state]! += 1
      if (state === STATE.waiting) this.dueMs = Math.min(this.dueMs, dueMs)
    }
  }

  get startOffset(): number {
    return this.#start
  }

  get endOffset(): number {
    return this.#start + this.#records.length
  }

  count(state: State): number {
    return this.#counts[state]!
  }

  encode(nowMs: number): Buffer {
    return encodeStates(this.#records, nowMs)
  }

  /** The first offset from `from` on that can be acquired if the log has it, by this member or by any. Infinity if there is none. */
  nextAvailable(from = 0, memberId?: string): number {
    const records = this.#records
    if (this.count(STATE.available) > 0)
      for (let index = Math.max(0, from - this.#start); index < records.length; index++)
        if (this.#isAvailable(records[index]!, memberId)) return this.#start + index
    return records.length < this.#settings().maxLocks && this.endOffset >= from ? this.endOffset : Infinity
  }

  /**
   * A worker may run many fetches' records at once. So it gets the last deliveries of suspects one after another, or the
   * record that kills it would take the others along.
   */
  #isAvailable(record: RecordState, memberId: string | undefined): boolean {
    if (record.state !== STATE.available) return false
    if (!record.isSuspect || memberId === undefined) return true
    const { deliveryLimit } = this.#settings()
    return record.deliveries < deliveryLimit - 1 || !isHeld(this.#lastTries.get(memberId), memberId)
  }

  /**
   * Locks the available records of a batch with the offsets from `from` up to `to`. Returns how many.
   *
   * As in Apache Kafka, records that have used up half of their deliveries come in ever smaller portions, and alone for
   * the last time. So a record that kills its worker does not take its whole batch along.
   */
  acquire(acquisition: Acquisition, from: number, to: number, nowMs: number): number {
    const { lockMs, deliveryLimit, maxLocks } = this.#settings()
    const portionsFrom = Math.max(2, Math.ceil(deliveryLimit / 2))
    const { memberId, ranges, taken: before } = acquisition
    let room = acquisition.isExact ? acquisition.wanted : Infinity
    let isPortion = false
    for (let offset = Math.max(from, this.#start); offset < to && room > 0; offset++) {
      const record = this.#records[offset - this.#start] ?? this.#extend(offset, maxLocks)
      if (record === undefined) break
      if (!this.#isAvailable(record, memberId)) continue
      const isLast = deliveryLimit > 2 && record.deliveries >= deliveryLimit - 1
      if (isLast || (!isPortion && record.deliveries >= portionsFrom)) {
        isPortion = true
        if (acquisition.taken > 0) break
        room = Math.min(room, isLast ? 1 : Math.max(1, (to - from) >> (record.deliveries - portionsFrom + 1)))
      }
      record.deliveries += 1
      record.memberId = memberId
      if (record.isSuspect && record.deliveries >= deliveryLimit) this.#lastTries.set(memberId, record)
      this.#setUntil(record, STATE.acquired, nowMs + lockMs)
      const last = ranges.at(-1)
      if (last?.lastOffset === offset - 1 && last.deliveryCount === record.deliveries)
        last.lastOffset = offset
      else ranges.push({ firstOffset: offset, lastOffset: offset, deliveryCount: record.deliveries })
      acquisition.taken += 1
      room -= 1
    }
    acquisition.wanted = isPortion ? 0 : acquisition.wanted - (acquisition.taken - before)
    return acquisition.taken - before
  }

  #extend(offset: number, maxLocks: number): RecordState | undefined {
    if (offset !== this.endOffset || this.#records.length >= maxLocks) return undefined
    const record = { state: STATE.available, deliveries: 0, dueMs: 0, memberId: '' }
    this.#records.push(record)
    this.#counts[STATE.available]! += 1
    return record
  }

  /** Takes back an acquisition whose records were not sent. */
  giveBack({ memberId, ranges }: Acquisition): void {
    for (const { firstOffset, lastOffset, deliveryCount } of ranges)
      for (let offset = firstOffset; offset <= lastOffset; offset++) {
        const record = this.#records[offset - this.#start]
        if (!isHeld(record, memberId) || record.deliveries !== deliveryCount) continue
        record.deliveries -= 1
        this.#set(record, STATE.available)
      }
  }

  /** Passes over offsets that have no record for the group, as far as the window reaches. Returns how many were open. */
  skip(from: number, to: number): number {
    let skipped = 0
    for (let offset = Math.max(from, this.#start); offset < Math.min(to, this.endOffset); offset++) {
      const record = this.#records[offset - this.#start]!
      if (record.state !== STATE.available && record.state !== STATE.waiting) continue
      this.#set(record, STATE.done)
      skipped += 1
    }
    this.#advance()
    const end = this.endOffset
    if (from > end || to <= end) return skipped
    if (this.#records.length === 0) this.#start = to
    const { maxLocks } = this.#settings()
    for (let record; this.endOffset < to && (record = this.#extend(this.endOffset, maxLocks));)
      this.#set(record, STATE.done)
    return skipped + this.endOffset - end
  }

  /** Applies all acknowledgements, or throws and applies none. They must be in order and must not overlap. */
  acknowledge(memberId: string, acknowledgements: readonly Acknowledgement[], nowMs: number): void {
    this.expire(nowMs)
    const { lockMs, mayRenew } = this.#settings()
    for (const each of acknowledgements) this.#mustHold(memberId, each, mayRenew)
    for (const { firstOffset, lastOffset, acknowledgeTypes: types } of acknowledgements)
      for (let offset = Math.max(firstOffset, this.#start); offset <= lastOffset; offset++) {
        const record = this.#records[offset - this.#start]!
        const type = types[types.length === 1 ? 0 : offset - firstOffset]
        if (type === ACKNOWLEDGE.renew) this.#setUntil(record, STATE.acquired, nowMs + lockMs)
        else if (type === ACKNOWLEDGE.release) this.#retry(record, nowMs)
        else if (type === ACKNOWLEDGE.reject) this.#giveUp(record)
        else this.#set(record, STATE.done)
      }
    this.#advance()
  }

  /** As in Apache Kafka, offsets before the start offset are ignored. But a renewal must tell its worker that the job is over. */
  #mustHold(memberId: string, acknowledgement: Acknowledgement, mayRenew: boolean): void {
    const { firstOffset, lastOffset, acknowledgeTypes } = acknowledgement
    if (!mayRenew && acknowledgeTypes.includes(ACKNOWLEDGE.renew))
      throw new KafkaError('INVALID_RECORD_STATE', 'the group has share.renew.acknowledge.enable=false')
    if (lastOffset >= this.endOffset) {
      const error = this.#records.length === 0 ? 'INVALID_RECORD_STATE' : 'INVALID_REQUEST'
      throw new KafkaError(error, `offset ${lastOffset} has not been delivered by this leader`)
    }
    const renews = acknowledgeTypes.includes(ACKNOWLEDGE.renew)
    for (
      let offset = renews ? firstOffset : Math.max(firstOffset, this.#start);
      offset <= lastOffset;
      offset++
    ) {
      if (isHeld(this.#records[offset - this.#start], memberId)) continue
      throw new KafkaError(
        'INVALID_RECORD_STATE',
        `this member does not hold offset ${offset}: its lock has expired, its leader has changed, or it was acknowledged before`,
      )
    }
  }

  /** Frees the records of a member that has left, or has lost its connection at `lostMs`. Returns whether it had any. */
  releaseAll(memberId: string, lostMs?: number): boolean {
    const held = this.#records.filter((record) => isHeld(record, memberId))
    this.#lastTries.delete(memberId)
    for (const record of held) {
      if (lostMs !== undefined) record.isSuspect = true
      this.#retry(record, lostMs)
    }
    this.#advance()
    return held.length > 0
  }

  /** Ends the locks and back-offs that are due. Returns whether there were any. */
  expire(nowMs: number): boolean {
    if (nowMs < this.dueMs) return false
    let hasChanged = false
    this.dueMs = Infinity
    for (const record of this.#records) {
      if (record.state !== STATE.acquired && record.state !== STATE.waiting) continue
      hasChanged ||= record.dueMs <= nowMs
      if (record.dueMs > nowMs) this.dueMs = Math.min(this.dueMs, record.dueMs)
      else if (record.state === STATE.acquired) this.#retry(record, nowMs)
      else this.#set(record, STATE.available)
    }
    this.#advance()
    return hasChanged
  }

  /** The records that wait for their dead letter, in order. */
  deadLetters(): { readonly offset: number; readonly deliveries: number }[] {
    return this.#records.flatMap(({ state, deliveries }, index) =>
      state === STATE.deadLettering ? { offset: this.#start + index, deliveries } : [],
    )
  }

  /** Ends records of `deadLetters`. */
  endDeadLetters(offsets: readonly number[], as: 'deadLetters' | 'discarded'): void {
    for (const offset of offsets) this.#set(this.#records[offset - this.#start]!, STATE.done)
    this.totals[as] += offsets.length
    this.#advance()
  }

  /** The back-off counts from `failedMs`. Without that there is none. */
  #retry(record: RecordState, failedMs?: number): void {
    const { deliveryLimit, backoffMs, maxBackoffMs } = this.#settings()
    if (record.deliveries >= deliveryLimit) return this.#giveUp(record)
    if (failedMs === undefined || backoffMs === 0) return this.#set(record, STATE.available)
    const waitMs = Math.min(backoffMs * 2 ** (record.deliveries - 1), Math.max(backoffMs, maxBackoffMs))
    this.#setUntil(record, STATE.waiting, failedMs + waitMs)
  }

  #giveUp(record: RecordState): void {
    if (this.#settings().deadLetterTopic !== '') return this.#set(record, STATE.deadLettering)
    this.#set(record, STATE.done)
    this.totals.discarded += 1
  }

  #set(record: RecordState, state: State): void {
    this.#counts[record.state]! -= 1
    this.#counts[state]! += 1
    record.state = state
  }

  #setUntil(record: RecordState, state: State, dueMs: number): void {
    this.#set(record, state)
    record.dueMs = dueMs
    this.dueMs = Math.min(this.dueMs, dueMs)
  }

  #advance(): void {
    let done = 0
    while (this.#records[done]?.state === STATE.done) done++
    if (done === 0) return
    this.#records.splice(0, done)
    this.#counts[STATE.done]! -= done
    this.#start += done
  }
}

function isHeld(record: RecordState | undefined, memberId: string): record is RecordState {
  return record?.state === STATE.acquired && record.memberId === memberId
}

/** Throws INVALID_REQUEST unless `acknowledge` can take these. */
export function checkAcknowledgements(acknowledgements: readonly Acknowledgement[], renews: boolean): void {
  let end = 0
  for (const { firstOffset, lastOffset, acknowledgeTypes: types } of acknowledgements) {
    const refuse = (why: string): never => {
      throw new KafkaError('INVALID_REQUEST', `the acknowledgement of ${firstOffset} to ${lastOffset} ${why}`)
    }
    if (firstOffset > lastOffset) refuse('runs backwards')
    if (firstOffset < end) refuse(`must begin at offset ${end} or later`)
    if (types.length !== 1 && types.length !== lastOffset - firstOffset + 1)
      refuse(`has ${types.length} types, and needs one for all offsets or one for each`)
    const wrong = types.find((type) => type < 0 || type > (renews ? ACKNOWLEDGE.renew : ACKNOWLEDGE.reject))
    if (wrong !== undefined)
      refuse(
        `has the type ${wrong}: use 0 (gap), 1 (accept), 2 (release), 3 (reject), or 4 (renew) with isRenewAck`,
      )
    end = lastOffset + 1
  }
}
