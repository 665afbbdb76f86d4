import { encodePartitionState, encodeTopic, partitionStateKey, topicKey } from '../../broker/metadata/keys.ts'
import { Cluster } from './cluster.ts'
import { diskFaults } from './disk-faults.ts'

const LOG = '/data/a/t-0/00000000000000000000.log'

test.each([
  [[1, 2, 3], true],
  [[1, 2], false],
])('a byte is damaged only if a third replica stays intact: in sync are %j', (isr, isDamaged) => {
  const cluster = new Cluster(1)
  const { world, network, quorum, brokers, story, client } = cluster
  const changes = [
    { key: topicKey('t'), value: encodeTopic({ id: 'id', assignment: [isr] }) },
    { key: partitionStateKey('t', 0), value: encodePartitionState({ leader: 1, leaderEpoch: 0, isr }, 1) },
  ]
  quorum.commit({ conditions: [], changes })
  const { disk } = cluster.broker(1)
  const records = Buffer.from('records')
  disk.of(client.process).makeDirectory('/data/a/t-0')
  disk.of(client.process).open(LOG, { create: true }).write([records], 0)
  const ground = {
    world,
    network,
    quorum,
    brokers,
    story,
    holdsAlone: () => false,
    powerWentEverywhere: () => {},
    diskWentBack: () => {},
    isDurable: true,
    progress: () => [],
  }
  const begun = diskFaults(ground)
    .find(({ name }) => name === 'damaged byte')!
    .begin(brokers)
  expect(begun !== undefined).toBe(isDamaged)
  expect(!disk.contentOf(LOG)!.equals(records)).toBe(isDamaged)
})
