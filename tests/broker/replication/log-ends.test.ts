import { EMPTY_IMAGE } from '../../../broker/metadata/image-fold.ts'
import type { MetadataImage, PartitionImage } from '../../../broker/metadata/image.ts'
import { logEnds } from '../../../broker/replication/log-ends.ts'
import { topicImage } from '../../support/image-source.ts'
import { batchOf, openScene, TOPIC_ID } from '../../support/replication-scene.ts'

const scene = await openScene()
await scene.decide()
await scene.partition.append(batchOf(7), { acks: 1, timeoutMs: 1000 })
afterAll(() => scene.close())

/** The three replicas were last in sync at revision 100. */
function imageWith(state: Partial<PartitionImage>): MetadataImage {
  const partitions = [{ ...scene.partition.state!, isrRevision: 100, ...state }]
  const topic = { ...topicImage('events', TOPIC_ID, 1), partitions }
  return { ...EMPTY_IMAGE, topics: new Map([['events', topic]]) }
}

function registered(image: MetadataImage, completeSince: number | undefined): unknown {
  const logs = { logs: () => [scene.partition.log], completeSince: () => completeSince }
  return logEnds(image, 1, logs)?.get(TOPIC_ID)?.get(0)
}

test.each([
  ['after a power cut', imageWith({}), undefined],
  ['when it restarts again before the election', imageWith({}), 101],
  ['when the state cannot be read', imageWith({ isr: [], unreadableAt: 102 }), undefined],
  ['when the topic cannot be read', { ...EMPTY_IMAGE, unreadableTopics: new Set(['events']) }, undefined],
])('a broker registers the end of its log %s', (_when, image, completeSince) => {
  expect(registered(image, completeSince)).toEqual({ epoch: 5, offset: 7 })
})

test.each([
  ['it has lost nothing', imageWith({}), 100],
  ['it was not in sync', imageWith({ isr: [2, 3] }), undefined],
  ['it alone was in sync', imageWith({ isr: [1] }), undefined],
  ['the topic is gone', EMPTY_IMAGE, undefined],
])('a broker registers no log end if %s', (_why, image, completeSince) => {
  expect(registered(image, completeSince)).toBeUndefined()
})
