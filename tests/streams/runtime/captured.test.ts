/** A captured table equals its topic, or the application says that it does not. */
import { captured } from '../../../streams/api.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { built, numbers, Scene } from './scene.ts'

const scene = new Scene()
const WHOLE = { 'cleanup.policy': 'compact,delete', 'retention.ms': '-1' }

function change(id: number, after: object | null, type = 'int32') {
  return {
    key: JSON.stringify({ schema: { type: 'struct', fields: [{ type, field: 'id' }] }, payload: { id } }),
    value: JSON.stringify({ op: after ? 'u' : 'd', after }),
  }
}

const copyOf = (topic: string) => built((b) => b.table(topic, captured({ store: 'rows' })))
const resetOf = (topic: string) =>
  `kafka-streams-application-reset --bootstrap-server ${scene.cluster.settings.bootstrap[0]} --application-id ${scene.name} --input-topics ${topic}`

test('a join by foreign key and a sum work with any partitions and key types, and print no warning', async () => {
  const [orders, customers] = [
    await scene.topic('orders', 3, WHOLE),
    await scene.topic('customers', 2, WHOLE),
  ]
  const out = await scene.topic('out')
  const topology = built((b) =>
    b
      .table(orders, captured<{ customer: number; cents: number }>({ store: 'orders' }))
      .leftJoin(
        b.table(customers, captured<{ country: string }>({ store: 'customers' })),
        ({ cents }, customer) => ({ cents, country: customer?.country ?? 'none' }),
        { by: (order) => order.customer, store: 'joined' },
      )
      .groupBy(({ country }) => country)
      .aggregate(
        () => 0,
        (sum, { cents }) => sum + cents,
        (sum, { cents }) => sum - cents,
        'sums',
      )
      .toStream()
      .to(out),
  )
  await scene.write(
    orders,
    numbers(100).map((id) => change(id, { customer: id % 10, cents: 2 })),
  )
  await scene.write(
    customers,
    numbers(10).map((id) => change(id, { country: 'fr' }, 'int64')),
  )
  const sums = (await scene.start({}, topology)).store<string, number>('sums')
  await waitUntil(() => sums.get('fr') === 200, 'all orders are joined')
  await scene.write(customers, [change(0, null, 'int64'), change(1, { country: 'de' }, 'int64')])
  await scene.write(orders, [change(1, null)])
  await waitUntil(
    () => ['fr', 'de', 'none'].map((key) => sums.get(key)).join() === '160,18,20',
    'the sums follow',
  )
  expect(scene.warnings).toEqual([])
})

test('a row that lacks a value stops the application, with the command for the reset', async () => {
  const topic = await scene.topic('in', 1, WHOLE)
  await scene.write(topic, [change(1, { text: '__debezium_unavailable_value' })])
  expect(await scene.failureOf({}, copyOf(topic))).toMatch(new RegExp(`Column text .*${resetOf(topic)}$`))
})
