/** What a rebalance does to a pause. */
import type { ConsumerOptions } from '../../../client/api.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { Scene } from './scene.ts'

const scene = new Scene()

async function start(options?: ConsumerOptions) {
  const topic = await scene.topic([], [])
  const member = scene.member(topic, { groupId: topic, ...options })
  await member.has(2)
  const rebalance = async (): Promise<void> => {
    const before = member.events.length
    member.consumer.enforceRebalance()
    await waitUntil(() => member.events.length === before + 2, 'the rebalance')
  }
  return { topic, member, consumer: member.consumer, rebalance }
}

test('by default, an eager rebalance ends a pause', async () => {
  const { consumer, rebalance } = await start()
  consumer.pause()
  await rebalance()
  expect(consumer.paused()).toEqual([])
})

test('with keepPauses, a partition stays paused until it is resumed', async () => {
  const { topic, member, consumer, rebalance } = await start({ keepPauses: true })
  const first = [{ topic, partition: 0 }]
  consumer.pause(first)
  await scene.wire.write(topic, 0, ['paused'])
  await rebalance()
  await scene.wire.write(topic, 1, ['other'])
  await member.reads('other')
  expect([member.values, consumer.paused()]).toEqual([['other'], first])
  consumer.resume(first)
  await rebalance()
  await member.reads('paused')
})

test('with keepPauses, a pause of all partitions covers those that come later', async () => {
  const { topic, member, consumer } = await start({ keepPauses: true })
  const other = scene.member(topic, { groupId: topic })
  await Promise.all([member.has(1), other.has(1)])
  consumer.pause()
  await other.consumer.close()
  await member.has(2)
  expect(consumer.paused()).toHaveLength(2)
  consumer.resume()
  expect(consumer.paused()).toEqual([])
})

test("KafkaJS's forms of a pause are refused, because they would pause nothing", async () => {
  const { topic, consumer } = await start({ keepPauses: true })
  for (const form of [{ topic }, { topic, partitions: [0] }])
    expect(() => consumer.pause([form as never])).toThrow('Write { topic, partition }')
})

test('resume accepts a partition that has gone to another member', async () => {
  const { topic, member, consumer } = await start()
  const both = consumer.assignment()
  await Promise.all([scene.member(topic, { groupId: topic }).has(1), member.has(1)])
  consumer.pause()
  consumer.resume(both)
  expect(consumer.paused()).toEqual([])
})
