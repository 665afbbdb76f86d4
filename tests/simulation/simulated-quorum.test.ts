import { encodePartitionState, encodeTopic, partitionStateKey, topicKey } from '../../broker/metadata/keys.ts'
import { SimulatedNetwork } from './simulated-network.ts'
import { SimulatedQuorum } from './simulated-quorum.ts'
import { World } from './world.ts'

test('damage to a state does not make its in-sync replicas look newer, to the checks or in a backup', () => {
  const world = new World(1)
  const quorum = new SimulatedQuorum(world, new SimulatedNetwork(world))
  const key = partitionStateKey('t', 0)
  const changes = [
    { key: topicKey('t'), value: encodeTopic({ id: 'id', assignment: [[1]] }) },
    { key, value: encodePartitionState({ leader: 1, leaderEpoch: 0, isr: [1] }, 1) },
  ]
  quorum.commit({ conditions: [], changes })
  const { revision } = quorum
  const isrRevision = (): number | undefined => quorum.image.topics.get('t')?.partitions[0]?.isrRevision
  quorum.damage(key, '{')
  expect(isrRevision()).toBe(revision)
  const restore = quorum.backUp()
  restore()
  expect(isrRevision()).toBe(revision)
})
