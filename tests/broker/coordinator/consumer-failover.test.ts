/** A group of the new consumer protocol on three brokers. Its coordinator dies, and another broker takes over. */
import { ConsumerGroupDescribe } from '../../../common/protocol/apis/consumer-group-describe.ts'
import { ConsumerGroupHeartbeat } from '../../../common/protocol/apis/consumer-group-heartbeat.ts'
import { FindCoordinator } from '../../../common/protocol/apis/find-coordinator.ts'
import { errorName } from '../../../common/protocol/errors.ts'
import type { RequestToSend } from '../../../common/protocol/schema.ts'
import { startCluster, type TestCluster } from '../../support/start-cluster.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WireClient } from '../../support/wire-client.ts'

const GROUP = 'readers'

let cluster: TestCluster
let wire: WireClient

beforeAll(async () => {
  cluster = await startCluster({
    overrides: { 'min.insync.replicas': '2', 'group.consumer.assignment.interval.ms': '0' },
  })
  wire = new WireClient(cluster.bootstrap)
}, 120_000)

afterAll(async () => {
  await wire.close()
  await cluster.stop()
})

/** Id of the broker that coordinates the group; -1 while there is none. */
async function coordinator(): Promise<number> {
  const { errorCode, nodeId } = await wire.sendToAny(FindCoordinator, 3, { key: GROUP, keyType: 0 })
  return errorCode === 0 ? nodeId : -1
}

async function beat(memberId: string, request: Partial<RequestToSend<typeof ConsumerGroupHeartbeat>>) {
  const address = cluster.address(await coordinator())
  const answer = await wire.send(address, ConsumerGroupHeartbeat, 1, {
    groupId: GROUP,
    memberId,
    memberEpoch: 0,
    ...request,
  })
  const assigned = answer.assignment?.topicPartitions.map(({ partitions }) => partitions) ?? null
  return { error: errorName(answer.errorCode), epoch: answer.memberEpoch, assigned }
}

/** Whether the heartbeat succeeds. It fails while the group has no coordinator, or the coordinator does not answer. */
const isServed = (...heartbeat: Parameters<typeof beat>): Promise<boolean> =>
  beat(...heartbeat).then(
    ({ error }) => error === 'NONE',
    () => false,
  )

async function describeGroup() {
  const address = cluster.address(await coordinator())
  const { groups } = await wire.send(address, ConsumerGroupDescribe, 1, {
    groupIds: [GROUP],
    includeAuthorizedOperations: false,
  })
  return groups[0]!
}

test('a new coordinator finishes the rebalance with the same members and epochs', async () => {
  await wire.createTopic('orders', { partitions: 2, replicationFactor: 3 })
  const joining = {
    rebalanceTimeoutMs: 60_000,
    subscribedTopicNames: ['orders'],
    topicPartitions: [],
  }
  await waitUntil(() => isServed('m1', joining), 'the first member is in')
  expect(await beat('m2', joining)).toEqual({ error: 'NONE', epoch: 3, assigned: [] })
  expect(await beat('m1', { memberEpoch: 2 })).toEqual({ error: 'NONE', epoch: 2, assigned: [[0]] })
  await wire.waitForIsr('__consumer_offsets', 3)
  const before = await describeGroup()
  expect(before.groupState).toBe('Reconciling')

  // At this point, m1 has not confirmed yet that it gave up a partition.
  const gone = await coordinator()
  await cluster.kill(gone)
  await waitUntil(async () => ![-1, gone].includes(await coordinator()), 'another broker coordinates')
  await waitUntil(() => isServed('m2', { memberEpoch: 3 }), 'it knows the members')
  expect(await describeGroup()).toEqual(before)
  const { topicId } = before.members[0]!.targetAssignment.topicPartitions[0]!
  const owned = [{ topicId, partitions: [0] }]
  expect(await beat('m1', { memberEpoch: 2, topicPartitions: owned })).toEqual({
    error: 'NONE',
    epoch: 3,
    assigned: null,
  })
  expect(await beat('m2', { memberEpoch: 3 })).toEqual({ error: 'NONE', epoch: 3, assigned: [[1]] })
  expect((await describeGroup()).groupState).toBe('Stable')
}, 120_000)
