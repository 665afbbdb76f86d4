import type { MetadataImage } from '../../../broker/metadata/image.ts'
import type { Move } from '../../../provision/membership/assignment.ts'
import { throttleChanges } from '../../../provision/membership/throttle.ts'
import { topicsOf } from '../../support/topics-of.ts'

const RATES = ['leader.replication.throttled.rate', 'follower.replication.throttled.rate']
const MOVE = { topic: 'orders', partition: 1, from: [1, 2, 3], to: [4, 2, 3] }

type Image = Pick<MetadataImage, 'topics' | 'brokerConfigs'>

function image(
  topicSettings: Record<string, string> = {},
  brokerSettings: Record<string, string> = {},
): Image {
  const { topics } = topicsOf({ orders: [[1, 2, 3]], others: [[1, 2, 3]] })
  const orders = { ...topics.get('orders')!, configs: new Map(Object.entries(topicSettings)) }
  return {
    topics: new Map([...topics, ['orders', orders]]),
    brokerConfigs: new Map([['', new Map(Object.entries(brokerSettings))]]),
  }
}

test('the throttle limits only the replicas of partitions that move', () => {
  expect(throttleChanges(image(), [MOVE], 1000)).toEqual({
    brokers: Object.fromEntries(RATES.map((key) => [key, '1000'])),
    topics: {
      orders: {
        'leader.replication.throttled.replicas': '1:1,1:2,1:3',
        'follower.replication.throttled.replicas': '1:4',
      },
    },
  })
})

test('removing the throttle also removes what an ended run has left, and nothing else', () => {
  const left = { 'leader.replication.throttled.replicas': '0:1', 'retention.ms': '1' }
  const rates = Object.fromEntries(RATES.map((key) => [key, '5']))
  expect(throttleChanges(image(left, { ...rates, 'log.retention.ms': '1' }), [], undefined)).toEqual({
    brokers: Object.fromEntries(RATES.map((key) => [key, null])),
    topics: { orders: { 'leader.replication.throttled.replicas': null } },
  })
})

test('nothing is altered if no throttle is set', () => {
  expect(throttleChanges(image(), [], undefined)).toBeUndefined()
})

test('the sending brokers of a node share its rate, and so do the receiving brokers', () => {
  const raising = [1001, 2001, 3001].map((id, partition) => ({ ...MOVE, partition, to: [id, 2, 3] }))
  const lowering = raising.map((move) => ({ ...move, from: move.to, to: move.from }))
  const rates = (moves: readonly Move[], nodes = [1, 2, 3]): unknown[] =>
    Object.values(throttleChanges(image(), moves, 900, nodes)!.brokers)
  expect(rates(raising)).toEqual(['900', '300'])
  expect(rates(lowering)).toEqual(['300', '900'])
  expect(rates(raising, [1, 2, 3, 1001, 2001, 3001])).toEqual(['900', '900'])
})

test("another verb removes the rate between disks that rebalance has left, but not an operator's", () => {
  const diskRate = 'replica.alter.log.dirs.io.max.bytes.per.second'
  const rates = Object.fromEntries(RATES.map((key) => [key, '5']))
  const removed = (rate: string) => throttleChanges(image({}, { ...rates, [diskRate]: rate }), [], undefined)!
  expect(Object.keys(removed('5').brokers)).toEqual([...RATES, diskRate])
  expect(Object.keys(removed('7').brokers)).toEqual(RATES)
})
