/** Where a topology starts: the topics that it reads. */
import { keyNumbersAt } from '../key-numbers.ts'
import { recallKeys, untilTruncated, withoutRepeats } from '../operators/captured-rows.ts'
import { type Newest, withAllColumns } from '../operators/later-columns.ts'
import { columnTypeCheck } from '../operators/column-types.ts'
import { type Flow, read, repartition, type Settings, step, withTraits } from '../operators/flow.ts'
import { type Table, tableOf } from '../operators/tables.ts'
import { synchronous } from '../operators/user-functions.ts'
import { around, capturedKey, type Serde } from '../serdes.ts'
import { checkTime } from '../stores/typed-stores.ts'
import { checkName, Graph } from '../topology/graph.ts'
import { rowsTopicOf, type StreamRecord, type Topology } from '../topology/plan.ts'
import { capturedRow, eventsOf, isCaptured, keysLayout } from './captured.ts'
import { type Named, SERDES, settingsOf } from './options.ts'
import { KStream, makeStream } from './stream.ts'
import { GlobalKTable, KTable } from './table.ts'

export interface SourceOptions<K, V> extends Named {
  /** Default: `text`. */
  readonly key?: Serde<K>
  /** Default: `text`. */
  readonly value?: Serde<V>
  /** Gives a record's time in milliseconds. A record whose value is null gets the latest time of its partition. */
  readonly timestamp?: NoInfer<(value: NonNullable<V>, key: K, record: StreamRecord<K, V>) => number>
}

export interface TableOptions<K, V> extends SourceOptions<K, V> {
  /** The name of the store, for queries. */
  readonly store?: string
}

/** Only the serdes decide `T`, and not the step that takes the result. Unlike `NoInfer`, this leaves no trace in messages. */
type Given<T> = [T][T extends unknown ? 0 : never]

export class StreamsBuilder {
  readonly #graph = new Graph()

  /** Functions get null for a missing key or value. If the topic has tombstones, say so: `stream<string, string | null>(topic)`. */
  stream<K = string | null, V = string>(
    topics: string | readonly string[],
    options?: SourceOptions<K, V>,
  ): KStream<Given<K>, Given<V>> {
    const names = [...SERDES, 'timestamp', ...(isCaptured(options?.value) ? ['store'] : [])]
    return new KStream(this.#read('stream', [topics].flat(), settingsOf('stream', options, names)))
  }

  table<K = string, V = string>(topic: string, options?: TableOptions<K, V>): KTable<Given<K>, Given<V>> {
    return new KTable(this.#table('table', topic, options), makeStream)
  }

  globalTable<K = string, V = string>(
    topic: string,
    options?: TableOptions<K, V>,
  ): GlobalKTable<Given<K>, Given<V>> {
    if (isCaptured(options?.value))
      throw new TypeError(
        'globalTable() cannot read a captured table. Use table(), which joins with any number of partitions.',
      )
    const table = this.#table('globalTable', topic, options)
    this.#graph.makeGlobal(table.flow.sources[0]!)
    // A view gives the table its store.
    table.view()
    return new GlobalKTable(table)
  }

  build(): Topology {
    return this.#graph.build()
  }

  #table(method: string, topic: string, options: object | undefined): Table {
    const settings = settingsOf(method, options, [...SERDES, 'timestamp', 'store'])
    const store = this.#graph.storeName(topic, settings.store)
    const flow = this.#read(method, [topic], {
      ...settings,
      name: settings.name && `${settings.name}-source`,
    })
    // The rows of a global table are the bytes of its topic, so they still need the parser of their serde.
    return tableOf(
      method === 'table' ? flow : { ...flow, value: around(flow.value) },
      this.#graph.name('KTABLE-SOURCE', settings.name),
      store,
      isCaptured(settings.value) ? columnTypeCheck(topic) : undefined,
    )
  }

  #read(
    method: string,
    topics: readonly string[],
    settings: Settings & { readonly timestamp?: unknown },
  ): Flow {
    if (topics.length === 0) throw new TypeError(`${method}() needs at least one topic.`)
    const plans = topics.map((topic) => ({
      name: checkName(topic, `The topic of ${method}()`),
      isRepartition: false,
    }))
    const timeOf = settings.timestamp === undefined ? undefined : synchronous('timestamp', settings.timestamp)
    const timestamp =
      timeOf &&
      ((record: StreamRecord) =>
        checkTime(timeOf(record.value, record.key, record), 'The result of timestamp()'))
    const events = eventsOf(settings.value)
    const newest: Newest = new Map()
    const table = method !== 'table' ? undefined : events ? 'captured' : 'plain'
    const keys = table || !events ? [] : [keysLayout(topics[0]!, settings.store)]
    const flow = read(this.#graph, this.#graph.name('KSTREAM-SOURCE', settings.name), plans, {
      ...settings,
      timestamp,
      table,
      recall: keys[0]?.isImplicit ? recallKeys(keys[0]) : undefined,
      ...(events && {
        value: events.value,
        preview(last) {
          events.keyNumbers.sample.readHeaders(last[0]!.headers)
          newest.set(last[0]!.topic, { last, ...events.newestColumnsOf(last[0]!) })
        },
      }),
    })
    if (!events) return flow
    events.keyNumbers.serve(topics)
    const operator = withAllColumns(newest, table ? untilTruncated : withoutRepeats(topics, keys[0]!), !table)
    // The converter's bytes have chosen the partitions. They include the key's schema, so no other step could find a key there.
    const rows = {
      // The step takes no number, because the numbers of later steps are in the names of their topics.
      ...step(withTraits(flow, { operation: 'CAPTURED' }), `${flow.node.plan.name}-rows`, operator, keys),
      key: capturedKey,
      value: capturedRow,
      placedBy: [],
    }
    if (table === undefined) return rows
    const placed = repartition(rows, rowsTopicOf(topics[0]!).name)
    keyNumbersAt.set(placed.node, events.keyNumbers)
    return placed
  }
}
