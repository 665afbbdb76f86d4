/** The options of the three kinds of windows, and their checks. */
import { type Duration, msOf } from '../duration.ts'
import { bySession, byWindow, type Slicing } from '../operators/aggregations.ts'
import { bySlidingWindow } from '../operators/sliding-windows.ts'
import { settingsOf } from './options.ts'

const DAY_MS = 86_400_000

interface Lateness {
  /** How long a window still takes records after its end, in stream time. Later records are left out. */
  readonly grace: Duration
  /** How long the store keeps a window for queries and joins. Default and minimum: the size or the gap, plus the grace. A join adds a day to the default. */
  readonly retention?: Duration
}

export interface WindowOptions extends Lateness {
  readonly size: Duration
  /** The time between the starts of two windows. Default: the size, so that windows do not overlap. */
  readonly advance?: Duration
}

export interface SessionOptions extends Lateness {
  /** A longer pause between two records of a key starts a new session. */
  readonly gap: Duration
}

export interface SlidingOptions extends Lateness {
  /** The longest time between two records of a window. It counts twice for the retention. */
  readonly size: Duration
}

export function windowsOf(options: WindowOptions): Slicing {
  const {
    size,
    advance = size,
    ...lateness
  } = settingsOf('window', options, ['size', 'advance', 'grace', 'retention'])
  const [sizeMs, advanceMs] = [msOf(size!, "The window's size", 1), msOf(advance!, "The window's advance", 1)]
  if (advanceMs > sizeMs)
    throw new RangeError(
      "The window's advance is larger than its size, so some records would be in no window.",
    )
  return forJoins(byWindow(sizeMs, advanceMs, ...latenessOf('window', lateness, sizeMs)), lateness)
}

export function slidingWindowsOf(options: SlidingOptions): Slicing {
  const { size, ...lateness } = settingsOf('sliding', options, ['size', 'grace', 'retention'])
  const sizeMs = msOf(size!, "The window's size", 1)
  return forJoins(bySlidingWindow(sizeMs, ...latenessOf('sliding', lateness, 2 * sizeMs)), lateness)
}

export function sessionsOf(options: SessionOptions): Slicing {
  const { gap, ...lateness } = settingsOf('session', options, ['gap', 'grace', 'retention'])
  const gapMs = msOf(gap!, "The session's gap", 1)
  return forJoins(bySession(gapMs, ...latenessOf('session', lateness, gapMs)), lateness)
}

/** The grace has no default: a short one leaves out records, and a long one delays final results. */
export function graceMsOf(method: string, grace: Duration | undefined): number {
  if (grace !== undefined) return msOf(grace, 'The grace')
  throw new TypeError(
    `${method}() needs the option grace, which says how long a window waits for records that come out of order. Add grace: '1m', for example. If the step has state already, run it with grace: 0 first, so that its closed windows stay closed.`,
  )
}

/** The other side of a join may need a window long after it has closed. */
function forJoins(slicing: Slicing, { retention }: Partial<Lateness>): Slicing {
  return retention === undefined ? { ...slicing, joinedMs: DAY_MS } : slicing
}

function latenessOf(
  method: string,
  { grace, retention }: Partial<Lateness>,
  spanMs: number,
): [graceMs: number, retentionMs: number] {
  const graceMs = graceMsOf(method, grace)
  return [graceMs, msOf(retention ?? spanMs + graceMs, 'The retention', spanMs + graceMs)]
}
