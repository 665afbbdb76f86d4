/** The producer while the leaders of its partitions die. */
import { createTopics } from '../../../client/admin/topic-changes.ts'
import { Cluster } from '../../../client/cluster.ts'
import { Producer } from '../../../client/producer/producer.ts'
import { useCluster } from '../../support/use-cluster.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { readBack } from './read-back.ts'

const used = useCluster({ 'min.insync.replicas': '2', 'transaction.state.log.num.partitions': '3' })
const PARTITIONS = 3

test('records with and without transactions arrive once and in order, although brokers are killed and stopped', async () => {
  const cluster = new Cluster({ bootstrap: used.cluster.bootstrap })
  const topics = ['plain', 'transactional']
  await createTopics(
    cluster,
    topics.map((name) => ({ name, partitions: PARTITIONS })),
  )
  const plain = new Producer(cluster, { batchBytes: 100 })
  const transactional = new Producer(cluster, { batchBytes: 100, transactionalId: 'failover' })
  const counts = new Map(topics.map((topic) => [topic, 0]))
  let isOver = false
  const writeSome = async (producer: Producer, topic: string): Promise<void> => {
    const from = counts.get(topic)!
    for (let number = from; number < from + 20; number++)
      for (let partition = 0; partition < PARTITIONS; partition++)
        producer.write({ topic, partition, value: String(number) })
    await producer.flush()
    counts.set(topic, from + 20)
  }
  const repeat = async (step: () => Promise<void>): Promise<void> => {
    for (;;) {
      await step()
      if (isOver) return
    }
  }
  const writing = Promise.all([
    repeat(() => writeSome(plain, 'plain')),
    repeat(() => transactional.transaction(() => writeSome(transactional, 'transactional'))),
  ])
  const progress = async (): Promise<void> => {
    const before = new Map(counts)
    const hasMoved = (): boolean => topics.every((topic) => counts.get(topic)! > before.get(topic)! + 20)
    await Promise.race([writing, waitUntil(hasMoved, 'both producers go on', 60_000)])
  }

  try {
    await progress()
    await used.cluster.kill(1)
    await progress()
    await used.cluster.start(1)
    for (const topic of [...topics, '__transaction_state']) await used.client.waitForIsr(topic, 3)
    await used.cluster.shutdown(2)
    await progress()
    isOver = true
    await writing
    for (const [topic, count] of counts) {
      await waitUntil(
        async () => (await readBack(cluster, topic)).length >= PARTITIONS * count,
        'the last commit shows',
      )
      const values = (await readBack(cluster, topic)).map(({ value }) => Number(String(value)))
      expect(values).toEqual(Array.from({ length: PARTITIONS * count }, (_, index) => index % count))
    }
    expect(plain.metrics.retriedRecords + transactional.metrics.retriedRecords).toBeGreaterThan(0)
  } finally {
    await Promise.allSettled([plain, transactional].map((producer) => producer.close({ timeoutMs: 0 })))
    cluster.close()
  }
}, 240_000)
