/** Clients continue with their producers, transactions and groups, as if the cluster still ran the earlier release. */
import { ConsumerGroupHeartbeat } from '../../../common/protocol/apis/consumer-group-heartbeat.ts'
import { EndTxn } from '../../../common/protocol/apis/end-txn.ts'
import { Heartbeat } from '../../../common/protocol/apis/heartbeat.ts'
import { Produce } from '../../../common/protocol/apis/produce.ts'
import { errorName } from '../../../common/protocol/errors.ts'
import type { RecordToWrite } from '../../../common/protocol/record-codec.ts'
import { committedValues } from '../../support/transactional-producer.ts'
import { producerBatch } from '../../support/transactions.ts'
import { waitUntil } from '../../support/wait-until.ts'
import type { WireClient } from '../../support/wire-client.ts'
import { atCoordinator } from './coordinator.ts'
import { append, type Remembered } from './fill.ts'

const TRANSACTIONS = 'transactions'

export async function goOn(client: WireClient, remembered: Remembered): Promise<void> {
  await writeEverywhere(client)
  await writeIdempotently(client, remembered.idempotent)
  await endTransaction(client, remembered.open)

  const { classic, consumer } = remembered
  await atCoordinator(client, 'group', 'classic', async (address) => {
    const request = { groupId: 'classic', groupInstanceId: 'static', ...classic }
    return (await client.send(address, Heartbeat, 4, request)).errorCode
  })
  await atCoordinator(client, 'group', 'consumer', async (address) => {
    const answer = await client.send(address, ConsumerGroupHeartbeat, 1, { groupId: 'consumer', ...consumer })
    expect(answer).toMatchObject({ errorCode: 0, memberEpoch: consumer.memberEpoch })
    return answer.errorCode
  })
}

/** Writes one more record to each partition. */
async function writeEverywhere(client: WireClient): Promise<void> {
  for (const topic of ['plain', 'codecs', 'recompressed', 'stamped', 'segments', 'renewed', 'compacted'])
    for (const index of (await client.partitions(topic)).keys())
      await append(client, topic, index, [record('written later')])
}

/** The broker recognises a repeat of the producer's last batch, and accepts the next batch. */
async function writeIdempotently(client: WireClient, before: Remembered['idempotent']): Promise<void> {
  const { nextSequence, ...producer } = before
  const write = (baseSequence: number): Promise<number> =>
    append(client, 'idempotent', 0, [record('again')], { ...producer, baseSequence })
  expect([await write(nextSequence - 1), await write(nextSequence)]).toEqual([nextSequence - 1, nextSequence])
}

/** Adds two records to the open transaction, and commits it. */
async function endTransaction(client: WireClient, open: Remembered['open']): Promise<void> {
  const records = producerBatch(['open: 3', 'open: 4'], {
    producerId: open.producerId,
    epoch: open.producerEpoch,
    sequence: 2,
    isTransactional: true,
    timestamp: Date.now(),
  })
  const { responses } = await client.send(await client.leaderAddress(TRANSACTIONS, 0), Produce, 12, {
    transactionalId: 'open',
    acks: -1,
    timeoutMs: 20_000,
    topicData: [{ name: TRANSACTIONS, partitionData: [{ index: 0, records }] }],
  })
  expect(errorName(responses[0]!.partitionResponses[0]!.errorCode)).toBe('NONE')
  await atCoordinator(client, 'transaction', 'open', async (address) => {
    const request = { transactionalId: 'open', ...open, committed: true }
    return (await client.send(address, EndTxn, 5, request)).errorCode
  })
  let values: readonly string[] | undefined
  await waitUntil(async () => {
    values = await committedValues(client, TRANSACTIONS, 0)
    return values !== undefined
  }, 'the transaction is decided')
  expect(values).toEqual(['committed: 1', 'committed: 2', 'open: 1', 'open: 2', 'open: 3', 'open: 4'])
}

function record(text: string): RecordToWrite {
  return { timestamp: Date.now(), key: Buffer.from('key'), value: Buffer.from(text) }
}
