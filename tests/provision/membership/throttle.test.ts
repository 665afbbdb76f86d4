import { warnOfOwnRates } from '../../../provision/membership/hold-copying.ts'
import type { MetadataImage } from '../../../broker/metadata/image.ts'
import type { Move } from '../../../common/replica-moves.ts'
import { NOTE } from '../../../common/throttles.ts'
import { throttleChanges, rebalanceThrottle } from '../../../provision/membership/throttle.ts'
import { topicsOf } from '../../support/topics-of.ts'

const RATES = ['leader.replication.throttled.rate', 'follower.replication.throttled.rate']
const DISK_RATE = 'replica.alter.log.dirs.io.max.bytes.per.second'
const FOLLOWERS = 'follower.replication.throttled.replicas'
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
    brokers: { ...Object.fromEntries(RATES.map((key) => [key, '1000'])), [NOTE]: expect.any(String) },
    topics: {
      orders: {
        'leader.replication.throttled.replicas': '1:1,1:2,1:3',
        'follower.replication.throttled.replicas': '1:4',
      },
    },
  })
})

function altered(before: Image, changes: ReturnType<typeof throttleChanges>): Image {
  const merged = (has: ReadonlyMap<string, string>, changed = {}) =>
    Object.fromEntries(
      Object.entries<string>({ ...Object.fromEntries(has), ...changed }).filter(
        ([, value]) => value !== null,
      ),
    )
  return image(
    merged(before.topics.get('orders')!.configs, changes?.topics['orders']),
    merged(before.brokerConfigs.get('')!, changes?.brokers),
  )
}

test.each([
  ['none', image({ 'retention.ms': '1' }, { 'log.retention.ms': '1' }), '1:4'],
  ['a rate for *', image({ [FOLLOWERS]: '*' }, { [RATES[1]!]: '5', [DISK_RATE]: '5' }), '*'],
  ['a rate for one replica', image({ [FOLLOWERS]: '0:2' }, { [RATES[1]!]: '5' }), '0:2,1:4'],
])("the operator's throttle is as before, also after interrupted runs: %s", (_, before, list) => {
  expect(throttleChanges(before, [], undefined)).toBeUndefined()
  let now = altered(
    before,
    rebalanceThrottle(before, [{ ...MOVE, partition: 2 }], { sending: 7, receiving: 7 }),
  )
  now = altered(now, throttleChanges(now, [MOVE], 1000))
  expect([
    now.brokerConfigs.get('')!.get(RATES[1]!),
    now.topics.get('orders')!.configs.get(FOLLOWERS),
  ]).toEqual(['1000', list])
  expect(altered(now, throttleChanges(now, [], undefined))).toEqual(before)
})

test('a rate that the operator sets during a move stays', () => {
  const brokers = { [RATES[0]!]: '5' }
  const now = altered(altered(image(), throttleChanges(image(), [MOVE], 1000)), { brokers, topics: {} })
  expect(altered(now, throttleChanges(now, [], undefined))).toEqual(image({}, brokers))
})

test('a move names the running brokers whose own rate wins over --throttle', () => {
  const brokerConfigs = new Map(['', '2', '3'].map((id) => [id, new Map([[RATES[0]!, '5']])]))
  const lines: string[] = []
  warnOfOwnRates({ brokerConfigs, brokers: new Map([[2, {}]]) } as unknown as MetadataImage, {
    line: (text) => void lines.push(text),
  })
  expect(lines).toEqual([
    expect.stringContaining('no effect'),
    expect.stringContaining(`--entity-name 2 --delete-config ${RATES[0]}`),
  ])
})

test('nothing is altered if no throttle is set', () => {
  expect(throttleChanges(image(), [], undefined)).toBeUndefined()
})

test('the sending brokers of a node share its rate, and so do the receiving brokers', () => {
  const raising = [1001, 2001, 3001].map((id, partition) => ({ ...MOVE, partition, to: [id, 2, 3] }))
  const lowering = raising.map((move) => ({ ...move, from: move.to, to: move.from }))
  const rates = (moves: readonly Move[], nodes = [1, 2, 3]): unknown[] =>
    Object.values(throttleChanges(image(), moves, 900, nodes)!.brokers).slice(0, 2)
  expect(rates(raising)).toEqual(['900', '300'])
  expect(rates(lowering)).toEqual(['300', '900'])
  expect(rates(raising, [1, 2, 3, 1001, 2001, 3001])).toEqual(['900', '900'])
})

test.each([
  ['with its topics', ',"topics":["orders"]'],
  ['without its topics', ''],
])('the note of release 0.6.0 %s is undone', (_, topics) => {
  const note = `{"rates":{"${RATES[0]}":{"value":"1000","before":null},"${RATES[1]}":{"value":"1000","before":"5"}},"lists":{"orders follower":"0:2"}${topics}}`
  const before = image({ [FOLLOWERS]: '0:2' }, { [RATES[1]!]: '5' })
  const now = altered(altered(before, throttleChanges(before, [MOVE], 1000)), {
    brokers: { [NOTE]: note },
    topics: {},
  })
  expect(throttleChanges(now, [MOVE], 1000)?.brokers[NOTE] ?? note).toBe(
    note.replace(/}}$/, '},"topics":["orders"]}'),
  )
  expect(altered(now, throttleChanges(now, [], undefined))).toEqual(before)
})

test('a list that another tool gives to another topic during a move stays', () => {
  const moving = altered(image(), throttleChanges(image(), [{ ...MOVE, topic: 'others' }], 1000))
  const now = altered(moving, { brokers: {}, topics: { orders: { [FOLLOWERS]: '0:2' } } })
  expect(altered(now, throttleChanges(now, [], undefined))).toEqual(image({ [FOLLOWERS]: '0:2' }))
})
