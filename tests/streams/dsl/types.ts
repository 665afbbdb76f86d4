/** `npm run check` compiles this file. Nothing runs it. */
import { bytes, json, long, type Serde, text, type Windowed } from '../../../streams/serdes.ts'
import { keyValueStore } from '../../../streams/dsl/store-definitions.ts'
import type { KStream } from '../../../streams/dsl/stream.ts'
import type { KTable } from '../../../streams/dsl/table.ts'
import { StreamsBuilder } from '../../../streams/dsl/builder.ts'

interface Order {
  readonly customer: string
  readonly cents: number
  readonly parts?: readonly Order[]
}

type Same<A, B> = [A, B] extends [B, A] ? true : false
/** Compiles only if the stream has exactly these types. */
declare function typed<Key, Value>(): <K, V>(
  stream: KStream<K, V>,
  ...same: Same<[K, V], [Key, Value]> extends true ? [] : [never]
) => void
declare const dates: Serde<Date>
declare const sets: Serde<Set<string>>

const builder = new StreamsBuilder()
const lines = builder.stream('lines')
const orders = builder.stream('orders', { key: text, value: json<Order>(), timestamp: ({ cents }) => cents })
const customers = builder.table('customers', { value: json<{ country: string }>() })
const rates = builder.globalTable('rates', { key: long })
const grouped = orders.groupBy((order) => order.customer)
const totals = keyValueStore('totals', { value: long })

typed<string, number>()(
  lines
    .flatMapValues((line) => line.split(' '))
    .groupBy((word) => word)
    .count('counts')
    .toStream(),
)
typed<string, [Order, { country: string }]>()(orders.join(customers))
typed<string | null, string | null>()(lines.leftJoin(customers, (_, customer) => customer?.country ?? null))
typed<string, string>()(
  orders.join(rates, (order, rate) => order.customer + rate, { by: ({ cents }) => cents }),
)
typed<string, number>()(
  orders.join(lines, (order, line) => order.cents + line.length, { within: '5m', grace: 0 }),
)
typed<string, Order>()(orders.split({ large: ({ cents }) => cents > 9 }).rest)
typed<Windowed<string>, number>()(grouped.window({ size: '5m', grace: 0 }).count().toStream())
typed<Windowed<string>, number | null>()(grouped.session({ gap: '5m', grace: 0 }).count().toStream())
typed<Windowed<string>, number>()(grouped.session({ gap: '5m', grace: 0 }).count().final().toStream())
typed<string, { country: string }>()(customers.toStream().filter((customer) => customer !== null))
typed<string, number>()(orders.mapAsync(async ({ cents }) => cents))
typed<string, number>()(
  grouped
    .aggregate(
      () => 0,
      (sum, { cents }) => sum + cents,
      { value: long },
    )
    .toStream(),
)
typed<string, Set<string>>()(
  grouped
    .aggregate(
      () => new Set<string>(),
      (all, { customer }) => all.add(customer),
      { value: sets },
    )
    .toStream(),
)
export const spent: KTable<string, { cents: number }> = grouped.aggregate(
  () => ({ cents: 0 }),
  (sum, { cents }) => ({ cents: sum.cents + cents }),
)
typed<string, number | null>()(
  customers.mapValues(({ country }) => country.length, { value: long }).toStream(),
)
typed<number, number>()(
  customers
    .groupBy(({ country }) => country.length, { key: long, value: text, select: (_, key) => key })
    .count()
    .toStream(),
)
typed<string, number | null>()(
  customers.join(customers, (a, b) => a.country.length + b.country.length, { value: long }).toStream(),
)
orders.to('copies')
orders.forEach(console.log)
lines.mapValues((line) => JSON.parse(line)).to('parsed')
builder.stream('raw', { value: bytes }).to('copies')
orders.mapValues(() => new Date()).to('dates', { value: dates })
orders.groupBy(({ cents }) => new Date(cents), { key: dates })

const times = orders.mapValues(() => ({ at: new Date() }))
const [noSet, same] = [() => new Set<string>(), <T>(sum: T) => sum]
// @ts-expect-error A Date is no JSON.
times.to('dates')
// @ts-expect-error A Date as a key needs a serde.
orders.groupBy(() => new Date())
// @ts-expect-error A Set needs a serde.
grouped.aggregate(noSet, same)
// @ts-expect-error The serde has another type.
orders.to('out', { value: long })
// @ts-expect-error The serde has another type.
orders.groupBy(({ cents }) => cents, { key: text })
// @ts-expect-error There is no such field.
orders.mapValues((order) => order.euros)
// @ts-expect-error The function returns nothing.
orders.mapValues(() => {})
// @ts-expect-error The function returns no sum.
grouped.aggregate(Number, () => {})
// @ts-expect-error Only mapAsync can wait.
orders.mapValues(async (order) => order)
// @ts-expect-error Only mapAsync can wait.
orders.filter(async () => true)
// @ts-expect-error Only mapAsync can wait.
orders.forEach(async () => {})
// @ts-expect-error A string is no list.
lines.flatMapValues((line) => line)
// @ts-expect-error The keys have different types.
orders.selectKey(({ cents }) => cents).join(customers)
// @ts-expect-error The keys have different types.
customers.join(builder.table('ids', { key: long }))
// @ts-expect-error The table has numbers as keys.
orders.join(rates, same, { by: ({ customer }) => customer })
// @ts-expect-error The row may be missing.
orders.leftJoin(customers, (_, customer) => customer.country)
// @ts-expect-error A join of streams needs a window.
orders.join(lines, same)
// @ts-expect-error A deleted row is null.
customers.toStream().mapValues((customer) => customer.country)
// @ts-expect-error Only windows have final results.
grouped.count().final()
// @ts-expect-error This is no duration.
grouped.window({ size: '5 minutes', grace: 0 })
// @ts-expect-error There is no such branch.
orders.split({ large: () => true }).small.to('out')
orders.process<string, number>(({ store, forward }) => (order, key) => {
  // @ts-expect-error The store has numbers.
  store(totals).put(key, order)
  // @ts-expect-error The processor forwards numbers.
  forward({ key, value: order })
})
