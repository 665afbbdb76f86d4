/** kafkajs alone drops records without an error. With the file that `connect --client kafkajs` prints, it does not. */
import { writeFileSync } from 'node:fs'
import net from 'node:net'

import kafkajs, {
  type ISocketFactory,
  type Kafka,
  type KafkaConfig,
  type Producer,
  type ProducerConfig,
} from 'kafkajs'

import { alterReassignments, Cluster, createTopics, electLeaders } from '../../client/api.ts'
import { snippetOf } from '../../provision/users/snippets.ts'
import { InProcessCluster } from '../support/in-process-cluster.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { waitUntil } from '../support/wait-until.ts'
import { WireClient } from '../support/wire-client.ts'

afterAll(async () => {
  admin.close()
  await client.close()
  await brokers.stop()
})

const newPath = tempFolder()
const brokers = new InProcessCluster(newPath('cluster'), { 'transaction.state.log.num.partitions': '1' })
await brokers.start(1, 2)
const bootstrap = [brokers.address(1), brokers.address(2)]
const admin = new Cluster({ bootstrap })
const client = new WireClient(bootstrap)
await client.waitForBrokers(bootstrap)

const file = newPath('kafka-config.mjs')
const login = { by: 'nothing' } as const
writeFileSync(
  file,
  snippetOf('kafkajs', { bootstrap, login, trust: undefined, topic: 't', group: 'g', isOnlyGroup: true }),
)
const { config, createKafka } = (await import(file)) as {
  config: KafkaConfig
  createKafka(this: void, library: unknown, more: Partial<KafkaConfig>): Kafka
}

let topics = 0
let topic: string
let producer: Producer

// Broker 1 leads partition 0, and broker 2 leads partition 1.
beforeEach(async () => {
  topic = `topic-${(topics += 1)}`
  await createTopics(admin, [
    {
      name: topic,
      assignment: [
        [1, 2],
        [2, 1],
      ],
    },
  ])
  await client.waitForTopic(topic, bootstrap)
  await client.waitUntilServed(topic)
})
afterEach(() => producer.disconnect())

async function connect(
  by: 'kafkajs alone' | 'the snippet',
  options?: ProducerConfig,
  more?: Partial<KafkaConfig>,
): Promise<void> {
  const own = { logLevel: kafkajs.logLevel.NOTHING, retry: { initialRetryTime: 10, retries: 10 }, ...more }
  const kafka = by === 'the snippet' ? createKafka(kafkajs, own) : new kafkajs.Kafka({ ...config, ...own })
  producer = kafka.producer(options)
  await producer.connect()
}

async function written(): Promise<string> {
  return [...(await client.readAll(topic, 0)), ...(await client.readAll(topic, 1))].toSorted().join('')
}

describe('a leader moves to a broker that has answered its part of the send', () => {
  // After the move, the refusal of broker 1 waits for the acknowledgement of broker 2.
  let acknowledged: PromiseWithResolvers<void> | undefined
  const ordered = {
    socketFactory: intercepting(({ remotePort }, deliver) => {
      if (bootstrap[1]!.endsWith(`:${remotePort}`)) acknowledged?.resolve()
      void Promise.resolve(acknowledged?.promise).then(deliver)
    }),
  }
  async function moveLeader(): Promise<void> {
    await alterReassignments(admin, [{ topic, partition: 0, replicas: [2, 1] }])
    await waitUntil(async () => {
      await electLeaders(admin, 'preferred', [{ topic, partition: 0 }])
      const views = await Promise.all(bootstrap.map((address) => client.partitions(topic, address)))
      return views.flat().every(({ leader }) => leader === 2)
    }, 'broker 2 leads both partitions')
    await client.waitUntilServed(topic)
    acknowledged = Promise.withResolvers()
  }

  const toBoth = (...values: string[]): { topic: string; messages: { value: string }[] } => ({
    topic,
    messages: values.map((value, partition) => ({ value, partition })),
  })

  test.each([
    ['kafkajs alone', {}, 'abd'],
    ['the snippet', {}, 'abcd'],
    ['the snippet', { idempotent: true }, 'abcd'],
  ] as const)('%s with %j writes %s', async (by, options, expected) => {
    await connect(by, options, ordered)
    await producer.send(toBoth('a', 'b'))
    await moveLeader()
    await producer.send(toBoth('c', 'd'))
    expect(await written()).toBe(expected)
  })

  test('the snippet loses no record of a transaction', async () => {
    await connect('the snippet', { transactionalId: topic }, ordered)
    const transaction = await producer.transaction()
    await transaction.send(toBoth('a', 'b'))
    await moveLeader()
    await transaction.send(toBoth('c', 'd'))
    await transaction.commit()
    expect(await written()).toContain('abcd')
  })

  test('the snippet loses no record of sendBatch, although the partitioner would choose anew', async () => {
    await connect('the snippet', {}, ordered)
    await producer.send(toBoth('a', 'b'))
    await moveLeader()
    const messages = ['c', 'd', 'e'].map((value) => Object.freeze({ value }))
    await producer.sendBatch({ topicMessages: [{ topic, messages }] })
    expect(await written()).toBe('abcde')
  })
})

const send = (value: string, partition = 0): Promise<unknown> =>
  producer.send({ topic, messages: [{ value, partition }] })

test.each([
  ['kafkajs alone', /^a(bb|cc)$/],
  ['the snippet', /^abc$/],
] as const)(
  'an idempotent producer loses a response while a second send waits: %s writes %s',
  async (by, expected) => {
    let losesNext = false
    const socketFactory = intercepting((socket, deliver) => {
      if (losesNext) socket.destroy(new Error('the response is lost'))
      else deliver()
      losesNext = false
    })
    await connect(by, { idempotent: true }, { socketFactory })
    await send('a')
    losesNext = true
    await Promise.all([send('b'), send('c')])
    expect(await written()).toMatch(expected)
  },
)

test('the snippet rejects a record for an unknown partition, and an idempotent producer then sends no more', async () => {
  await connect('the snippet', { idempotent: true })
  await expect(send('a', 7)).rejects.toThrow(`No broker acknowledged partition 7 of ${topic}`)
  await expect(send('b')).rejects.toThrow('Make a new producer')
})

test('with acks 0, the snippet sends once', async () => {
  await connect('the snippet')
  await producer.send({ topic, acks: 0, messages: [{ value: 'a', partition: 0 }] })
  await send('b')
  expect(await written()).toBe('ab')
})

/** Makes sockets whose incoming bytes reach kafkajs only when `onData` delivers them. */
function intercepting(onData: (socket: net.Socket, deliver: () => void) => void): ISocketFactory {
  return ({ host, port, onConnect }) => {
    const socket = net.connect(port, host, onConnect)
    const emit = socket.emit.bind(socket) as (event: string, ...args: unknown[]) => boolean
    socket.emit = (event: string, ...args: unknown[]) => {
      if (event !== 'data') return emit(event, ...args)
      onData(socket, () => emit(event, ...args))
      return true
    }
    return socket
  }
}
