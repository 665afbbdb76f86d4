import { alterGroupOffsets } from '../../../client/admin/groups.ts'
import { createTopics } from '../../../client/admin/topic-changes.ts'
import { Cluster } from '../../../client/cluster.ts'
import { Consumer } from '../../../client/consumer/consumer.ts'
import { allChecked } from '../../../client/errors.ts'
import { Producer } from '../../../client/producer/producer.ts'
import { startSnapshots } from '../../../console/snapshot/start.ts'
import { kafkaTools } from '../../setup/kafka-tools.ts'
import { partContext } from '../../support/console-context.ts'
import { startKafkaServer } from '../../support/kafka-server.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { describeWith } from '../../support/requires.ts'
import { waitUntil } from '../../support/wait-until.ts'

const SETTINGS = { 'offsets.topic.num.partitions': '1', 'group.initial.rebalance.delay.ms': '0' }
const HOUR_MS = 3_600_000

await describeWith(kafkaTools, "on Apache Kafka's server", (tools) => {
  test('the snapshot has all its parts, and says when the server freezes', async () => {
    const server = await startKafkaServer(tools, {
      overrides: SETTINGS,
      jvm: ['-Xmx400m', '-XX:TieredStopAtLevel=1'],
    })
    const kafka = { bootstrap: [server.address] }
    const client = new Cluster(kafka)
    const protocols = ['classic', 'consumer'] as const
    const consumers = protocols.map(
      (groupProtocol) =>
        new Consumer(client, {
          groupId: groupProtocol,
          groupProtocol,
          autoOffsetReset: 'earliest',
          autoCommit: false,
        }),
    )
    const { logger, lines } = recordingLogger()
    let source
    try {
      allChecked(await createTopics(client, [{ name: 'orders', partitions: 1, replicationFactor: 1 }]))
      const producer = new Producer(client)
      await producer.sendAll(
        ['a', 'b', 'c'].map((value) => ({ topic: 'orders', value, timestamp: Date.now() - HOUR_MS })),
      )
      await producer.close()
      allChecked(await alterGroupOffsets(client, 'late', [{ topic: 'orders', partition: 0, offset: 0 }]))
      for (const consumer of consumers) {
        consumer.subscribe(['orders'])
        await waitUntil(async () => (await consumer.poll({ timeoutMs: 200 })).length > 0, 'a record', 60_000)
      }
      const snapshot = (source = startSnapshots(partContext({ kafka, logger })))
      await waitUntil(async () => {
        await snapshot.refresh()
        return (snapshot.current.groups.get('late')?.lagSeconds ?? 0) >= 3600
      }, 'the age of the first record')
      const { topics, groups } = snapshot.current
      expect(snapshot.current).toMatchObject({
        isComplete: true,
        controller: 1,
        quorum: { leader: 1, voters: [{ id: 1, isAway: false }] },
        nodes: [{ id: 1, reserve: null, disks: [{ path: server.logDir, freeBytes: expect.any(Number) }] }],
        limits: [],
      })
      expect(topics.get('orders')).toMatchObject({
        cleanup: 'delete',
        minInsyncReplicas: 1,
        partitions: [{ start: 0, end: 3, bytes: [expect.any(Number)] }],
      })
      expect(groups.get('late')).toMatchObject({ state: 'Empty', lag: 3 })
      for (const protocol of protocols)
        expect(groups.get(protocol)).toMatchObject({
          protocol,
          error: null,
          offsets: [{ topic: 'orders', member: expect.any(String) }],
        })
      server.pause()
      await waitUntil(() => snapshot.current.unreachable !== null, 'no broker answers')
      expect(lines).toEqual([])
    } finally {
      server.resume()
      await source?.stop()
      await Promise.allSettled(consumers.map((consumer) => consumer.close()))
      client.close()
      await server.stop()
    }
  }, 300_000)
})
