import { place } from '../../../../cli/kafka/kafka-reassign-partitions/placement.ts'

/** Places topics of one partition each. `racks` has a letter for each broker. */
function placed(count: number, factor: number, racks: readonly (string | null)[]): (readonly number[])[] {
  const replicas = Array.from({ length: factor }, () => 0)
  const partitions = Array.from({ length: count }, (_, index) => ({
    topic: `t${index}`,
    partition: 0,
    replicas,
  }))
  return place(
    partitions,
    racks.map((rack, nodeId) => ({ nodeId, rack, host: 'localhost', port: 9092 + nodeId })),
  ).map((one) => one.replicas)
}

function counts(ids: readonly number[]): number[] {
  return [...Map.groupBy(ids, (id) => id).values()].map((all) => all.length)
}

test.each([[[null, null, null, null, null, null]], [['a', 'a', 'b', 'b', 'c', 'c']]])(
  'each broker gets as many leaders and replicas as the others, with the racks %j',
  (racks) => {
    const all = placed(60, 3, racks)
    expect(counts(all.map(([leader]) => leader!))).toEqual([10, 10, 10, 10, 10, 10])
    expect(counts(all.flat())).toEqual([30, 30, 30, 30, 30, 30])
    expect(all.filter((replicas) => new Set(replicas).size < 3)).toEqual([])
  },
)

test('a partition uses all racks before it uses one twice, also if the racks differ in size', () => {
  const racks = ['a', 'a', 'a', 'a', 'b', 'c']
  for (const replicas of placed(30, 4, racks))
    expect(
      replicas
        .slice(0, 3)
        .map((id) => racks[id]!)
        .sort(),
    ).toEqual(['a', 'b', 'c'])
})

test('the partitions that one broker leads have their followers on all the others', () => {
  const led = placed(12, 2, [null, null, null, null]).filter(([leader]) => leader === 0)
  expect(led.map(([, follower]) => follower)).toEqual([1, 2, 3])
})

test('too few brokers are refused', () => {
  expect(() => placed(1, 3, [null, null])).toThrow('replication factor of 3 cannot be reached')
})

test('no two replicas are on one node, also if the nodes share a rack', () => {
  const brokers = [1, 2, 3, 1001, 1002, 1003].map((nodeId) => {
    return { nodeId, rack: 'a', host: `host${nodeId % 1000}`, port: nodeId < 1000 ? 9092 : 10_092 }
  })
  const partitions = (replicas: number[]) =>
    Array.from({ length: 24 }, (_, partition) => ({ topic: 't', partition, replicas }))
  for (const { replicas } of place(partitions([0, 0, 0]), brokers))
    expect(new Set(replicas.map((id) => id % 1000)).size).toBe(3)
  expect(() => place(partitions([0, 0, 0, 0]), brokers)).toThrow('the brokers run on only 3 node(s)')
})
