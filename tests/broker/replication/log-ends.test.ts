import { EMPTY_IMAGE } from '../../../broker/metadata/image-fold.ts'
import type { LogEnds, MetadataImage, PartitionImage } from '../../../broker/metadata/image.ts'
import { NO_REPLICAS } from '../../../broker/metadata/unavailable-replicas.ts'
import {
  type LogEndsOptions,
  LogEndsReport,
  type ReportedEnds,
} from '../../../broker/replication/log-ends.ts'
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

const replicas = { partition: () => undefined }

function registered(image: MetadataImage, completeSince: number | undefined): unknown {
  const logs = { logs: () => [scene.partition.log], completeSince: () => completeSince }
  const report = new LogEndsReport({
    brokerId: 1,
    metadata: { image, registration: undefined },
    logs,
    replicas,
  })
  return report.first(NO_REPLICAS).logEnds.get(TOPIC_ID)?.get(0)
}

test.each([
  ['after a power cut', imageWith({}), undefined],
  ['when it restarts again before the election', imageWith({}), 101],
  ['when the state cannot be read', imageWith({ isr: [], unreadableAt: 102 }), undefined],
  ['when the topic cannot be read', { ...EMPTY_IMAGE, unreadableTopics: new Set(['events']) }, undefined],
])('a broker registers the end of its log %s', (_when, image, completeSince) => {
  expect(registered(image, completeSince)).toMatchObject({ epoch: 5, offset: 7 })
})

test.each([
  ['it has lost nothing', imageWith({}), 100],
  ['it was not in sync', imageWith({ isr: [2, 3] }), undefined],
  ['it alone was in sync', imageWith({ isr: [1] }), undefined],
  ['the topic is gone', EMPTY_IMAGE, undefined],
])('a broker registers no log end if %s', (_why, image, completeSince) => {
  expect(registered(image, completeSince)).toBeUndefined()
})

test('ends beyond the limit follow when the first partitions have leaders', () => {
  const indexes = [2, 0, 1]
  const all = indexes.map((partition) => ({
    topic: 'events',
    topicId: TOPIC_ID,
    partition,
    latestEpoch: 5,
    logEndOffset: 7,
    topicConfig: scene.partition.topicConfig,
  }))
  const stateOf = (index: number, led: number): PartitionImage => ({
    ...scene.partition.state!,
    ...(index < led ? { leader: 1, isrRevision: 200 } : { leader: -1, isrRevision: 100 }),
    index,
  })
  const imageOf = (led: number): MetadataImage => {
    const partitions = indexes.toSorted((a, b) => a - b).map((index) => stateOf(index, led))
    return {
      ...EMPTY_IMAGE,
      topics: new Map([['events', { ...topicImage('events', TOPIC_ID, 3), partitions }]]),
    }
  }
  const registration = {
    logEnds: new Map() as LogEnds,
    hasMoreLogEnds: false,
    setLogEnds: (ends: ReportedEnds) => void Object.assign(registration, ends),
  }
  const metadata = { image: imageOf(0), registration }
  const report = new LogEndsReport({
    brokerId: 1,
    metadata,
    logs: { logs: () => all, completeSince: () => 150 },
    replicas: {
      partition: (topic: string, index: number) => ({
        state: metadata.image.topics.get(topic)!.partitions[index],
      }),
    },
    limit: 2,
  } as unknown as LogEndsOptions)
  const shown = (): unknown => [
    [...(registration.logEnds.get(TOPIC_ID)?.keys() ?? [])],
    registration.hasMoreLogEnds,
  ]
  registration.setLogEnds(report.first(NO_REPLICAS))
  expect(shown()).toEqual([[0, 1], true])
  metadata.image = imageOf(2)
  report.review(NO_REPLICAS)
  expect(shown()).toEqual([[2], false])
  metadata.image = imageOf(3)
  report.review(NO_REPLICAS)
  report.review(NO_REPLICAS)
  expect(shown()).toEqual([[], false])
})
