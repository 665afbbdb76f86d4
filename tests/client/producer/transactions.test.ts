/** Transactions in both versions of the protocol, against a real broker. A proxy in between loses and refuses requests. */
import { Consumer } from '../../../client/consumer/consumer.ts'
import type { Producer } from '../../../client/producer/producer.ts'
import type { ProducerOptions } from '../../../client/producer/options.ts'
import { EndTxn } from '../../../common/protocol/apis/end-txn.ts'
import { randomFrom } from '../../support/seeded-random.ts'
import { isSoak } from '../../support/soak.ts'
import { waitUntil } from '../../support/wait-until.ts'
import type { Fate } from './meddler.ts'
import { valuesOf } from './read-back.ts'
import { numbers, useScene } from './scene.ts'

const scene = useScene()

/** The markers follow the response to a commit, so the last value is awaited first. */
async function expectCommitted(topic: string, expected: readonly string[]): Promise<void> {
  await waitUntil(
    async () => (await valuesOf(scene.admin, topic)).includes(expected.at(-1)),
    'the last commit shows',
  )
  expect(await valuesOf(scene.admin, topic)).toEqual(expected)
}

async function committedOffset(groupId: string, topic: string): Promise<number | undefined> {
  const consumer = new Consumer(scene.admin, { groupId, readCommitted: true })
  const [found] = await consumer.committed([{ topic, partition: 0 }])
  await consumer.close()
  return found?.offset
}

describe.each([1, 2] as const)('in version %i', (maxTransactionVersion) => {
  async function start(options: ProducerOptions = {}): Promise<[string, Producer]> {
    const topic = await scene.topic()
    return [topic, scene.producer({ transactionalId: topic, maxTransactionVersion, ...options })]
  }

  /** The producer can still commit, and nothing of the failed transaction shows. */
  async function expectRecovery(topic: string, producer: Producer): Promise<void> {
    expect(producer.transactionState).toBe('abortable')
    await producer.abort()
    await producer.transaction(() => producer.write({ topic, value: 'next' }))
    await expectCommitted(topic, ['next'])
  }

  test('records and offsets count only after a commit', async () => {
    const [topic, producer] = await start()
    for (const [offset, end] of (['commit', 'abort', 'commit', 'abort'] as const).entries()) {
      await producer.begin()
      await producer.send({ topic, value: `${end} ${offset}` })
      await producer.sendOffsets([{ topic, partition: 0, offset }], { groupId: topic })
      await producer[end]()
    }
    await expectCommitted(topic, ['commit 0', 'commit 2'])
    expect(await committedOffset(topic, topic)).toBe(2)
    const added = [...scene.meddler.of('AddPartitionsToTxn'), ...scene.meddler.of('AddOffsetsToTxn')]
    expect(added.length > 0).toBe(maxTransactionVersion === 1)
    expect(scene.meddler.of('Produce')[0]!.version).toBe(10 + maxTransactionVersion)
  })

  test('an empty transaction needs no request', async () => {
    const [, producer] = await start()
    expect(await producer.transaction(() => 7)).toBe(7)
    await producer.begin()
    await producer.abort()
    expect(scene.meddler.of('EndTxn')).toEqual([])
  })

  test('an abort fails the records that are under way, and waits for their requests', async () => {
    const [[topic, producer], gate] = [await start({ batchBytes: 0 }), Promise.withResolvers<Fate>()]
    scene.meddler.plan('Produce', gate.promise)
    await producer.begin()
    const sent = Promise.all(
      ['in flight', 'queued'].map((value) => producer.send({ topic, value }).catch(String)),
    )
    await waitUntil(() => scene.meddler.batches.length > 0, 'a request waits')
    const aborted = producer.abort()
    expect(await sent).toEqual(Array(2).fill(expect.stringContaining('The transaction was aborted.')))
    expect(scene.meddler.of('EndTxn')).toEqual([])
    gate.resolve('pass')
    await aborted
    await producer.transaction(() => producer.write({ topic, value: 'next' }))
    await expectCommitted(topic, ['next'])
  })

  test.each(['INVALID_RECORD', 'OUT_OF_ORDER_SEQUENCE_NUMBER', 'TRANSACTION_ABORTABLE'] as const)(
    'a batch that fails with %s prevents the commit',
    async (error) => {
      const [topic, producer] = await start({ batchBytes: 0 })
      await producer.begin()
      await producer.send({ topic, value: 'delivered' })
      scene.meddler.plan('Produce', { error })
      for (const value of numbers(8)) producer.write({ topic, value })
      await expect(producer.commit()).rejects.toThrow(error)
      await expect(producer.send({ topic, value: '' })).rejects.toThrow(error)
      await expectRecovery(topic, producer)
    },
  )

  test('a record that never reaches a batch prevents the commit', async () => {
    const [topic, producer] = await start({ maxRequestBytes: 200 })
    await producer.begin()
    producer.write({ topic, value: 'small' })
    producer.write({ topic, value: 'x'.repeat(200) })
    await expect(producer.commit()).rejects.toThrow('max.request.size')
    await expectRecovery(topic, producer)
  })

  test('offsets of a member that the group does not know prevent the commit', async () => {
    const [topic, producer] = await start()
    await producer.begin()
    producer.write({ topic, value: 'v' })
    const member = { groupId: topic, generationId: 5, memberId: 'gone', groupInstanceId: null }
    const offsets = producer.sendOffsets([{ topic, partition: 0, offset: 1 }], member).catch(String)
    await expect(producer.commit()).rejects.toThrow(/UNKNOWN_MEMBER_ID|ILLEGAL_GENERATION/)
    expect(await offsets).toMatch(/UNKNOWN_MEMBER_ID|ILLEGAL_GENERATION/)
    await expectRecovery(topic, producer)
  })

  test('a commit that the coordinator calls abortable can be aborted', async () => {
    const [topic, producer] = await start()
    await producer.begin()
    await producer.send({ topic, value: 'v' })
    scene.meddler.plan('EndTxn', { error: 'TRANSACTION_ABORTABLE' })
    await expect(producer.commit()).rejects.toThrow('TRANSACTION_ABORTABLE')
    await expectRecovery(topic, producer)
  })

  test('a commit that times out can only be repeated', async () => {
    const [[topic, producer], gate] = [await start({ maxBlockMs: 2000 }), Promise.withResolvers<Fate>()]
    await producer.begin()
    await producer.send({ topic, value: 'v' })
    scene.meddler.plan('EndTxn', gate.promise)
    await expect(producer.commit()).rejects.toThrow('EndTxn did not succeed within 2000 ms')
    await expect(producer.abort()).rejects.toThrow('call commit() again')
    gate.resolve('pass')
    await expectCommitted(topic, ['v'])
    await producer.commit()
    await producer.transaction(() => producer.write({ topic, value: 'next' }))
    await expectCommitted(topic, ['v', 'next'])
  })

  test('a commit that was sent again cannot end the next transaction if the first request arrives late', async () => {
    const [topic, producer] = await start()
    scene.meddler.plan('EndTxn', 'lose the request')
    await producer.transaction(() => producer.write({ topic, value: 'first' }))
    await producer.begin()
    await producer.send({ topic, value: 'aborted' })
    const { producerId, producerEpoch } = scene.meddler.batches[0]!
    const late = { transactionalId: topic, producerId, producerEpoch, committed: true }
    await scene.admin.withCoordinator('transaction', topic, (address) =>
      scene.admin.connection(address).request(EndTxn, late, { maxVersion: 3 + maxTransactionVersion }),
    )
    await producer.abort()
    await producer.transaction(() => producer.write({ topic, value: 'next' }))
    await expectCommitted(topic, ['first', 'next'])
    expect(scene.meddler.batches[1]!.producerEpoch).toBe(producerEpoch + 1)
  })

  test('a newer producer fences the older one, and aborts its transaction', async () => {
    const [topic, older] = await start()
    await older.begin()
    await older.send({ topic, value: 'older' })
    const newer = scene.producer({ transactionalId: topic, maxTransactionVersion })
    await newer.transaction(() => newer.send({ topic, value: 'newer' }))
    await expect(older.send({ topic, value: 'zombie' })).rejects.toThrow(
      /INVALID_PRODUCER_EPOCH|PRODUCER_FENCED/,
    )
    await expect(older.abort()).rejects.toThrow(/A newer producer has the transactional id|PRODUCER_FENCED/)
    expect(older.transactionState).toBe('fatal')
    await expect(older.begin()).rejects.toThrow('PRODUCER_FENCED')
    await expectCommitted(topic, ['newer'])
  })

  test('a transaction that is open for too long cannot be committed', async () => {
    const [topic, producer] = await start({ transactionTimeoutMs: 1000 })
    await producer.begin()
    await producer.send({ topic, value: 'slow' })
    await scene.producer().send({ topic, value: 'behind it' })
    await expectCommitted(topic, ['behind it'])
    await expect(producer.commit()).rejects.toThrow(/open for more than 1000 ms/)
    // Only version 2 lets the producer tell this from being fenced.
    await producer.abort().catch(() => {})
    expect(producer.transactionState).toBe(maxTransactionVersion === 2 ? 'ready' : 'fatal')
  })

  test('an error of the work aborts, and so does close', async () => {
    const [topic, producer] = await start()
    const work = async (): Promise<void> => {
      await producer.send({ topic, value: 'half' })
      throw new Error('of the application')
    }
    await expect(producer.transaction(work)).rejects.toThrow('of the application')
    await producer.begin()
    await producer.send({ topic, value: 'open' })
    await producer.close()
    await scene.producer().send({ topic, value: 'behind them' })
    await expectCommitted(topic, ['behind them'])
  })

  test.each(numbers(isSoak ? 50 : 1).map(Number))(
    'lost requests and responses change nothing (seed %i)',
    async (seed) => {
      const [[topic, producer], random] = [await start({ batchBytes: 80 }), randomFrom(seed)]
      scene.meddler.judge = () =>
        random() > 0.2 ? 'pass' : random() < 0.3 ? 'lose the request' : 'lose the response'
      const committed: string[] = []
      for (let round = 1; round <= 13; round++) {
        const values = numbers(10, 10 * round)
        await producer.begin()
        for (const value of values) producer.write({ topic, value })
        await producer.sendOffsets([{ topic, partition: 0, offset: round }], { groupId: topic })
        await (round % 3 === 0 ? producer.abort() : producer.commit())
        if (round % 3 !== 0) committed.push(...values)
      }
      await expectCommitted(topic, committed)
      expect(await committedOffset(topic, topic)).toBe(13)
    },
  )
})

test('a call in the wrong state says which call is due', async () => {
  const producer = scene.producer({ transactionalId: 'states' })
  await expect(scene.producer().begin()).rejects.toThrow('need a producer with the option transactionalId')
  await expect(producer.send({ topic: 't', value: '' })).rejects.toThrow('Await begin() first.')
  await expect(producer.commit()).rejects.toThrow('Await begin() first.')
  await producer.begin()
  await expect(producer.begin()).rejects.toThrow('Call commit() or abort() first.')
})
