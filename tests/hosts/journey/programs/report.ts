/** A Streams application with a window, a foreign-key join and two aggregations. It prints a line for each record that it handles. */
import { readClientProperties } from 'brokerkit/client'
import { json, KafkaStreams, StreamsBuilder } from 'brokerkit/streams'

import type { Purchase } from './purchase.ts'

const builder = new StreamsBuilder()
const countries = builder.table('countries', { store: 'countries' })
const purchases = builder
  .stream('purchases', { value: json<Purchase>(), timestamp: (purchase) => purchase.at })
  .peek(({ id }) => console.log(id))

purchases.mapValues(({ id }) => id).to('invoices')

purchases
  .groupBy(({ customer }) => customer)
  .window({ size: '10s', grace: '2h' })
  .count('visits')
  .toStream()
  .map((count, { key, start }) => ({ key: `${key} ${start}`, value: String(count) }))
  .peek((_, key) => console.log(key))
  .to('visits')

purchases
  .toTable({ store: 'carts' })
  .join(countries, ({ cents }, country) => ({ cents, country }), {
    by: ({ customer }) => customer,
    name: 'locate',
    store: 'located',
  })
  .groupBy(({ country }) => country)
  .aggregate(
    () => 0,
    (sum, { cents }) => sum + cents,
    (sum, { cents }) => sum - cents,
    'sales',
  )
  .toStream()
  .mapValues(String)
  .peek((_, key) => console.log(key))
  .to('sales')

await new KafkaStreams(builder.build(), {
  properties: readClientProperties('../client.properties'),
  'application.id': 'report',
  'processing.guarantee': 'exactly_once_v2',
  'compression.type': 'gzip',
  'state.dir': `../state-${process.argv[2]}`,
  // The machine also runs the hosts.
  'commit.interval.ms': 1000,
  'session.timeout.ms': 60_000,
  'transaction.timeout.ms': 120_000,
}).run()
