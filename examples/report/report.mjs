// Joins each order with its product, and sums the orders of each category.
import { captured, KafkaStreams, StreamsBuilder } from 'brokerkit/streams'

const builder = new StreamsBuilder()
const products = builder.table('shop.public.products', captured({ store: 'products' }))
const orders = builder.table('shop.public.orders', captured({ store: 'orders' }))

const lines = orders.leftJoin(
  products,
  (order, product) => ({
    // A column of the type numeric would come as a string.
    cents: Number(order.cents),
    // Dates and times come as microseconds.
    ordered_on: order.ordered_on,
    product: product?.name,
    category: product?.category,
    description: product?.description,
  }),
  { by: (order) => order.product_id, name: 'with-product', store: 'lines' },
)
lines
  .toStream()
  .selectKey((_, id) => String(id))
  .to('order_lines')

lines
  .groupBy((line) => line.category ?? 'unknown', { name: 'by-category' })
  .aggregate(
    () => ({ orders: 0, cents: 0 }),
    (sum, line) => ({ orders: sum.orders + 1, cents: sum.cents + line.cents }),
    (sum, line) => ({ orders: sum.orders - 1, cents: sum.cents - line.cents }),
    'sales',
  )
  // As in SQL, a category without orders has no row.
  .filter((sum) => sum.orders > 0)
  .toStream()
  .to('sales')

const streams = new KafkaStreams(builder.build(), {
  'application.id': 'report',
  'bootstrap.servers': process.env.BOOTSTRAP_SERVERS ?? 'localhost:9092',
})
await streams.run().catch((error) => {
  console.error(String(error))
  process.exitCode = 1
})
