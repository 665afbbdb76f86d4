/**
 * Three real brokers. The transaction coordinator is killed at each step of a transaction. The transaction is
 * whole or absent, and its producer continues.
 */
import { connect, type Socket } from 'node:net'
import { Kafka, logLevel } from 'kafkajs'

import { AddPartitionsToTxn } from '../../common/protocol/apis/add-partitions-to-txn.ts'
import { AlterPartitionReassignments } from '../../common/protocol/apis/alter-partition-reassignments.ts'
import { ElectLeaders } from '../../common/protocol/apis/elect-leaders.ts'
import { EndTxn } from '../../common/protocol/apis/end-txn.ts'
import { DescribeTransactions } from '../../common/protocol/apis/describe-transactions.ts'
import { Produce } from '../../common/protocol/apis/produce.ts'
import { errorName } from '../../common/protocol/errors.ts'
import { TestClient } from '../support/test-client.ts'
import {
  committedValues,
  type ProducerIdentity,
  TransactionalProducer,
} from '../support/transactional-producer.ts'
import { useCluster } from '../support/use-cluster.ts'
import { waitUntil } from '../support/wait-until.ts'

const TOPIC = 'ledger'
const PARTITIONS = 2
const TIMEOUT_MS = 240_000
const STEP_TIMEOUT_MS = 60_000

const used = useCluster({
  'min.insync.replicas': '2',
  'transaction.state.log.num.partitions': '3',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': '500',
})
let expected: string[] = []

beforeAll(async () => {
  await used.client.createTopic(TOPIC, { partitions: PARTITIONS })
  await used.client.waitForIsr(TOPIC, 3)
}, TIMEOUT_MS)

async function killCoordinator(producer: TransactionalProducer): Promise<void> {
  const gone = await producer.coordinator()
  await used.cluster.kill(gone)
  await waitUntil(
    async () => ![-1, gone].includes(await producer.coordinator().catch(() => -1)),
    'another broker coordinates the transaction',
    STEP_TIMEOUT_MS,
  )
}

/** Restarts the brokers that were killed. */
async function restore(): Promise<void> {
  for (const id of used.cluster.ids) {
    if (used.cluster.broker(id).hasEnded) await used.cluster.start(id)
  }
  await used.client.waitForBrokers(used.cluster.bootstrap)
  for (const topic of [TOPIC, '__transaction_state']) await used.client.waitForIsr(topic, 3)
}

/** Waits until every partition of the topic has exactly these committed values. */
async function untilCommitted(topic: string, values: readonly string[]): Promise<void> {
  for (let index = 0; index < (topic === TOPIC ? PARTITIONS : 1); index++) {
    let last: string[] | undefined
    await waitUntil(
      async () => {
        last = await committedValues(used.client, topic, index).catch(() => undefined)
        return JSON.stringify(last) === JSON.stringify(values)
      },
      `${topic}-${index} has ${values.join(', ')}`,
      STEP_TIMEOUT_MS,
    ).catch((error: unknown) => {
      throw new Error(`${String(error)}; it has ${last?.join(', ')}`)
    })
  }
}

type Step = 'initialized' | 'open' | 'ended' | 'not at all'

/** Runs one transaction, and calls `after` after each step. */
async function transaction(
  producer: TransactionalProducer,
  value: string,
  commits: boolean,
  after: (step: Step) => Promise<void>,
): Promise<void> {
  await producer.init()
  await after('initialized')
  for (let index = 0; index < PARTITIONS; index++) await producer.produce(TOPIC, index, [value])
  await after('open')
  for (let index = 0; index < PARTITIONS; index++) await producer.produce(TOPIC, index, [`${value} more`])
  await producer.end(commits)
  await after('ended')
  if (commits) expected = [...expected, value, `${value} more`]
}

test.each([
  ['initialized', true],
  ['open', true],
  ['open', false],
  ['ended', true],
] as const)(
  'a transaction keeps its outcome when its coordinator is killed while it is %s (commits: %s)',
  async (step, commits) => {
    const producer = new TransactionalProducer(used.client, 'copier')
    let before: ProducerIdentity | undefined
    await transaction(producer, `${step} ${commits}`, commits, async (reached) => {
      if (reached === 'open') before = producer.identity
      if (reached === step) await killCoordinator(producer)
    })
    await untilCommitted(TOPIC, expected)
    // The response may have been lost with the coordinator. A repeated request gets an equal response.
    const { identity } = producer
    await producer.end(commits, before)
    expect(producer.identity).toEqual(identity)
    await restore()
  },
  TIMEOUT_MS,
)

test(
  'a decided transaction commits everywhere, even if its coordinator dies before the markers are written',
  async () => {
    const producer = new TransactionalProducer(used.client, 'copier')
    await producer.init()
    const coordinator = await producer.coordinator()
    const other = used.cluster.ids.find((id) => id !== coordinator)!
    await used.client.createTopic('alone', { assignment: [[other]] })
    await used.client.waitForTopic('alone', used.cluster.bootstrap)
    await producer.produce('alone', 0, ['decided'])
    await producer.produce(TOPIC, 0, ['decided'])
    await producer.produce(TOPIC, 1, ['decided'])
    await used.cluster.kill(other)
    const { producerEpoch } = producer.identity
    await producer.end(true)
    expect(producer.identity.producerEpoch).toBe(producerEpoch + 1)
    expected = [...expected, 'decided']
    await used.cluster.kill(coordinator)
    await restore()
    await untilCommitted('alone', ['decided'])
    await untilCommitted(TOPIC, expected)
    await producer.produce(TOPIC, 0, ['the next one'])
    await producer.end(false)
    await untilCommitted(TOPIC, expected)
  },
  TIMEOUT_MS,
)

test(
  'a new producer fences one that died with its coordinator, and aborts its transaction',
  async () => {
    const lost = new TransactionalProducer(used.client, 'copier')
    await lost.init()
    await lost.produce(TOPIC, 0, ['lost'])
    await killCoordinator(lost)
    const next = new TransactionalProducer(used.client, 'copier')
    await next.init()
    await untilCommitted(TOPIC, expected)
    await expect(lost.produce(TOPIC, 0, ['late'])).rejects.toThrow(/INVALID_PRODUCER_EPOCH|PRODUCER_FENCED/)
    await expect(lost.end(true)).rejects.toThrow('PRODUCER_FENCED')
    await next.produce(TOPIC, 0, ['found'])
    await next.produce(TOPIC, 1, ['found'])
    await next.end(true)
    expected = [...expected, 'found']
    await untilCommitted(TOPIC, expected)
    await restore()
  },
  TIMEOUT_MS,
)

describe('before transaction version 2, the coordinator moves away and back', () => {
  /** Makes the broker the coordinator of all ids, and resolves with the state of this one. */
  async function coordinateAt(id: number, transactionalId: string): Promise<string> {
    const [name, indexes] = ['__transaction_state', [0, 1, 2]]
    const replicas = [id, ...used.cluster.ids.filter((other) => other !== id)]
    await used.client.sendToAny(AlterPartitionReassignments, 0, {
      topics: [{ name, partitions: indexes.map((partitionIndex) => ({ partitionIndex, replicas })) }],
    })
    const leadsAll = async (address: string) =>
      (await used.client.partitions(name, address)).every(({ leader }) => leader === id)
    await waitUntil(
      async () => {
        const topicPartitions = [{ topic: name, partitions: indexes }]
        await used.client.sendToAny(ElectLeaders, 2, { electionType: 0, topicPartitions, timeoutMs: 30_000 })
        return (await Promise.all(used.cluster.bootstrap.map(leadsAll))).every(Boolean)
      },
      `broker ${id} leads`,
      STEP_TIMEOUT_MS,
    )
    const described = async () =>
      (
        await used.client.send(used.cluster.address(id), DescribeTransactions, 0, {
          transactionalIds: [transactionalId],
        })
      ).transactionStates[0]!
    await waitUntil(async () => (await described()).errorCode === 0, `broker ${id} has read the state`)
    return (await described()).transactionState
  }

  /** Begins a transaction while the coordinator is away. Returns its commit, and two connections from before. */
  async function beginElsewhere(transactionalId: string) {
    const producer = new TransactionalProducer(used.client, transactionalId)
    await producer.init()
    const { producerId, producerEpoch } = producer.identity
    await coordinateAt(1, transactionalId)
    const open = () => TestClient.connect(used.cluster.address(1))
    const [old, givenUp] = [await open(), await open()]
    await coordinateAt(2, transactionalId)
    await used.client.send(used.cluster.address(2), AddPartitionsToTxn, 3, {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: [{ name: TOPIC, partitions: [0] }],
    })
    await coordinateAt(1, transactionalId)
    return { old, givenUp, commit: { transactionalId, producerId, producerEpoch, committed: true } }
  }

  test(
    'a delayed commit does not end the next transaction, and a repeated one does',
    async () => {
      const { old, givenUp, commit } = await beginElsewhere('delayed')
      const end = async () => errorName((await old.request(EndTxn, 3, commit)).errorCode)
      expect(await end()).toBe('CONCURRENT_TRANSACTIONS')
      expect(await coordinateAt(1, 'delayed')).toBe('Ongoing')
      expect(await end()).toBe('NONE')
      for (const client of [old, givenUp]) client.close()
    },
    TIMEOUT_MS,
  )

  test(
    'a delayed commit of Java before 2.4 does not keep the next transaction from being aborted',
    async () => {
      const { old, givenUp, commit } = await beginElsewhere('delayed v1')
      givenUp.send(EndTxn, 1, commit)
      givenUp.close()
      expect(await coordinateAt(1, 'delayed v1')).toBe('Ongoing')
      const { errorCode } = await old.request(EndTxn, 1, { ...commit, committed: false })
      expect(errorName(errorCode)).toBe('NONE')
      old.close()
    },
    TIMEOUT_MS,
  )

  test.each([false, true])(
    'kafkajs, which repeats no commit, succeeds. It has lost all connections and its new seed: %s',
    async (isCut) => {
      const transactionalId = `kafkajs-${isCut}`
      const topic = transactionalId
      await used.client.createTopic(topic, { assignment: [[1, 2, 3]] })
      await used.client.waitForIsr(topic, 3)
      const sockets: Socket[] = []
      let cutAt = Infinity
      const kafka = new Kafka({
        brokers: [used.cluster.address(1)],
        logLevel: logLevel.NOTHING,
        socketFactory: ({ host, port, onConnect }) => {
          const socket = connect({ host, port }, onConnect)
          const write = socket.write.bind(socket)
          // kafkajs then repeats ApiVersions with a continued correlation id, as Java does, and gets its metadata elsewhere.
          if (sockets.length === cutAt) socket.destroy(new Error('refused'))
          const isNewSeed = sockets.length === cutAt + 1
          sockets.push(socket)
          socket.write = (request: Buffer) => {
            if (isNewSeed) return socket.emit('end')
            if (!isCut || cutAt < Infinity || request.readInt16BE(4) !== Produce.key) return write(request)
            cutAt = sockets.length
            return sockets.every((one) => one.emit('end'))
          }
          return socket
        },
      })
      const producer = kafka.producer({ transactionalId })
      await producer.connect()
      try {
        const open = await producer.transaction()
        await open.send({ topic, messages: [{ value: 'moved' }] })
        for (const id of [1, 2, 1]) await coordinateAt(id, transactionalId)
        await expect(open.commit()).resolves.toBeUndefined()
      } finally {
        await producer.disconnect()
      }
      await untilCommitted(topic, ['moved'])
    },
    TIMEOUT_MS,
  )
})
