import { InternalTopic, type InternalTopicSpec } from '../../../broker/coordinator/internal-topic.ts'
import { StoreUnavailableError } from '../../../broker/metadata/store.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { ImageSource, topicImage } from '../../support/image-source.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const NAME = '__consumer_offsets'

function scene(options: { isSet?: boolean; create?: (spec: InternalTopicSpec) => Promise<unknown> } = {}) {
  const metadata = new ImageSource()
  const clock = new ManualClock()
  const created: number[] = []
  const topic = new InternalTopic({
    spec: { name: NAME, partitions: 2, replicationFactor: 3, configs: new Map() },
    replicationFactorKey: 'offsets.topic.replication.factor',
    replicationFactorIsSet: options.isSet ?? false,
    metadata,
    clock,
    logger: silentLogger,
    createTopic: async (spec) => {
      await options.create?.(spec)
      created.push(spec.replicationFactor)
      metadata.setTopics(topicImage(NAME, 'offsets-topic-id-1234A', spec.partitions))
    },
  })
  topic.start()
  return { metadata, clock, created, topic }
}

test('waits for enough brokers if the replication factor is configured', async () => {
  const { metadata, clock, created, topic } = scene({ isSet: true })
  metadata.setBrokers(1, 2)
  clock.advance(3_600_000)
  await expect(topic.ensure()).rejects.toThrow(
    'COORDINATOR_NOT_AVAILABLE: __consumer_offsets needs 3 live brokers (offsets.topic.replication.factor=3) and there are 2',
  )
  metadata.setBrokers(1, 2, 3)
  await topic.ensure()
  expect(created).toEqual([3])
})

test('creates fewer replicas than the default if the cluster stays small for 3 seconds', async () => {
  const { metadata, clock, created, topic } = scene()
  metadata.setBrokers(1)
  clock.advance(2999)
  await expect(topic.ensure()).rejects.toThrow('have not changed for 3000 ms')
  clock.advance(1)
  await topic.ensure()
  expect(created).toEqual([1])
})

test('counts brokers that are down and have replicas, and waits until min.insync.replicas are alive', async () => {
  const { metadata, clock, created, topic } = scene()
  const orders = topicImage('orders', 'orders-topic-id-12345A', 1)
  metadata.setTopics({ ...orders, partitions: [{ ...orders.partitions[0]!, replicas: [1, 2, 3] }] })
  metadata.setBrokers(1)
  clock.advance(3_600_000)
  await expect(topic.ensure()).rejects.toThrow('start the others, or lower offsets.topic.replication.factor')
  metadata.setBrokers(1, 2)
  await topic.ensure()
  expect(created).toEqual([3])
})

test('waits while more brokers are starting, and then creates all replicas', async () => {
  const { metadata, clock, created, topic } = scene()
  metadata.setBrokers(1)
  clock.advance(2500)
  metadata.setBrokers(1, 2)
  clock.advance(2500)
  await expect(topic.ensure()).rejects.toThrow('COORDINATOR_NOT_AVAILABLE')
  metadata.setBrokers(1, 2, 3)
  await topic.ensure()
  expect(created).toEqual([3])
})

test('creates the topic once for several requests at the same time', async () => {
  const { metadata, created, topic } = scene({ isSet: true })
  metadata.setBrokers(1, 2, 3)
  await Promise.all([topic.ensure(), topic.ensure(), topic.ensure()])
  expect(created).toEqual([3])
})

test('uses the topic if another broker created it first', async () => {
  const { metadata, topic } = scene({
    create: () => {
      metadata.setTopics(topicImage(NAME, 'offsets-topic-id-1234A', 2))
      return Promise.reject(new KafkaError('TOPIC_ALREADY_EXISTS'))
    },
  })
  metadata.setBrokers(1, 2, 3)
  expect((await topic.ensure()).name).toBe(NAME)
})

test('answers COORDINATOR_NOT_AVAILABLE while the quorum is down', async () => {
  const { metadata, topic } = scene({
    create: () => Promise.reject(new StoreUnavailableError('no quorum')),
  })
  metadata.setBrokers(1, 2, 3)
  await expect(topic.ensure()).rejects.toThrow(
    'COORDINATOR_NOT_AVAILABLE: __consumer_offsets could not be created: no quorum',
  )
})
