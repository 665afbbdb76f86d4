/** A quorum is restored from a backup while brokers run. They write back later partition states and accept the rest. */
import { setImmediate } from 'node:timers/promises'

import { ClusterMetadata } from '../../../broker/metadata/cluster-metadata.ts'
import { Controller } from '../../../broker/metadata/controller.ts'
import { EMPTY_IMAGE } from '../../../broker/metadata/image-fold.ts'
import type { ImageDelta, MetadataImage, PartitionImage } from '../../../broker/metadata/image.ts'
import {
  encodePartitionState,
  encodeTopic,
  partitionStateKey,
  topicKey,
} from '../../../broker/metadata/keys.ts'
import { forgottenStates } from '../../../broker/metadata/rewound.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { topicImage } from '../../support/image-source.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { MemoryQuorum } from '../../support/memory-quorum.ts'
import { waitUntil } from '../../support/wait-until.ts'

const endpoint = { listener: 'PLAINTEXT', securityProtocol: 'PLAINTEXT', host: '127.0.0.1', port: 9092 }
const configs = new Map<string, string>()

/** "leader@epoch [isr] at revision". */
function imageOf(state: string): MetadataImage {
  const [, leader, leaderEpoch, isr, revision] = /^(-?\d)@(\d+) \[(.*)\] at (\d+)$/.exec(state)!
  const partition: PartitionImage = {
    ...topicImage('t', 'id', 1).partitions[0]!,
    replicas: [1, 2, 3],
    leader: Number(leader),
    leaderEpoch: Number(leaderEpoch),
    isr: isr!.split(' ').map(Number),
    stateRevision: Number(revision),
    isrRevision: Number(revision),
  }
  const topic = { ...topicImage('t', 'id', 1), partitions: [partition] }
  return { ...EMPTY_IMAGE, topics: new Map([['t', topic]]) }
}

test.each([
  // what happened since the backup      known                  found                   put back
  ['nothing', '1@5 [1 2] at 50', '1@5 [1 2] at 50', 'nothing'],
  ['another leader', '2@6 [2 3] at 90', '1@5 [1 2] at 50', '-1@6 [2 3] since 50'],
  ['others in sync', '1@5 [1] at 90', '1@5 [1 2 3] at 50', '-1@5 [1] since 50'],
  ['put back and elected by others', '2@6 [2 3] at 90', '2@7 [2 3] at 61', 'nothing'],
  ['a change of the restored quorum', '1@5 [1 2 3] at 50', '1@5 [1 2] at 61', 'nothing'],
])('%s since the backup: known %s, found %s, written back %s', (_what, known, found, expected) => {
  const forgotten = forgottenStates(imageOf(known), imageOf(found))
  const [state] = forgotten.values()
  expect(
    state === undefined
      ? 'nothing'
      : `${state.leader}@${state.leaderEpoch} [${state.isr.join(' ')}] since ${state.isrRevision}`,
  ).toBe(expected)
})

async function startBroker(quorum: MemoryQuorum, id: number) {
  const store = quorum.store()
  const clock = new ManualClock()
  const metadata = new ClusterMetadata({ store, clock, logger: silentLogger })
  await metadata.open(1_000)
  await metadata.register({ id, endpoints: [endpoint], rack: null }, 6_000)
  const deltas: ImageDelta[] = []
  metadata.subscribe((_image, delta) => deltas.push(delta))
  return { id, metadata, store, clock, deltas }
}

test('brokers write back states that are later than the backup, and the controller elects from them', async () => {
  const quorum = new MemoryQuorum()
  const [a, b] = [await startBroker(quorum, 1), await startBroker(quorum, 2)]
  const created = await a.metadata.createTopic({
    name: 't',
    assignment: [
      [1, 2],
      [2, 1],
    ],
    configs,
  })
  await a.metadata.producerIdBlock()
  const backup = quorum.backup()
  expect(
    await a.metadata.changePartition('t', created.partitions[0]!, { leader: 2, leaderEpoch: 4, isr: [2] }),
  ).toBe(true)
  await a.metadata.createTopic({ name: 'later', assignment: [[1]], configs })
  const lastBlock = await b.metadata.producerIdBlock()

  quorum.restore(backup)
  expect(a.deltas.at(-1)).toMatchObject({ rewound: true })
  for (const { metadata } of [a, b]) {
    const [first, second] = metadata.image.topics.get('t')!.partitions
    expect(first).toMatchObject({ leader: -1, leaderEpoch: 4, isr: [2] })
    expect(second).toMatchObject({ leader: 2, leaderEpoch: 0, isr: [2, 1] })
    expect(metadata.image.topics.has('later')).toBe(false)
  }
  const inTree = (): unknown => JSON.parse(quorum.value('/brokers/topics/t/partitions/0/state')!)
  await waitUntil(
    () => (inTree() as { leader_epoch: number }).leader_epoch === 4,
    'the state is in the quorum again',
  )
  expect(inTree()).toMatchObject({ leader: -1, leader_epoch: 4, isr: [2] })
  expect((await a.metadata.producerIdBlock()).first).toBeGreaterThanOrEqual(lastBlock.first + lastBlock.size)

  const config = { get: () => false as never }
  const controller = new Controller({ brokerId: 1, ...a, logger: silentLogger, config })
  controller.start()
  await waitUntil(
    () => b.metadata.image.topics.get('t')?.partitions[0]?.leader === 2,
    'the controller has elected',
  )
  expect(b.metadata.image.topics.get('t')?.partitions[0]).toMatchObject({ leaderEpoch: 5, isr: [2] })
  await controller.close()
})

test('a partition that was moved since the backup stays available, and moves back', async () => {
  const quorum = new MemoryQuorum()
  const [a] = [await startBroker(quorum, 1), await startBroker(quorum, 2)]
  const { id } = await a.metadata.createTopic({ name: 't', assignment: [[1]], configs })
  const backup = quorum.backup()
  await a.metadata.commit(
    [],
    [
      { key: topicKey('t'), value: encodeTopic({ id, assignment: [[2]] }) },
      {
        key: partitionStateKey('t', 0),
        value: encodePartitionState({ leader: 2, leaderEpoch: 1, isr: [2] }, 1),
      },
    ],
  )
  quorum.restore(backup)
  const partition = (): PartitionImage => a.metadata.image.topics.get('t')!.partitions[0]!
  expect(partition()).toMatchObject({ replicas: [1, 2], removingReplicas: [2], isr: [2] })

  const config = { get: () => false as never }
  const controller = new Controller({ brokerId: 1, ...a, logger: silentLogger, config })
  controller.start()
  await waitUntil(() => partition().leader === 2, 'the broker with the records leads')
  const { leaderEpoch } = partition()
  await a.metadata.changePartition('t', partition(), { leader: 2, leaderEpoch, isr: [1, 2] })
  await waitUntil(() => partition().leader === 1, 'the replica of the backup leads')
  expect(partition()).toMatchObject({ replicas: [1], removingReplicas: [], isr: [1] })
  await controller.close()
})

test.each([true, false])(
  'a broker corrects a restored registration: short of space is %s',
  async (isShort) => {
    const quorum = new MemoryQuorum()
    const { metadata } = await startBroker(quorum, 1)
    await metadata.registration!.setShortOfSpace(!isShort)
    const backup = quorum.backup()
    await metadata.registration!.setShortOfSpace(isShort)
    quorum.restore(backup)
    await waitUntil(() => metadata.image.revision > backup.revision, 'the registration is written again')
    expect(metadata.image.brokers.get(1)!.shortOfSpace === true).toBe(isShort)
  },
)

test('a broker that was restarted since the backup replaces its former registration at once', async () => {
  const quorum = new MemoryQuorum()
  const config = { get: () => false as never }
  const former = await startBroker(quorum, 1)
  const controller = new Controller({ brokerId: 1, ...former, logger: silentLogger, config })
  controller.start()
  await waitUntil(() => controller.isActive, 'the broker is the controller')
  const backup = quorum.backup()
  await controller.close()
  await former.metadata.registration!.close()
  await former.metadata.close()
  const { metadata } = await startBroker(quorum, 1)

  // No lease expires here, and the broker's clock stands still.
  quorum.restore(backup)
  await waitUntil(
    () => metadata.image.brokers.get(1)?.epoch === metadata.registration!.epoch,
    'the broker is registered again',
  )
  expect(metadata.image.controller).toBeUndefined()
})

test('a broker does not replace the registration of another process with its id', async () => {
  const quorum = new MemoryQuorum()
  const frozen = await startBroker(quorum, 1)
  quorum.restore(quorum.backup())
  frozen.store.hold()
  await frozen.metadata.registration!.lease!.revoke()
  const { metadata } = await startBroker(quorum, 1)
  const { epoch } = metadata.registration!
  const commits = quorum.transactions.length

  frozen.store.resume()
  await waitUntil(() => quorum.transactions.length > commits, 'the first process tries to register again')
  await setImmediate()
  expect(metadata.image.brokers.get(1)?.epoch).toBe(epoch)
})

test('a broker that registers in a restored quorum before it has read the tree again registers once', async () => {
  const quorum = new MemoryQuorum()
  const backup = quorum.backup()
  for (const key of ['/a', '/b']) quorum.commit({ conditions: [], changes: [{ key, value: '' }] })
  const { metadata, store } = await startBroker(quorum, 1)
  store.hold()
  quorum.restore(backup)
  const commits = quorum.transactions.length

  quorum.lose(metadata.registration!.lease!)
  await waitUntil(() => quorum.value('/brokers/ids/1') !== undefined, 'the broker is registered again')
  await setImmediate()
  expect(quorum.transactions).toHaveLength(commits + 1)
})

test('a broker that starts later finds the states that the others have written back', async () => {
  const quorum = new MemoryQuorum()
  const a = await startBroker(quorum, 1)
  const { partitions } = await a.metadata.createTopic({ name: 't', assignment: [[1]], configs })
  const backup = quorum.backup()
  await a.metadata.changePartition('t', partitions[0]!, { leader: 1, leaderEpoch: 7, isr: [1] })
  quorum.restore(backup)
  await waitUntil(
    () => a.metadata.image.topics.get('t')!.partitions[0]!.stateRevision > backup.revision,
    'written',
  )
  const b = await startBroker(quorum, 2)
  expect(b.metadata.image.topics.get('t')!.partitions[0]).toMatchObject({
    leader: -1,
    leaderEpoch: 7,
    isr: [1],
  })
})
