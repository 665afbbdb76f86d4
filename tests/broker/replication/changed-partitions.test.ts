import { EMPTY_IMAGE } from '../../../broker/metadata/image-fold.ts'
import type { ImageDelta, MetadataImage, PartitionImage, TopicImage } from '../../../broker/metadata/image.ts'
import { ChangedPartitions } from '../../../broker/replication/changed-partitions.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const COUNT = 1200

function partition(index: number): PartitionImage {
  const assignment = { replicas: [1], addingReplicas: [], removingReplicas: [] }
  return { index, ...assignment, leader: 1, leaderEpoch: 0, isr: [1], stateRevision: 1, isrRevision: 1 }
}

/** Returns the image with these partitions of the topic. Without partitions, the image lacks the topic. */
function next(before: MetadataImage, partitions: readonly PartitionImage[] | undefined): MetadataImage {
  const topic: TopicImage = {
    name: 't',
    id: 'x',
    partitions: partitions ?? [],
    configs: new Map(),
    revision: 1,
  }
  return { ...before, topics: new Map(partitions && [['t', topic]]) }
}

const DELTA: ImageDelta = {
  topics: new Set(['t']),
  brokers: new Set(),
  controllerChanged: false,
  brokerConfigsChanged: false,
  clientQuotasChanged: false,
}

let image: MetadataImage
let told: number[]
let changed: ChangedPartitions

beforeEach(() => {
  image = EMPTY_IMAGE
  told = []
  changed = new ChangedPartitions({
    image: () => image,
    changed: (_topic, index) => told.push(index),
    clock: new ManualClock(),
  })
})

function show(partitions: readonly PartitionImage[] | undefined): void {
  const before = image
  image = next(before, partitions)
  changed.take(DELTA, before)
}

const indexes = (count: number): number[] => Array.from({ length: count }, (_, index) => index)

async function turns(): Promise<void> {
  for (let turn = 0; turn < 10; turn += 1) await new Promise((resolve) => setImmediate(resolve))
}

test('reports a few changed partitions at once, and no unchanged ones', () => {
  const partitions = indexes(5).map(partition)
  show(partitions)
  show(partitions.with(3, partition(3)))
  show(undefined)
  expect(told).toEqual([0, 1, 2, 3, 4, 3, 0, 1, 2, 3, 4])
})

test('reports many partitions over several turns, then those that changed in the meantime', async () => {
  const partitions = indexes(COUNT).map(partition)
  show(partitions)
  expect(told.length).toBeLessThan(COUNT)
  show(partitions.with(7, partition(7)))
  show(image.topics.get('t')!.partitions.with(COUNT - 1, partition(COUNT - 1)))
  await turns()
  expect(told).toEqual([...indexes(COUNT), 7, COUNT - 1])
})

test('reports nothing after it is closed', async () => {
  show(indexes(COUNT).map(partition))
  const before = told.length
  changed.close()
  await turns()
  expect(told).toHaveLength(before)
})
