/** A stream between `groupBy` and its aggregation. */
import { aggregate, byKey, type Fold, type Grouping, type Slicing } from '../operators/aggregations.ts'
import type { Windowed } from '../serdes.ts'
import { aggregating, COUNT, mergerOf, reducing } from './folds.ts'
import { type IfPlain, type Stored, storeSettingsOf } from './options.ts'
import { type Adder, KTable, type StreamMaker, type TableOf, type WithSerde } from './table.ts'
import { CogroupedKStream } from './cogrouped-stream.ts'
import {
  type SessionOptions,
  sessionsOf,
  type SlidingOptions,
  slidingWindowsOf,
  type WindowOptions,
  windowsOf,
} from './windows.ts'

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
    return this.fold('aggregate', { ...aggregating(initial, add), merge: mergerOf(merge) }, options)
  }
}

/** Aggregations drop records without a key. As in Java, only windows and sessions take null values. */
export class KGroupedStream<K, V> extends FixedGroups<K, NonNullable<V>, K> {
  /** Tumbling or hopping windows. They are aligned to the start of 1970, UTC. */
  window(options: WindowOptions): TimeWindowedKStream<K, V> {
    return new FixedGroups(this.grouping, this.makeStream, windowsOf(options))
  }

  /** A window for each set of records that are at most `size` apart. */
  sliding(options: SlidingOptions): TimeWindowedKStream<K, NonNullable<V>> {
    return new FixedGroups(this.grouping, this.makeStream, slidingWindowsOf(options))
  }

  /** Begins an aggregation of several streams into one table. `add` is the function for this stream. */
  cogroup<A>(add: Adder<K, V, A>): CogroupedKStream<K, A> {
    const groupingOf = (other: unknown) => (other instanceof KGroupedStream ? other.grouping : undefined)
    return new CogroupedKStream<K, A>({ sides: [], groupingOf, makeStream: this.makeStream }).cogroup(
      this,
      add,
    )
  }

  session(options: SessionOptions): SessionWindowedKStream<K, V> {
    return new SessionWindowedKStream(this.grouping, this.makeStream, sessionsOf(options))
  }
}
