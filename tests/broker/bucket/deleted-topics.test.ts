import { encodeDocument } from '../../../broker/bucket/documents.ts'
import { DeletedTopics } from '../../../broker/bucket/deleted-topics.ts'
import { markDeleted, readDeletion } from '../../../broker/bucket/deletions.ts'
import { deletionFolder, manifestKey } from '../../../broker/bucket/layout.ts'
import { BrokerClock } from '../../../common/runtime/broker-clock.ts'
import { systemClock } from '../../../common/runtime/clock.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { MemoryBucket } from '../../support/memory-bucket.ts'
import { useBroker } from '../../support/use-broker.ts'
import { waitUntil } from '../../support/wait-until.ts'

const OLD_MANIFEST = {
  partition: 0,
  clusterId: 'own',
  leaderEpoch: 0,
  sequence: 1,
  updatedMs: 1,
  startOffset: 0,
  endOffset: 0,
  epochs: [],
  segments: [],
  removedUpTo: 0,
  copiedMs: 1,
  maxProducerId: -1,
  setAside: [],
  state: 'final',
}
const broker = useBroker({ withController: true })

test('an old mark purges a deleted topic, but not a topic that exists again or has a longer grace', async () => {
  const { config, metadata } = broker
  const store = new MemoryBucket()
  const ids = {
    back: (await broker.createTopic('back')).id,
    gone: 'Y2x1c3Rlcm9mdGhlc2V0cw',
    kept: 'Z2x1c3Rlcm9mdGhlc2V0cw',
  }
  const keyOf = (topicId: string): string => manifestKey({ topicId, partition: 0 })
  for (const [name, topicId] of Object.entries(ids)) {
    const configs = { 'backup.grace.ms': name === 'kept' ? '9000000000000' : '1' }
    const topic = { name, partitions: 1, replicationFactor: 1, configs, dataKeys: '' }
    await store.put(keyOf(topicId), encodeDocument({ ...OLD_MANIFEST, topicId, topic }))
    await markDeleted(store, 1, { topicId, name, deletedMs: 1, offsets: [] })
  }
  const chore = new DeletedTopics({
    store,
    config,
    metadata,
    clusterId: 'own',
    clock: new BrokerClock(systemClock),
    logger: silentLogger,
    signal: new AbortController().signal,
    mustOwn: async () => {},
  })
  await waitUntil(() => chore.look(), 'the broker is the controller')
  await waitUntil(async () => !(await chore.step()), 'all marks are checked')
  expect(store.keys('').sort()).toEqual(
    [`deleted/${ids.kept}/1.json`, keyOf(ids.back), keyOf(ids.kept)].sort(),
  )
})

test('a mark has the offsets of share groups, also one that release 0.6 has stored', async () => {
  const store = new MemoryBucket()
  const deletion = { topicId: 'Y2x1c3Rlcm9mdGhlc2V0cw', name: 'jobs', deletedMs: 1 }
  const ofQueue = (group: string) =>
    ({ group, partition: 0, offset: 7, metadata: '', isShare: true }) as const
  const stored = encodeDocument({ ...deletion, offsets: [], shareOffsets: [ofQueue('old')] })
  await store.put(`${deletionFolder(deletion.topicId)}1.json`, stored)
  await markDeleted(store, 2, { ...deletion, offsets: [ofQueue('new')] })
  expect((await readDeletion(store, deletion.topicId))!.offsets).toEqual(['old', 'new'].map(ofQueue))
})
