/** Each client reads in a group at Apache Kafka. After the cut-over, the group goes on here, and the client writes here. */
import path from 'node:path'

import { jest } from '@jest/globals'
import { Producer as PlatformaticProducer, stringSerializers } from '@platformatic/kafka'
import { Kafka, logLevel } from 'kafkajs'

import { Cluster, Consumer, listGroupOffsets, Producer } from '../../../client/api.ts'
import { confluentKafka } from '../../setup/confluent-kafka.ts'
import { franzGo } from '../../setup/franz-go.ts'
import { kafkaPython } from '../../setup/kafka-python.ts'
import { kafkaTools, type KafkaTools } from '../../setup/kafka-tools.ts'
import { kcat } from '../../setup/kcat.ts'
import { READERS } from '../../support/group-readers.ts'
import { runKafkaTool } from '../../support/kafka-tools-runner.ts'
import { Move, MOVE_TIMEOUT_MS } from '../../support/moving-in.ts'
import { both, describeWith } from '../../support/requires.ts'
import { runProgram } from '../../support/run-program.ts'
import { waitUntil } from '../../support/wait-until.ts'

/** Each client has one topic, and a group of the same name. */
interface Client {
  /** The producer is idempotent. */
  write(bootstrap: string, topic: string, value: string): Promise<unknown>
  /** Reads so many records, and commits them. */
  read(bootstrap: string, topic: string, count: number): Promise<readonly string[]>
  /** It has the isolation level read_uncommitted. */
  readonly seesAborted?: true
}

jest.setTimeout(MOVE_TIMEOUT_MS)

const needed = both(both(kafkaTools, kcat), both(franzGo, both(confluentKafka, kafkaPython)))
await describeWith(needed, 'across a cut-over', ([[tools, cat], [go, [confluent, python]]]) => {
  const script = (name: string): string => path.join(import.meta.dirname, `../clients/${name}/client.py`)
  const clients = Object.entries<Client>({
    java: java(tools, 'classic'),
    'java-consumer-protocol': java(tools, 'consumer'),
    kcat: kcatAt(cat.path),
    'confluent-kafka': program(confluent.path, script('confluent-kafka')),
    'kafka-python': { ...program(python.path, script('kafka-python')), seesAborted: true },
    'franz-go': { ...program(go.path), seesAborted: true },
    kafkajs: { write: writeWithKafkaJs, read: readWith('kafkajs') },
    platformatic: { write: writeWithPlatformatic, read: readWith('@platformatic/kafka') },
    brokerkit: { write: writeWithOurs, read: readWithOurs },
  })
  let move: Move

  beforeAll(async () => {
    move = await Move.start({ tools })
    await move.create(...clients.map(([name]) => ({ name })))
    await move.startMirror()
    await move.copied('java')
    // Clients then commit a leader epoch that our partitions have not reached.
    await move.restartSource()
    const { address } = move.kafka
    const producer = new Producer(move.there, { transactionalId: 'test' })
    await producer.init()
    for (const [topic, client] of clients) {
      await client.write(address, topic, 'read-there')
      await client.read(address, topic, 1)
      await client.write(address, topic, 'unread')
      await producer.begin()
      await producer.send({ topic, key: 'key', value: 'aborted' })
      await producer.abort()
      await producer.transaction(() => producer.send({ topic, key: 'key', value: 'committed' }))
    }
    await producer.close()
    await move.cutOver()
    await move.kafka.kill()
  })
  afterAll(() => move[Symbol.asyncDispose]())

  test.each(clients)('%s writes here, and its group goes on', async (topic, client) => {
    const bootstrap = move.ours.bootstrap.join()
    await client.write(bootstrap, topic, 'written-here')
    const expected = ['unread', ...(client.seesAborted ? ['aborted'] : []), 'committed', 'written-here']
    expect(await client.read(bootstrap, topic, expected.length)).toEqual(expected)
  })
})

function java(tools: KafkaTools, protocol: string): Client {
  const place = (bootstrap: string, topic: string) => ['--bootstrap-server', bootstrap, '--topic', topic]
  return {
    write: (bootstrap, topic, value) =>
      runKafkaTool(tools, 'kafka-console-producer', place(bootstrap, topic), { input: `${value}\n` }),
    async read(bootstrap, topic, count) {
      const how = `--group ${topic} --from-beginning --max-messages ${count} --isolation-level read_committed --command-property group.protocol=${protocol}`
      const args = [...place(bootstrap, topic), ...how.split(' ')]
      return (await runKafkaTool(tools, 'kafka-console-consumer', args)).split('\n').slice(-count)
    },
  }
}

function kcatAt(file: string): Client {
  const run = (line: string, input = '') => runProgram(file, line.split(' '), { input })
  return {
    write: (bootstrap, topic, value) =>
      run(`-b ${bootstrap} -P -t ${topic} -X enable.idempotence=true`, `${value}\n`),
    read: async (bootstrap, topic) =>
      (await run(`-b ${bootstrap} -q -e -X auto.offset.reset=earliest -G ${topic} ${topic}`)).split('\n'),
  }
}

/** tests/support/program-client.ts describes these programs. */
function program(file: string, ...first: string[]): Client {
  return {
    write: (bootstrap, topic, value) =>
      runProgram(file, [...first, bootstrap, 'produce', topic, 'none'], {
        input: `${JSON.stringify({ key: 'key', value, headers: {} })}\n`,
      }),
    async read(bootstrap, topic, count) {
      const said = await runProgram(file, [...first, bootstrap, 'consume', topic, topic, String(count)])
      return said.split('\n').map((line) => (JSON.parse(line) as { value: string }).value)
    },
  }
}

function readWith(library: string): Client['read'] {
  return async (bootstrap, topic, count) => {
    const reader = await READERS[library]!({ bootstrap: bootstrap.split(','), topic, groupId: topic })
    const cluster = new Cluster({ bootstrap })
    try {
      const isDone = async () =>
        reader.values.length >= count &&
        (await listGroupOffsets(cluster, topic)).some(({ offset }) => offset > 0)
      await waitUntil(isDone, `${library} has read and committed`)
      return reader.values
    } finally {
      cluster.close()
      await reader.stop()
    }
  }
}

async function writeWithKafkaJs(bootstrap: string, topic: string, value: string): Promise<void> {
  const kafka = new Kafka({ brokers: bootstrap.split(','), logLevel: logLevel.NOTHING })
  const producer = kafka.producer({ idempotent: true })
  await producer.connect()
  await producer.send({ topic, messages: [{ value }] })
  await producer.disconnect()
}

async function writeWithPlatformatic(bootstrap: string, topic: string, value: string): Promise<void> {
  const producer = new PlatformaticProducer({
    clientId: 'test',
    bootstrapBrokers: bootstrap.split(','),
    serializers: stringSerializers,
  })
  await producer.send({ acks: -1, idempotent: true, messages: [{ topic, value }] })

  await producer.close()
}

async function writeWithOurs(bootstrap: string, topic: string, value: string): Promise<void> {
  const cluster = new Cluster({ bootstrap })
  const producer = new Producer(cluster)
  producer.write({ topic, value })
  await producer.close().finally(() => cluster.close())
}

async function readWithOurs(bootstrap: string, topic: string, count: number): Promise<string[]> {
  const cluster = new Cluster({ bootstrap })
  const consumer = new Consumer(cluster, { groupId: topic, autoCommit: true, readCommitted: true })
  consumer.subscribe([topic])
  const values: string[] = []
  for await (const { value } of consumer) if (values.push(String(value)) === count) break
  await consumer.close({ commit: true }).finally(() => cluster.close())
  return values
}
