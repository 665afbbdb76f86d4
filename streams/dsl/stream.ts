/** Streams as users see them. Each method checks its arguments, and adds the nodes that Java adds for it. */
import { type Duration, msOf } from '../duration.ts'
import {
  type Flow,
  gathered,
  type Operator,
  passOn,
  repartition,
  step,
  withSerdes,
  withTraits,
  write,
} from '../operators/flow.ts'
import type { JoinKind } from '../operators/join-sides.ts'
import {
  type Definition,
  type Processor,
  type ProcessorContext,
  ProcessorStep,
  type ValueProcessorContext,
} from '../operators/processor.ts'
import * as stateless from '../operators/stateless.ts'
import { joinStreams, type StreamJoinSettings } from '../operators/stream-join.ts'
import { joinGlobalTable, joinTable } from '../operators/table-joins.ts'
import { tableOf } from '../operators/tables.ts'
import { checkFunction, checkResult, returning, synchronous } from '../operators/user-functions.ts'
import { internal, internalKey, shown } from '../serdes.ts'
import { checkName } from '../topology/graph.ts'
import type { NodeContext, StreamRecord } from '../topology/plan.ts'
import { KGroupedStream } from './grouped-stream.ts'
import {
  checkCount,
  type IfPlain,
  type IfValue,
  type Last,
  type Named,
  nameOf,
  type Needs,
  type SerdeFor,
  type SerdeOptions,
  SERDES,
  settingsOf,
  type Stored,
  type StoreOptions,
  storeSettingsOf,
} from './options.ts'
import { graceMsOf } from './windows.ts'
import { GlobalKTable, joinerOf, type JoinFunction, KTable, type StreamMaker } from './table.ts'

export interface KeyValue<K, V> {
  readonly key: K
  readonly value: V
}

export interface AsyncOptions extends Named {
  /** The most calls that run at once in one task. Default: 16. */
  readonly concurrency?: number
  /** A call fails after this time, and its signal aborts. Default: 30 s. */
  readonly timeout?: Duration
}

export interface ProcessOptions extends Named {
  readonly stores?: readonly Definition[]
}

interface JoinWindow {
  /** The other stream's record may be this much earlier or later. */
  readonly within: Duration | { readonly before: Duration; readonly after: Duration }
  /** How long the join waits for records that come out of order. */
  readonly grace: Duration
}

export interface StreamJoinOptions<K, V, O> extends JoinWindow, StoreOptions<K, V> {
  readonly otherValue?: SerdeFor<O>
}

export interface GlobalJoinOptions<K, V, TableKey> extends Named {
  /** Gives the key to look up. Default: the record's key. */
  readonly by: (value: NonNullable<V>, key: K) => NoInfer<TableKey> | null
}

type Some<T> = NonNullable<T>
type Mapping<K, V, R> = ((value: V, key: K) => R) & IfValue<R>
type Test<K, V> = (value: V, key: K) => boolean
type Action<K, V, R> = ((value: V, key: K) => R) & IfValue<Exclude<R, void>>

const NEW_KEY = { key: internalKey, placedBy: [] }
const NEW_VALUE = { value: internal }
const NEW_RECORD = { ...NEW_KEY, ...NEW_VALUE }
/** Node's timers cannot wait longer. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1

export const makeStream: StreamMaker = (flow) => new KStream(flow)

/** Functions get the value first, then the key. A serde goes along the chain until a step changes its type. */
export class KStream<K, V> {
  readonly #flow: Flow

  constructor(flow: Flow) {
    this.#flow = flow
  }

  filter<S extends V>(test: (value: V, key: K) => value is S, options?: Named): KStream<K, S>
  filter(test: Test<K, V>, options?: Named): KStream<K, V>
  filter(test: unknown, options?: Named): unknown {
    return this.#next('FILTER', nameOf('filter', options), stateless.filter(synchronous('filter', test)))
  }

  mapValues<R>(to: Mapping<K, V, R>, options?: Named): KStream<K, R> {
    return this.#next(
      'MAPVALUES',
      nameOf('mapValues', options),
      stateless.mapValues(returning('mapValues', to)),
      NEW_VALUE,
    )
  }

  flatMapValues<R>(to: (value: V, key: K) => Iterable<R> & object, options?: Named): KStream<K, R> {
    return this.#next(
      'FLATMAPVALUES',
      nameOf('flatMapValues', options),
      stateless.flatMapValues(synchronous('flatMapValues', to)),
      NEW_VALUE,
    )
  }

  /** After a new key, the next aggregation or join goes through a repartition topic. */
  selectKey<G>(to: Mapping<K, V, G>, options?: Named): KStream<G, V> {
    return this.#next(
      'KEY-SELECT',
      nameOf('selectKey', options),
      stateless.selectKey(returning('selectKey', to)),
      NEW_KEY,
    )
  }

  map<G, R>(to: (value: V, key: K) => KeyValue<G, R>, options?: Named): KStream<G, R> {
    return this.#next('MAP', nameOf('map', options), stateless.map(synchronous('map', to)), NEW_RECORD)
  }

  flatMap<G, R>(to: (value: V, key: K) => Iterable<KeyValue<G, R>>, options?: Named): KStream<G, R> {
    return this.#next(
      'FLATMAP',
      nameOf('flatMap', options),
      stateless.flatMap(synchronous('flatMap', to)),
      NEW_RECORD,
    )
  }

  /** `mapValues` for a function that waits. The records keep their order. As the last step, it needs no result. */
  mapAsync<R>(
    to: (value: V, key: K, signal: AbortSignal) => R,
    options?: AsyncOptions,
  ): KStream<K, Awaited<R>> {
    const {
      name,
      concurrency = 16,
      timeout = '30s',
    } = settingsOf('mapAsync', options, ['name', 'concurrency', 'timeout'])
    const call = checkFunction('mapAsync', to)
    const { graph } = this.#flow
    const node: Flow['node'] = graph.add(
      {
        kind: 'async',
        name: graph.name('KSTREAM-MAPVALUES', name),
        concurrency: checkCount(concurrency, 'The concurrency of mapAsync()'),
        timeoutMs: Math.min(msOf(timeout, 'The timeout of mapAsync()', 1), MAX_TIMEOUT_MS),
        async map({ value, key }, signal) {
          const result = await call(value, key, signal)
          return node.children.length === 0 ? null : checkResult('mapAsync', result)
        },
      },
      [this.#flow.node],
    )
    return new KStream(withTraits({ ...this.#flow, ...NEW_VALUE, node }, { operation: 'MAPVALUES' }))
  }

  peek<R>(look: Action<K, V, R>, options?: Named): KStream<K, V> {
    return this.#next('PEEK', nameOf('peek', options), stateless.peek(synchronous('peek', look)))
  }

  forEach<R>(act: Action<K, V, R>, options?: Named): void {
    this.#next('FOREACH', nameOf('forEach', options), stateless.peek(synchronous('forEach', act)))
  }

  /** The result keeps a serde only if both streams have it. */
  merge<G, O>(other: KStream<G, O>, options?: Named): KStream<K | G, V | O> {
    if (!(other instanceof KStream) || other.#flow === this.#flow)
      throw new TypeError('merge() needs another stream.')
    const [a, b] = [this.#flow, other.#flow]
    const merged = step([a, b], a.graph.name('KSTREAM-MERGE', nameOf('merge', options)), passOn)
    return new KStream({
      ...merged,
      key: a.key === b.key ? a.key : internalKey,
      value: a.value === b.value ? a.value : internal,
    })
  }

  /** Each record goes to the first branch whose test it passes, or else to `rest`. `rest: false` is Java's `noDefaultBranch()`. */
  split<Branch extends string>(
    tests: Record<Branch, Test<K, V>>,
    options?: Named,
  ): Record<Branch | 'rest', KStream<K, V>>
  split<Branch extends string>(
    tests: Record<Branch, Test<K, V>>,
    options: Named & { readonly rest: false },
  ): Record<Branch, KStream<K, V>>
  split(tests: Record<string, unknown>, options?: Named & { readonly rest?: boolean }): unknown {
    const { name, rest = true } = settingsOf('split', options, ['name', 'rest'])
    if (typeof tests !== 'object' || tests === null || Array.isArray(tests))
      throw new TypeError(
        `split() needs a test for each branch, such as { large: (value) => value > 9 }, but got ${shown(tests)}.`,
      )
    if (rest && 'rest' in tests)
      throw new TypeError('split() adds the branch rest by itself. Give your branch another name.')
    const { graph } = this.#flow
    const parent = graph.name('KSTREAM-BRANCH', name)
    const branches = Object.entries(rest ? { ...tests, rest: () => true } : tests).map(([label, test]) => ({
      label,
      child: graph.name(parent, parent, checkName(label, 'The name of a branch')),
      test: synchronous('split', test),
    }))
    const flow = step(this.#flow, parent, stateless.branch(branches))
    return Object.fromEntries(
      branches.map(({ label, child }) => [
        label,
        new KStream(withTraits(step(flow, child, passOn), { operation: 'FILTER' })),
      ]),
    )
  }

  /** Sends the records through a repartition topic now. As in Java, it drops records without a key. */
  repartition(options?: SerdeOptions<K, V> & { readonly partitions?: number }): KStream<K, V> {
    const { partitions, ...settings } = settingsOf('repartition', options, [...SERDES, 'partitions'])
    if (partitions !== undefined) checkCount(partitions, 'The number of partitions')
    return new KStream(
      repartition(
        withSerdes(this.#flow, settings),
        settings.name ?? this.#flow.graph.name('KSTREAM-REPARTITION'),
        { partitions },
      ),
    )
  }

  /** Without a serde, strings are written as UTF-8, and other values as JSON. */
  to(
    topic: string | ((value: V, key: K) => string),
    ...options: Last<
      SerdeOptions<K, V>,
      Needs<'key', Exclude<K, Uint8Array>> & Needs<'value', Exclude<V, Uint8Array>>
    >
  ): void
  to(topic: unknown, options?: object): void {
    const choose = typeof topic === 'function' && synchronous('to', topic)
    const target = choose
      ? ({ value, key }: StreamRecord) => checkName(choose(value, key), 'The topic of to()')
      : { name: checkName(topic, 'The topic of to()'), isRepartition: false }
    write(this.#flow, target, settingsOf('to', options, SERDES))
  }

  /** Each record replaces the value of its key, and null deletes the key. */
  toTable(options?: Stored<K, V>): KTable<Some<K>, Some<V>> {
    const settings = storeSettingsOf('toTable', options)
    const flow = withSerdes(this.#flow, settings)
    const name = flow.graph.name('KSTREAM-TOTABLE', settings.name)
    const store = flow.graph.storeName('KSTREAM-TOTABLE', settings.store)
    const table = tableOf(gathered(flow, name), name, store)
    withTraits(table.flow, { needsOrder: true })
    return new KTable(table, makeStream)
  }

  groupByKey(options?: SerdeOptions<K, V>): KGroupedStream<Some<K>, V> {
    const settings = settingsOf('groupByKey', options, SERDES)
    return new KGroupedStream({ flow: withSerdes(this.#flow, settings), name: settings.name }, makeStream)
  }

  groupBy<G>(
    keyOf: Mapping<K, V, G>,
    options: NoInfer<SerdeOptions<G, V> & { readonly key: SerdeFor<G> }>,
  ): KGroupedStream<Some<G>, V>
  groupBy<G>(
    keyOf: Mapping<K, V, G> & IfPlain<G>,
    options?: NoInfer<SerdeOptions<G, V>>,
  ): KGroupedStream<Some<G>, V>
  groupBy(keyOf: unknown, options?: object): unknown {
    const { name } = settingsOf('groupBy', options, SERDES)
    return this.#next(
      'KEY-SELECT',
      name,
      stateless.selectKey(returning('groupBy', keyOf)),
      NEW_KEY,
    ).groupByKey(options)
  }

  /** Joins each record with its row in a table, or with its partners in a stream. Without a function, each value is a pair. */
  join<O, R = [Some<V>, O]>(
    table: KTable<Some<K>, O> | GlobalKTable<Some<K>, O>,
    joiner?: JoinFunction<Some<K>, Some<V>, O, R>,
    options?: SerdeOptions<K, V>,
  ): KStream<Some<K>, R>
  join<G, O, R = [Some<V>, O]>(
    table: GlobalKTable<G, O>,
    joiner: JoinFunction<K, Some<V>, O, R> | undefined,
    options: GlobalJoinOptions<K, V, G>,
  ): KStream<K, R>
  join<G extends K | null, O, R>(
    stream: KStream<G, O>,
    joiner: JoinFunction<Some<K>, Some<V>, Some<O>, R>,
    options: NoInfer<StreamJoinOptions<K, V, O>>,
  ): KStream<Some<K>, R>
  join(other: unknown, joiner?: unknown, options?: object): unknown {
    return this.#join('join', other, joiner, options)
  }

  /** Also gives a result for a record without a partner. Between two streams, that result comes when the window closes. */
  leftJoin<O, R = [Some<V>, O | null]>(
    table: KTable<Some<K>, O> | GlobalKTable<Some<K>, O>,
    joiner?: JoinFunction<K, Some<V>, O | null, R>,
    options?: SerdeOptions<K, V>,
  ): KStream<K, R>
  leftJoin<G, O, R = [Some<V>, O | null]>(
    table: GlobalKTable<G, O>,
    joiner: JoinFunction<K, Some<V>, O | null, R> | undefined,
    options: GlobalJoinOptions<K, V, G>,
  ): KStream<K, R>
  leftJoin<G extends K | null, O, R>(
    stream: KStream<G, O>,
    joiner: JoinFunction<K, Some<V>, O | null, R>,
    options: NoInfer<StreamJoinOptions<K, V, O>>,
  ): KStream<K, R>
  leftJoin(other: unknown, joiner?: unknown, options?: object): unknown {
    return this.#join('leftJoin', other, joiner, options)
  }

  /** Also gives a result for each record of either stream that has no partner when its window closes. */
  outerJoin<G extends K | null, O, R>(
    stream: KStream<G, O>,
    joiner: JoinFunction<K | G, V | null, O | null, R>,
    options: NoInfer<StreamJoinOptions<K, V, O>>,
  ): KStream<K | G, R> {
    return this.#join('outerJoin', stream, joiner, options)
  }

  /** `start` runs once for each task, and returns the handler for its records. `G` and `R` are the types that it forwards. */
  process<G = K, R = V>(
    start: (context: ProcessorContext<G, R>) => Processor<K, V>,
    options?: ProcessOptions,
  ): KStream<G, R> {
    return new KStream({ ...this.#process('process', 'KSTREAM-PROCESSOR', start, options), ...NEW_RECORD })
  }

  /** Like `process`, but the records keep their keys, so later steps need no repartition topic. */
  processValues<R = V>(
    start: (context: ValueProcessorContext<R>) => Processor<K, V>,
    options?: ProcessOptions,
  ): KStream<K, R> {
    return new KStream({
      ...this.#process('processValues', 'KSTREAM-PROCESSVALUES', start, options),
      ...NEW_VALUE,
    })
  }

  #next<G, R>(
    kind: string,
    name: string | undefined,
    operator: Operator,
    changes?: Partial<Flow>,
  ): KStream<G, R> {
    const flow = step(this.#flow, this.#flow.graph.name(`KSTREAM-${kind}`, name), operator)
    return new KStream({ ...withTraits(flow, kind === 'PEEK' ? {} : { operation: kind }), ...changes })
  }

  #join<G, R>(kind: JoinKind, other: unknown, given: unknown, options: object | undefined): KStream<G, R> {
    const joiner = joinerOf(kind, given)
    if (other instanceof KStream)
      return new KStream(
        joinStreams(this.#flow, other.#flow, kind, joiner, streamJoinSettingsOf(kind, options)),
      )
    if (kind === 'outerJoin')
      throw new TypeError('outerJoin() of a stream needs another stream. With a table, use leftJoin().')
    if (other instanceof KTable)
      return new KStream(
        joinTable(this.#flow, KTable.partsOf(other), kind, joiner, settingsOf(kind, options, SERDES)),
      )
    if (!(other instanceof GlobalKTable))
      throw new TypeError(`${kind}() needs a stream or a table, but got ${shown(other)}.`)
    const { name, by = (_value: V, key: K) => key } = settingsOf<{ by?: unknown }>(kind, options, [
      'name',
      'by',
    ])
    return new KStream(
      joinGlobalTable(this.#flow, GlobalKTable.partsOf(other), kind, joiner, returning(kind, by), name),
    )
  }

  #process(
    method: 'process' | 'processValues',
    prefix: string,
    given: unknown,
    options: ProcessOptions | undefined,
  ): Flow {
    const { graph, node } = this.#flow
    const { name = graph.name(prefix), stores = [] } = settingsOf(method, options, ['name', 'stores'])
    if (!isDefinitions(stores))
      throw new TypeError(
        `The option stores of ${method}() is ${shown(stores)}. It must be a list such as [keyValueStore('seen')].`,
      )
    const taken = stores.find((store) => 'clock' in store && graph.uses(store.plan))
    if (taken !== undefined)
      throw new TypeError(
        `Two processors use the timers of ${taken.plan.name}. Give each its own timerStore().`,
      )
    const userStart = synchronous(method, given)
    const start = (context: NodeContext) => new ProcessorStep(context, method, userStart, stores)
    const added = graph.add(
      { kind: 'processor', name, start },
      [node],
      stores.map(({ plan }) => plan),
    )
    const hasClock = stores.some((store) =>
      'clock' in store ? store.clock === 'stream' : store.plan.timeOf !== undefined,
    )
    return withTraits(
      { ...this.#flow, node: added },
      {
        operation: 'PROCESS',
        isProcessor: true,
        ...(stores.length > 0 && { needsOrder: true }),
        ...(hasClock && { hasClock }),
      },
    )
  }
}

function isDefinitions(given: unknown): boolean {
  return Array.isArray(given) && given.every((store) => 'plan' in Object(store))
}

function streamJoinSettingsOf(kind: JoinKind, options: Partial<JoinWindow> | undefined): StreamJoinSettings {
  const { within, grace, ...settings } = settingsOf(kind, options, [
    'within',
    'grace',
    'store',
    ...SERDES,
    'otherValue',
  ])
  const { before, after } =
    typeof within === 'object'
      ? settingsOf(kind, within, ['before', 'after'])
      : { before: within, after: within }
  const what = (part: string) => `The option within${typeof within === 'object' ? part : ''} of ${kind}()`
  return {
    ...settings,
    beforeMs: msOf(before!, what('.before')),
    afterMs: msOf(after!, what('.after')),
    graceMs: graceMsOf(kind, grace),
  }
}
