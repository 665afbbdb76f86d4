/** Tables as users see them. */
import type { Fold, Grouping } from '../operators/aggregations.ts'
import { finalResults } from '../operators/final-results.ts'
import { type Flow, withTraits } from '../operators/flow.ts'
import type { Joiner, JoinKind } from '../operators/join-sides.ts'
import { aggregateChanges, regroup } from '../operators/regrouping.ts'
import { joinTables } from '../operators/table-joins.ts'
import { derive, streamOf, type Table } from '../operators/tables.ts'
import { returning, synchronous } from '../operators/user-functions.ts'
import { internal, shown, type Windowed } from '../serdes.ts'
import { aggregating, COUNT, reducerOf, reducing } from './folds.ts'
import {
  type IfPlain,
  type IfValue,
  type Named,
  nameOf,
  type SerdeFor,
  type SerdeOptions,
  SERDES,
  settingsOf,
  type Stored,
  type StoreOptions,
  storeSettingsOf,
} from './options.ts'
import type { KStream } from './stream.ts'
import { joinByForeignKey } from '../operators/foreign-key-join.ts'

/** Makes a stream. Tables get it as an argument, because streams and tables cannot import each other. */
export type StreamMaker = <K, V>(flow: Flow) => KStream<K, V>

/** The table of a function's results. A result of null deletes its key. */
export type TableOf<K, R, Deleted extends null = never> = KTable<
  K,
  NonNullable<R>,
  Deleted | (null extends R ? null : never)
>

export type JoinFunction<K, A, B, R> = ((left: A, right: NoInfer<B>, key: NoInfer<K>) => R) & IfValue<R>
export type Adder<K, V, A> = (sum: A, value: V, key: K) => NoInfer<A>
export type WithSerde<K, A> = NoInfer<StoreOptions<K, A> & { readonly value: SerdeFor<A> }>

export interface ForeignKeyOptions<K, V, G, R> extends StoreOptions<K, R> {
  /** Gives the key of the other table's row, or null. */
  readonly by: (value: V, key: K) => G | null
}

export function joinerOf(kind: JoinKind, given: unknown): Joiner {
  return given === undefined ? (left, right) => [left, right] : returning(kind, given)
}

/** The latest value of each key. `Deleted` is `never` if the table deletes no keys, so that its stream has no null values. */
export class KTable<K, V, Deleted extends null = null> {
  readonly #table: Table
  readonly #makeStream: StreamMaker

  constructor(table: Table, makeStream: StreamMaker) {
    this.#table = table
    this.#makeStream = makeStream
  }

  static partsOf<K, V>(table: KTable<K, V>): Table {
    return table.#table
  }

  /** A row that fails the test is deleted from the result. */
  filter<S extends V>(test: (value: V, key: K) => value is S, options?: NoInfer<Stored<K, S>>): KTable<K, S>
  filter(test: (value: V, key: K) => boolean, options?: Stored<K, V>): KTable<K, V>
  filter(given: unknown, options?: unknown): unknown {
    const test = synchronous('filter', given)
    return this.#next(
      'FILTER',
      derive(
        this.#table,
        'FILTER',
        (value, key) => (test(value, key) ? value : null),
        storeSettingsOf('filter', options),
      ),
    )
  }

  /** Without a store, the function runs again for each look-up and each former value. */
  mapValues<R>(
    to: ((value: V, key: K) => R) & IfValue<R>,
    options?: NoInfer<Stored<K, R>>,
  ): TableOf<K, R, Deleted> {
    return this.#next(
      'MAPVALUES',
      derive(this.#table, 'MAPVALUES', returning('mapValues', to), {
        value: internal,
        ...storeSettingsOf('mapValues', options),
      }),
    )
  }

  /** Each update is a record. A deleted key has null as its value. */
  toStream(options?: Named): KStream<K, V | Deleted> {
    return this.#makeStream(streamOf(this.#table, nameOf('toStream', options)))
  }

  /** Gives one result for each window, when a later record closes it. It is Java's `suppress(untilWindowCloses(unbounded()))`. */
  final<W extends Windowed<unknown>>(this: KTable<W, V>, options?: Named): KTable<W, V, never> {
    return this.#next('FINAL', finalResults(this.#table, nameOf('final', options)))
  }

  /** A row whose new key is null is in no group. `select` chooses the value that goes to the group. */
  groupBy<G>(
    keyOf: ((value: V, key: K) => G) & IfValue<G>,
    options?: NoInfer<SerdeOptions<G, V>>,
  ): KGroupedTable<NonNullable<G>, V>
  groupBy<G, S>(
    keyOf: ((value: V, key: K) => G) & IfValue<G>,
    options: NoInfer<SerdeOptions<G, S>> & { readonly select: (value: V, key: K) => S },
  ): KGroupedTable<NonNullable<G>, NonNullable<S>>
  groupBy(keyOf: unknown, options?: object): unknown {
    const { select, ...settings } = settingsOf<{ select?: unknown }>('groupBy', options, [
      ...SERDES,
      'select',
    ])
    const valueOf = select === undefined ? (value: unknown) => value : returning('groupBy', select)
    const grouping = regroup(this.#table, returning('groupBy', keyOf), valueOf, {
      value: select === undefined ? undefined : internal,
      ...settings,
    })
    return new KGroupedTable(grouping, this.#makeStream)
  }

  // The overloads with `by` come first. Otherwise TypeScript gives its parameters no types.
  /** Joins by a foreign key. The result has this table's keys, and follows the changes of both tables. */
  join<G, O, R = [V, O]>(
    other: KTable<G, O>,
    joiner: JoinFunction<K, V, O, R> | undefined,
    options: NoInfer<ForeignKeyOptions<K, V, G, R>>,
  ): KTable<K, NonNullable<R>>
  /** Has the keys that both tables have. Without a function, each value is a pair. */
  join<O, R>(
    other: KTable<K, O>,
    joiner: JoinFunction<K, V, O, R>,
    options?: NoInfer<Stored<K, R>>,
  ): KTable<K, NonNullable<R>>
  join<O>(other: KTable<K, O>, joiner?: undefined, options?: NoInfer<Stored<K, [V, O]>>): KTable<K, [V, O]>
  join(other: unknown, joiner?: unknown, options?: unknown): unknown {
    return this.#join('join', other, joiner, options)
  }

  /** Joins by a foreign key. The result has this table's keys, and follows the changes of both tables. */
  leftJoin<G, O, R = [V, O | null]>(
    other: KTable<G, O>,
    joiner: JoinFunction<K, V, O | null, R> | undefined,
    options: NoInfer<ForeignKeyOptions<K, V, G, R>>,
  ): KTable<K, NonNullable<R>>
  /** Has the keys of this table. */
  leftJoin<O, R>(
    other: KTable<K, O>,
    joiner: JoinFunction<K, V, O | null, R>,
    options?: NoInfer<Stored<K, R>>,
  ): KTable<K, NonNullable<R>>
  leftJoin<O>(
    other: KTable<K, O>,
    joiner?: undefined,
    options?: NoInfer<Stored<K, [V, O | null]>>,
  ): KTable<K, [V, O | null]>
  leftJoin(other: unknown, joiner?: unknown, options?: unknown): unknown {
    return this.#join('leftJoin', other, joiner, options)
  }

  /** Has the keys of either table. */
  outerJoin<O, R>(
    other: KTable<K, O>,
    joiner: JoinFunction<K, V | null, O | null, R>,
    options?: NoInfer<Stored<K, R>>,
  ): KTable<K, NonNullable<R>>
  outerJoin<O>(
    other: KTable<K, O>,
    joiner?: undefined,
    options?: NoInfer<Stored<K, [V | null, O | null]>>,
  ): KTable<K, [V | null, O | null]>
  outerJoin(other: unknown, joiner?: unknown, options?: unknown): unknown {
    return this.#join('outerJoin', other, joiner, options)
  }

  #join(kind: JoinKind, other: unknown, joiner: unknown, options: unknown): unknown {
    if (!(other instanceof KTable))
      throw new TypeError(`${kind}() of a table needs another table, but got ${shown(other)}.`)
    const { by, ...settings } = storeSettingsOf<{ by: unknown }>(
      kind,
      options,
      kind === 'outerJoin' ? [] : ['by'],
    )
    const join = joinerOf(kind, joiner)
    return this.#next(
      kind,
      by === undefined
        ? joinTables(this.#table, other.#table, kind, join, settings)
        : joinByForeignKey(this.#table, other.#table, kind, returning('by', by), join, settings),
    )
  }

  #next<Key, R, D extends null>(operation: string, table: Table): KTable<Key, R, D> {
    withTraits(table.flow, { operation })
    return new KTable(table, this.#makeStream)
  }
}

/** When a row changes, `subtract` takes its former value out of its group, and `add` puts the new value in. */
export class KGroupedTable<K, V> {
  readonly #grouping: Grouping
  readonly #makeStream: StreamMaker

  constructor(grouping: Grouping, makeStream: StreamMaker) {
    this.#grouping = grouping
    this.#makeStream = makeStream
  }

  count(options?: Stored<K, number>): KTable<K, number, never> {
    return this.#fold('count', COUNT, options)
  }

  reduce(
    add: (sum: V, value: V) => V,
    subtract: (sum: V, value: V) => V,
    options?: Stored<K, V>,
  ): KTable<K, V, never> {
    return this.#fold('reduce', { ...reducing(add), subtract: reducerOf(subtract) }, options)
  }

  aggregate<A>(
    initial: () => A,
    add: Adder<K, V, A>,
    subtract: Adder<K, V, A>,
    options: WithSerde<K, A>,
  ): TableOf<K, A>
  aggregate<A>(
    initial: (() => A) & IfPlain<A>,
    add: Adder<K, V, A>,
    subtract: Adder<K, V, A>,
    options?: NoInfer<Stored<K, A>>,
  ): TableOf<K, A>
  aggregate(initial: unknown, add: unknown, subtract: unknown, options?: unknown): unknown {
    return this.#fold(
      'aggregate',
      { ...aggregating(initial, add), subtract: returning('aggregate', subtract) },
      options,
    )
  }

  #fold<A>(method: string, fold: Fold, options: unknown): KTable<K, A, never> {
    return new KTable(
      aggregateChanges(this.#grouping, fold, storeSettingsOf(method, options)),
      this.#makeStream,
    )
  }
}

/** Each process has all rows of this table. So a stream can join it by any key, without a repartition topic. */
export class GlobalKTable<K, V> {
  /** Only the compiler uses this field. */
  declare protected readonly row: [K, V]
  readonly #table: Table

  constructor(table: Table) {
    this.#table = table
  }

  static partsOf(table: GlobalKTable<unknown, unknown>): Table {
    return table.#table
  }
}
