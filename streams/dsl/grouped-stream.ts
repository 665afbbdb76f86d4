/** A stream between `groupBy` and its aggregation. */
import { type Duration, msOf } from '../duration.ts'
import {
  aggregate,
  byKey,
  bySession,
  byWindow,
  type Fold,
  type Grouping,
  type Slicing,
} from '../operators/aggregations.ts'
import { returning } from '../operators/user-functions.ts'
import type { Windowed } from '../serdes.ts'
import { aggregating, COUNT, reducing } from './folds.ts'
import { type IfPlain, settingsOf, type Stored, storeSettingsOf } from './options.ts'
import { type Adder, KTable, type StreamMaker, type TableOf, type WithSerde } from './table.ts'

interface Lateness {
  /** How long a window still takes records after its end, in stream time. Default: 0. */
  readonly grace?: Duration
  /** How long the store keeps a window for queries. Default and minimum: the size or the gap, plus the grace. */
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

/** `ResultKey` is the key with its window, if it has one. */
class Groups<K, V, ResultKey, Deleted extends null> {
  protected readonly grouping: Grouping
  protected readonly makeStream: StreamMaker
  readonly #slicing: Slicing

  constructor(grouping: Grouping, makeStream: StreamMaker, slicing = byKey) {
    this.grouping = grouping
    this.makeStream = makeStream
    this.#slicing = slicing
  }

  /** The counts have the serde `long`. */
  count(options?: Stored<K, number>): KTable<ResultKey, number, Deleted> {
    return this.fold('count', COUNT, options)
  }

  /** The first value of a group is its first sum. */
  reduce(add: (sum: NonNullable<V>, value: V) => V, options?: Stored<K, V>): TableOf<ResultKey, V, Deleted> {
    return this.fold('reduce', reducing(add), options)
  }

  protected fold<A, D extends null>(method: string, fold: Fold, options: unknown): KTable<ResultKey, A, D> {
    return new KTable(
      aggregate(this.grouping, this.#slicing, fold, storeSettingsOf(method, options)),
      this.makeStream,
    )
  }
}

class FixedGroups<K, V, ResultKey> extends Groups<K, V, ResultKey, never> {
  /** `add` returns the new sum, or null to delete it. */
  aggregate<A>(initial: () => A, add: Adder<K, V, A>, options: WithSerde<K, A>): TableOf<ResultKey, A>
  aggregate<A>(
    initial: (() => A) & IfPlain<A>,
    add: Adder<K, V, A>,
    options?: NoInfer<Stored<K, A>>,
  ): TableOf<ResultKey, A>
  aggregate(initial: unknown, add: unknown, options?: unknown): unknown {
    return this.fold('aggregate', aggregating(initial, add), options)
  }
}

export type TimeWindowedKStream<K, V> = FixedGroups<K, V, Windowed<K>>

/** A session that grows gets a new key, so the table deletes the former one. */
export class SessionWindowedKStream<K, V> extends Groups<K, V, Windowed<K>, null> {
  /** `merge` combines the sums of two sessions. */
  aggregate<A>(
    initial: () => A,
    add: Adder<K, V, A>,
    merge: Adder<K, A, A>,
    options: WithSerde<K, A>,
  ): TableOf<Windowed<K>, A, null>
  aggregate<A>(
    initial: (() => A) & IfPlain<A>,
    add: Adder<K, V, A>,
    merge: Adder<K, A, A>,
    options?: NoInfer<Stored<K, A>>,
  ): TableOf<Windowed<K>, A, null>
  aggregate(initial: unknown, add: unknown, merge: unknown, options?: unknown): unknown {
    if (typeof merge !== 'function')
      throw new TypeError(
        'aggregate() of sessions needs a third function, which merges the sums of two sessions.',
      )
    return this.fold(
      'aggregate',
      { ...aggregating(initial, add), merge: returning('aggregate', merge) },
      options,
    )
  }
}

/** Aggregations drop records without a key. As in Java, only windows and sessions take null values. */
export class KGroupedStream<K, V> extends FixedGroups<K, NonNullable<V>, K> {
  /** Tumbling or hopping windows. They are aligned to the start of 1970, UTC. */
  window(options: WindowOptions): TimeWindowedKStream<K, V> {
    const {
      size,
      advance = size,
      ...lateness
    } = settingsOf('window', options, ['size', 'advance', 'grace', 'retention'])
    const [sizeMs, advanceMs] = [
      msOf(size!, "The window's size", 1),
      msOf(advance!, "The window's advance", 1),
    ]
    if (advanceMs > sizeMs)
      throw new RangeError(
        "The window's advance is larger than its size, so some records would be in no window.",
      )
    return new FixedGroups(
      this.grouping,
      this.makeStream,
      byWindow(sizeMs, advanceMs, ...latenessOf(lateness, sizeMs)),
    )
  }

  session(options: SessionOptions): SessionWindowedKStream<K, V> {
    const { gap, ...lateness } = settingsOf('session', options, ['gap', 'grace', 'retention'])
    const gapMs = msOf(gap!, "The session's gap", 1)
    return new SessionWindowedKStream(
      this.grouping,
      this.makeStream,
      bySession(gapMs, ...latenessOf(lateness, gapMs)),
    )
  }
}

function latenessOf(
  { grace = 0, retention }: Lateness,
  spanMs: number,
): [graceMs: number, retentionMs: number] {
  const graceMs = msOf(grace, 'The grace')
  return [graceMs, msOf(retention ?? spanMs + graceMs, 'The retention', spanMs + graceMs)]
}
