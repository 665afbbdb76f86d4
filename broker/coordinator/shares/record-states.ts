/**
 * The states that a record has in a share group, and their stored form.
 *
 *   available ──> acquired ──> done                     accepted, or discarded
 *       ^          │  │         ^
 *       ├──────────┘  ├──> dead-lettering               rejected, or at the delivery limit
 *       └── waiting <─┘                                 released or timed out, with a back-off
 *
 * Equal neighbours are stored as one run: its length as a varint, a byte with state and delivery count, and for waiting
 * records a varint with the rest of their wait. Locks are not stored.
 */
import { ByteReader } from '../../../common/protocol/reader.ts'
import type { ShareProgress } from '../../../common/protocol/share-state.ts'
import { ByteWriter } from '../../../common/protocol/writer.ts'

export const STATE = { available: 0, waiting: 1, deadLettering: 2, done: 3, acquired: 4 } as const
export type State = (typeof STATE)[keyof typeof STATE]

export interface RecordState {
  state: State
  deliveries: number
  /** When the lock or the back-off ends. */
  dueMs: number
  /** The member that has acquired the record. */
  memberId: string
  /** A member's connection has ended while it held the record, so the record may kill its worker. It is not stored. */
  isSuspect?: true
}

/** Delivery counts go up to 25. */
const COUNT_BITS = 5
const WAIT_UNIT_MS = 1000

export const NO_PROGRESS: ShareProgress = {
  startOffset: -1,
  states: Buffer.alloc(0),
  timestampMs: 0,
  lastEpoch: -1,
  deadLetters: 0,
  discarded: 0,
  expired: 0,
  deadLetterError: '',
}

/** An acquired record is stored as it was before, so the death of a broker does not count as a failed delivery. */
function codeOf({ state, deliveries }: RecordState): number {
  if (state === STATE.acquired) return (STATE.available << COUNT_BITS) | (deliveries - 1)
  return (state << COUNT_BITS) | (state === STATE.done ? 0 : deliveries)
}

export function encodeStates(records: readonly RecordState[], nowMs: number): Buffer {
  const waitOf = ({ state, dueMs }: RecordState): number =>
    state === STATE.waiting ? Math.max(0, Math.ceil((dueMs - nowMs) / WAIT_UNIT_MS)) : -1
  const writer = new ByteWriter(32)
  for (let from = 0, to = 1; from < records.length; from = to++) {
    const [code, wait] = [codeOf(records[from]!), waitOf(records[from]!)]
    while (to < records.length && codeOf(records[to]!) === code && waitOf(records[to]!) === wait) to++
    writer.unsignedVarint(to - from)
    writer.int8(code)
    if (wait >= 0) writer.unsignedVarint(wait)
  }
  return writer.toBuffer()
}

interface Run extends Pick<RecordState, 'state' | 'deliveries'> {
  readonly length: number
  readonly waitMs: number
}

export function decodeRuns(states: Buffer): Run[] {
  const runs: Run[] = []
  for (const reader = new ByteReader(states); reader.remaining > 0;) {
    const [length, code] = [reader.unsignedVarint(), reader.int8()]
    const state = (code >> COUNT_BITS) as State
    const waitMs = state === STATE.waiting ? reader.unsignedVarint() * WAIT_UNIT_MS : 0
    runs.push({ length, state, deliveries: code & (2 ** COUNT_BITS - 1), waitMs })
  }
  return runs
}

/** The waits count from `fromMs`. */
export function decodeStates(states: Buffer, fromMs: number): RecordState[] {
  return decodeRuns(states).flatMap(({ length, state, deliveries, waitMs }) =>
    Array.from({ length }, () => ({ state, deliveries, dueMs: fromMs + waitMs, memberId: '' })),
  )
}

/** How many offsets from the start offset on have this state, or any state. */
export function countStates({ states }: ShareProgress, state?: State): number {
  const runs = decodeRuns(states).filter((run) => state === undefined || run.state === state)
  return runs.reduce((sum, { length }) => sum + length, 0)
}

/** Forgets the offsets from `end` on, because the log has lost their records. New records will get these offsets. */
export function truncated(progress: ShareProgress, end: number): ShareProgress {
  const { startOffset } = progress
  if (startOffset + countStates(progress) <= end) return progress
  const kept = decodeStates(progress.states, 0).slice(0, Math.max(0, end - startOffset))
  return {
    ...progress,
    startOffset: Math.min(startOffset, end),
    states: encodeStates(kept, 0),
    lastEpoch: -1,
  }
}

/** Decoded states are a view of a request or of a piece of the log, which they would keep in memory. */
export function withOwnMemory(progress: ShareProgress): ShareProgress {
  const states = Buffer.alloc(progress.states.length)
  states.set(progress.states)
  return { ...progress, states }
}
