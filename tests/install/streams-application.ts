/** A user's code for Streams. The tests copy it into a project that has installed brokerkit. */
import { ConfigError } from 'brokerkit/client'
import { json, KafkaStreams, StreamsBuilder, TestDriver } from 'brokerkit/streams'

/** Returns the running sums of two orders. It fails unless Streams throws the classes of `brokerkit/client`. */
export async function sums(): Promise<string> {
  const builder = new StreamsBuilder()
  const orders = builder.stream('orders', { value: json<{ cents: number }>() })
  // @ts-expect-error An order has no such field.
  orders.filter((order) => order.euros > 0)
  orders
    .groupByKey()
    .aggregate(
      () => 0,
      (sum, { cents }) => sum + cents,
      'sums',
    )
    .toStream()
    .to('sums')
  const topology = builder.build()

  await new KafkaStreams(topology, { 'application.id': 'without-brokers' })
    .start()
    .catch((error: unknown) => {
      if (!(error instanceof ConfigError)) throw error
    })
  const driver = new TestDriver(topology)
  driver.input('orders').pipe({ cents: 3 }, { key: 'ann' })
  driver.crash()
  driver.input('orders').pipe({ cents: 4 }, { key: 'ann' })
  const results = driver.output<string, number>('sums').readAll()
  driver.close()
  return results.map(({ value }) => value).join()
}
