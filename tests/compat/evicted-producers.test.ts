/** Real producers go on writing after the broker has evicted them, with and without transactions. */
import { readFileSync } from 'node:fs'

import { execa } from 'execa'
import kafkajs from 'kafkajs'

import { Cluster, createTopics, Producer } from '../../client/api.ts'
import { DescribeProducers } from '../../common/protocol/apis/describe-producers.ts'
import { Produce } from '../../common/protocol/apis/produce.ts'
import { confluentKafka } from '../setup/confluent-kafka.ts'
import { kafkaTools } from '../setup/kafka-tools.ts'
import { InProcessCluster } from '../support/in-process-cluster.ts'
import { describeWith } from '../support/requires.ts'
import { slowTest } from '../support/slow-test.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { producerBatch } from '../support/transactions.ts'
import { waitUntil } from '../support/wait-until.ts'

interface Client {
  send(value: string): unknown
  close(): Promise<unknown>
}
type Open = (topic: string, transactionalId?: string) => Client | Promise<Client>

const VALUES = ['value-1', 'value-2', 'value-3']
const FIRST_FLOOD_ID = 1e9
const TIMEOUT_MS = 240_000
const brokers = new InProcessCluster(tempFolder()('brokers'), {
  'state.limits.heap.bytes': '40000',
  'transaction.state.log.num.partitions': '1',
  'transaction.state.log.replication.factor': '1',
})
let cluster: Cluster
let next = FIRST_FLOOD_ID

beforeAll(async () => {
  await brokers.start(1)
  cluster = new Cluster({ bootstrap: brokers.address(1) })
})
afterAll(() => {
  cluster.close()
  return brokers.stop()
})

/** Resolves to whether the partition has forgotten the real client. */
async function flood(name: string): Promise<boolean> {
  for (let left = 20; left > 0; left -= 1) {
    const records = producerBatch(['-'], { producerId: next++, sequence: 0, timestamp: Date.now() })
    await cluster.requestAny(
      Produce,
      { acks: 1, timeoutMs: 30_000, topicData: [{ name, partitionData: [{ index: 0, records }] }] },
      { maxVersion: 12 },
    )
  }
  const { topics } = await cluster.requestAny(DescribeProducers, {
    topics: [{ name, partitionIndexes: [0] }],
  })
  const { activeProducers } = topics[0]!.partitions[0]!
  return activeProducers.length > 0 && activeProducers.every(({ producerId }) => producerId >= FIRST_FLOOD_ID)
}

async function storedBy(open: Open): Promise<string[][]> {
  const results: string[][] = []
  for (const transactionalId of [undefined, 'writer']) {
    const name = `topic-${next++}`
    await createTopics(cluster, [{ name, partitions: 1 }])
    const stored = (): string[] =>
      readFileSync(`${brokers.logDir(1)}/${name}-0/${'0'.repeat(20)}.log`, 'latin1').match(/value-\d/g) ?? []
    await waitUntil(() => flood(name), 'the share is full')
    const client = await open(name, transactionalId)
    try {
      for (const value of VALUES) {
        await client.send(value)
        await waitUntil(() => stored().includes(value), `${value} is stored`, TIMEOUT_MS / 2)
        await waitUntil(() => flood(name), 'the producer is evicted')
      }
    } finally {
      await client.close()
    }
    results.push(stored())
  }
  return results
}

function lineProducer(program: string, ...args: string[]): Open {
  return (topic, id) => {
    const child = execa(program, [...args, brokers.address(1), topic, ...(id ? [id] : [])])
    return {
      send: (value) => child.stdin.write(`${value}\n`),
      close() {
        child.stdin.end()
        return child
      },
    }
  }
}

const ours: Open = (topic, transactionalId) => {
  const producer = new Producer(cluster, transactionalId ? { transactionalId } : {})
  return {
    send: (value) =>
      transactionalId
        ? producer.transaction(() => producer.send({ topic, value }))
        : producer.send({ topic, value }),
    close: () => producer.close(),
  }
}

const withKafkajs: Open = async (topic, transactionalId) => {
  const kafka = new kafkajs.Kafka({ brokers: [brokers.address(1)], logLevel: kafkajs.logLevel.NOTHING })
  const producer = kafka.producer({ idempotent: true, ...(transactionalId && { transactionalId }) })
  await producer.connect()
  return {
    async send(value) {
      const transaction = transactionalId ? await producer.transaction() : undefined
      await (transaction ?? producer).send({ topic, messages: [{ value }] })
      await transaction?.commit()
    },
    close: () => producer.disconnect(),
  }
}

test.each([
  ['our producer', ours],
  ['kafkajs', withKafkajs],
])(
  '%s goes on',
  async (_, open) => {
    expect(await storedBy(open)).toEqual([VALUES, VALUES])
  },
  TIMEOUT_MS,
)

await describeWith(confluentKafka, 'librdkafka', ({ path }) => {
  const open = lineProducer(path, `${import.meta.dirname}/clients/confluent-kafka/line-producer.py`)
  slowTest('goes on', async () => expect(await storedBy(open)).toEqual([VALUES, VALUES]), TIMEOUT_MS)
})

await describeWith(kafkaTools, 'Java', ({ java, classPath }) => {
  const open = lineProducer(java, '-cp', classPath, `${import.meta.dirname}/clients/LineProducer.java`)
  slowTest('goes on', async () => expect(await storedBy(open)).toEqual([VALUES, VALUES]), TIMEOUT_MS)
})
