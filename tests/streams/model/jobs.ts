/** Topologies, each with a plain computation of its final results. */
import { type KStream, type KTable, timerStore, type Windowed } from '../../../streams/api.ts'

export interface Event {
  /** No two events have the same time. */
  readonly at: number
  /** The key in the topic. */
  readonly key: string
  /** Another key. */
  readonly to: string
}

export type Events = KStream<string, Event>
type Results = Iterable<readonly [string, unknown]>

export interface Job {
  /** Each result is written once. */
  readonly isFinal?: true
  /** A record that is repeated makes a result larger, or leaves it as it is. */
  readonly bearsRepeats?: true
  build(left: Events, right: () => Events): KStream<string, unknown>
  compute(left: readonly Event[], right: readonly Event[]): Results
}

/** The events from this time on only close the windows. */
export const END_MS = 1_000_000
const SIZE_MS = 100

const to = (event: Event) => event.to
const chain = (sum: number, { at }: Event) => (sum * 31 + at) % 1_000_003
const chained = (events: readonly Event[]) => events.reduce(chain, 0)
const count = (events: readonly Event[]) => events.length
const early = (events: readonly Event[]) => events.filter(({ at }) => at < END_MS)
const deletes = ({ at }: Event) => at % 5 === 0
const windowOf = (key: string, at: number, sizeMs = SIZE_MS) => `${key} ${at - (at % sizeMs)}`
const tableOf = (events: Events) =>
  events
    .filter(({ at }) => at < END_MS)
    .mapValues((event) => (deletes(event) ? null : event))
    .toTable()
const rowsOf = (events: readonly Event[]) =>
  [...new Map(early(events).map((event) => [event.key, event])).values()].filter((event) => !deletes(event))
const pair = (event: Event, other: Event | null) => `${event.at} ${other?.at}`
const asKeys = (pairs: KStream<unknown, string>) =>
  pairs.filter((one) => parseInt(one) < END_MS).map((key) => ({ key, value: 1 }))

function folded(
  events: readonly Event[],
  keyOf: (event: Event) => string,
  fold: (events: Event[]) => unknown,
): Results {
  return Array.from(Map.groupBy(events, keyOf), ([key, group]) => [key, fold(group)])
}

function byStart<V>(table: KTable<Windowed<string>, V>): KStream<string, unknown> {
  return table
    .toStream()
    .filter((_, { start }) => start < END_MS / 2)
    .selectKey((_, { key, start }) => `${key} ${start}`)
}

function streamJoin(by: 'key' | 'to'): Job {
  const placed = (events: Events) => (by === 'key' ? events : events.selectKey(to))
  return {
    isFinal: true,
    build: (left, right) => asKeys(placed(left).leftJoin(placed(right()), pair, { within: 40, grace: 0 })),
    compute: (left, right) =>
      early(left).flatMap((event) => {
        const near = right.filter((other) => other[by] === event[by] && Math.abs(other.at - event.at) <= 40)
        return (near.length > 0 ? near : [null]).map((other) => [pair(event, other), 1] as const)
      }),
  }
}

export const JOBS: Record<string, Job> = {
  count: {
    bearsRepeats: true,
    build: (left) => left.groupBy(to).count().toStream(),
    compute: (left) => folded(left, to, count),
  },
  'fold in order': {
    build: (left) =>
      left
        .groupBy(to)
        .aggregate(() => 0, chain)
        .toStream(),
    compute: (left) => folded(left, to, chained),
  },
  'windows in place': {
    bearsRepeats: true,
    build: (left) => byStart(left.groupByKey().window({ size: SIZE_MS, grace: 0 }).count()),
    compute: (left) => folded(early(left), ({ key, at }) => windowOf(key, at), count),
  },
  'final windows': {
    isFinal: true,
    bearsRepeats: true,
    build: (left) => byStart(left.groupBy(to).window({ size: SIZE_MS, grace: 0 }).count().final()),
    compute: (left) => folded(early(left), (event) => windowOf(event.to, event.at), count),
  },
  'windows of windows': {
    isFinal: true,
    build: (left) =>
      byStart(
        left
          .groupByKey()
          .window({ size: SIZE_MS, grace: 0 })
          .count()
          .final()
          .toStream()
          .groupBy((_, { key }) => (key < 'd' ? 'low' : 'high'))
          .window({ size: 5 * SIZE_MS, grace: 0 })
          .reduce((a, b) => a + b)
          .final(),
      ),
    compute: (left) =>
      folded(early(left), ({ key, at }) => windowOf(key < 'd' ? 'low' : 'high', at, 5 * SIZE_MS), count),
  },
  sessions: {
    isFinal: true,
    build: (left) => byStart(left.groupBy(to).session({ gap: SIZE_MS, grace: 1 }).count().final()),
    compute(left) {
      function startOf(event: Event): number {
        const before = left.find(
          (one) => one.to === event.to && one.at < event.at && one.at >= event.at - SIZE_MS,
        )
        return before === undefined ? event.at : startOf(before)
      }
      return folded(early(left), (event) => `${event.to} ${startOf(event)}`, count)
    },
  },
  'sliding windows': {
    isFinal: true,
    build: (left) =>
      byStart(
        left
          .groupBy(to)
          .sliding({ size: SIZE_MS, grace: 0 })
          .aggregate(() => 0, chain)
          .final(),
      ),
    compute: (left) =>
      early(left).flatMap((event) =>
        [Math.max(0, event.at - SIZE_MS), event.at + 1].flatMap((start) => {
          const inside = left.filter(
            (one) => one.to === event.to && one.at >= start && one.at <= start + SIZE_MS,
          )
          return inside.length > 0 ? [[`${event.to} ${start}`, chained(inside)] as const] : []
        }),
      ),
  },
  cogroup: {
    isFinal: true,
    build: (left, right) =>
      byStart(
        left
          .groupBy(to)
          .cogroup(chain)
          .cogroup(right().groupBy(to), chain)
          .window({ size: SIZE_MS, grace: 0 })
          .aggregate(() => 0)
          .final(),
      ),
    compute: (left, right) =>
      folded(
        early([...left, ...right]).sort((a, b) => a.at - b.at),
        (event) => windowOf(event.to, event.at),
        chained,
      ),
  },
  'stream join in place': streamJoin('key'),
  'stream join': streamJoin('to'),
  'table join': {
    isFinal: true,
    build: (left, right) => asKeys(left.selectKey(to).leftJoin(tableOf(right()), pair)),
    compute: (left, right) =>
      early(left).map((event) => [
        pair(event, rowsOf(right.filter(({ key, at }) => key === event.to && at < event.at))[0] ?? null),
        1,
      ]),
  },
  timers: {
    isFinal: true,
    build(left) {
      const store = timerStore('silences', { clock: 'stream' })
      const alarms = left
        .selectKey(to)
        .repartition()
        .processValues<string>(
          (context) => {
            const timers = context.timers(store, (_, dueMs) => context.forward(String(dueMs)))
            return ({ at }, key) => timers.set(key, at + SIZE_MS)
          },
          { stores: [store] },
        )
      return asKeys(alarms)
    },
    compute: (left) =>
      early(left)
        .filter(
          (event) =>
            !left.some((one) => one.to === event.to && one.at > event.at && one.at < event.at + SIZE_MS),
        )
        .map(({ at }) => [String(at + SIZE_MS), 1]),
  },
  'foreign key': {
    bearsRepeats: true,
    build: (left, right) =>
      tableOf(left)
        .join(tableOf(right()), pair, { by: (row) => (row.at % 7 === 0 ? null : row.to) })
        .toStream(),
    compute: (left, right) =>
      rowsOf(left).flatMap((row) =>
        rowsOf(right)
          .filter(({ key }) => key === row.to && row.at % 7 > 0)
          .map((other) => [row.key, pair(row, other)] as const),
      ),
  },
  'groups of a table': {
    build: (left) =>
      tableOf(left)
        .groupBy(to)
        .count()
        .filter((rows) => rows !== 0)
        .toStream(),
    compute: (left) => folded(rowsOf(left), to, count),
  },
  // No closing event hides a count that a former owner has overwritten.
  'count in place': {
    bearsRepeats: true,
    build: (left) =>
      left
        .filter(({ at }) => at < END_MS)
        .groupByKey()
        .count()
        .toStream(),
    compute: (left) => folded(early(left), ({ key }) => key, count),
  },
  'fold of a table': {
    build: (left) =>
      tableOf(left)
        .groupBy(to)
        .aggregate(
          () => 0,
          chain,
          (sum) => sum,
        )
        .toStream(),
    compute: (left) =>
      folded(
        early(left).filter((event) => !deletes(event)),
        to,
        chained,
      ),
  },
  'sums behind a foreign key': {
    build: (left, right) =>
      tableOf(left)
        .leftJoin(tableOf(right()), (row) => row, { by: to })
        .groupBy(to)
        .aggregate(
          () => 0,
          (sum) => sum + 1,
          (sum) => sum - 1,
        )
        .filter((rows) => rows !== 0)
        .toStream(),
    compute: (left) => folded(rowsOf(left), to, count),
  },
  'windows of timers': {
    build: (left) =>
      byStart(
        JOBS['timers']!.build(left, () => left)
          .groupBy(() => 'all')
          .window({ size: SIZE_MS, grace: 0 })
          .count(),
      ),
    compute: (left) =>
      Array.from(
        Map.groupBy(JOBS['timers']!.compute(left, []), ([dueMs]) => windowOf('all', Number(dueMs))),
        ([window, { length }]) => [window, length],
      ),
  },
}
