/**
 * A hanging transaction is one that no coordinator knows. The metrics and kafka-transactions find it, and kafka-transactions
 * aborts it.
 */
import { jest } from '@jest/globals'
import { CreateTopics } from '../../common/protocol/apis/create-topics.ts'
import { Fetch } from '../../common/protocol/apis/fetch.ts'
import { Produce } from '../../common/protocol/apis/produce.ts'
import { kafkaTools } from '../setup/kafka-tools.ts'
import { freePorts } from '../support/free-ports.ts'
import { runKafkaTool } from '../support/kafka-tools-runner.ts'
import { parsePrometheusText } from '../support/prometheus-text.ts'
import { describeWith } from '../support/requires.ts'
import { type BrokerProcess, startBroker } from '../support/start-broker.ts'
import { TestClient } from '../support/test-client.ts'
import { producerBatch } from '../support/transactions.ts'
import { waitUntil } from '../support/wait-until.ts'

const TOPIC = 'hung'
const AN_HOUR_MS = 3_600_000

await describeWith(kafkaTools, 'hanging transactions', (tools) => {
  jest.setTimeout(240_000)
  let broker: BrokerProcess
  let client: TestClient
  let metrics: string

  beforeAll(async () => {
    metrics = `http://127.0.0.1:${await freePorts(1)}`
    broker = await startBroker({
      overrides: {
        'transaction.partition.verification.enable': 'false',
        'transaction.max.timeout.ms': '900000',
        'metrics.listener': metrics,
      },
    })
    client = await TestClient.connect(broker.address)
    await client.request(CreateTopics, 5, {
      topics: [{ name: TOPIC, numPartitions: 2, replicationFactor: 1, assignments: [], configs: [] }],
    })
  })

  afterAll(async () => {
    client.close()
    await broker.stop()
  })

  const run = (...args: string[]): Promise<string> =>
    runKafkaTool(tools, 'kafka-transactions', ['--bootstrap-server', broker.address, ...args])

  /** The rows of a table without its header, with one space between columns. */
  const rowsOf = (table: string): string[] =>
    table
      .trim()
      .split('\n')
      .slice(1)
      .map((row) => row.trim().replaceAll(/\s+/g, ' '))

  async function begin(timestamp: number): Promise<number> {
    const records = producerBatch(['a'], {
      producerId: 4242,
      epoch: 3,
      sequence: 0,
      isTransactional: true,
      timestamp,
    })
    const { responses } = await client.request(Produce, 11, {
      transactionalId: 'lost',
      acks: -1,
      timeoutMs: 5000,
      topicData: [{ name: TOPIC, partitionData: [{ index: 1, records }] }],
    })
    return responses[0]!.partitionResponses[0]!.errorCode
  }

  async function lastStableOffset(): Promise<number> {
    const partitions = [{ partition: 1, fetchOffset: 0, partitionMaxBytes: 1000 }]
    const { responses } = await client.request(Fetch, 12, {
      maxWaitMs: 0,
      minBytes: 0,
      topics: [{ topic: TOPIC, partitions }],
    })
    return responses[0]!.partitions[0]!.lastStableOffset
  }

  async function latePartitions(): Promise<number> {
    const text = await (await fetch(metrics + '/metrics')).text()
    const samples = parsePrometheusText(text).get('kafka_replication_late_transaction_partitions')!.samples
    return [...samples.values()][0]!
  }

  test('show in the metrics, and kafka-transactions finds, describes and aborts them', async () => {
    const timestamp = Date.now() - AN_HOUR_MS
    await waitUntil(async () => (await begin(timestamp)) === 0, 'the partition is led')
    expect([await lastStableOffset(), await latePartitions()]).toEqual([0, 1])

    const [row] = rowsOf(await run('find-hanging', '--broker-id', '1'))
    expect(row).toMatch(new RegExp(`^${TOPIC} 1 4242 3 -1 0 ${timestamp} 6\\d$`))
    const where = ['--topic', TOPIC, '--partition', '1']
    expect(rowsOf(await run('describe-producers', ...where))).toEqual([`4242 3 -1 0 ${timestamp} 0`])

    await run('abort', ...where, '--start-offset', '0')
    expect([await lastStableOffset(), await latePartitions()]).toEqual([2, 0])
    expect(rowsOf(await run('find-hanging', '--topic', TOPIC))).toEqual([])
  })
})
