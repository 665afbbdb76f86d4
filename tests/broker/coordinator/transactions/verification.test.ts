/** Which requests transaction coordinators get, and which errors producers get from the answers. */
import type { BrokerChannels } from '../../../../broker/coordinator/broker-channels.ts'
import { partitionOfKey } from '../../../../common/protocol/java-hash.ts'
import {
  type PartitionsToVerify,
  TransactionVerification,
} from '../../../../broker/coordinator/transactions/verification.ts'
import type { AddPartitionsToTxn } from '../../../../common/protocol/apis/add-partitions-to-txn.ts'
import { errorCode, type ErrorName, KafkaError } from '../../../../common/protocol/errors.ts'
import type { DecodedResponse, RequestToSend } from '../../../../common/protocol/schema.ts'
import { silentLogger } from '../../../../common/runtime/logger.ts'
import { ImageSource, topicImage } from '../../../support/image-source.ts'

type Response = DecodedResponse<typeof AddPartitionsToTxn>
type Transactions = NonNullable<RequestToSend<typeof AddPartitionsToTxn>['transactions']>

interface Asked {
  readonly broker: number
  /** Each one as "transactional id/producer id/epoch verify|add topic-partition …". */
  readonly transactions: readonly string[]
  /** Answers `error` for every partition, or `whole` for the whole request. */
  readonly answer: (error: ErrorName, whole?: ErrorName) => void
  readonly fail: (error: Error) => void
}

let metadata: ImageSource
let asked: Asked[]
let verification: TransactionVerification

/** Broker 1 leads partition 0, broker 2 partition 1. */
const led = topicImage('__transaction_state', 'c3RhdGVvZnRoaXN0ZXN0cw', 2)
const stateTopic = {
  ...led,
  partitions: led.partitions.map((partition, index) => ({ ...partition, leader: index + 1 })),
}

beforeEach(() => {
  metadata = new ImageSource()
  metadata.setBrokers(1, 2)
  metadata.setTopics(stateTopic)
  asked = []
  const channels = {
    request: (broker: number, _api: unknown, _version: number, request: { transactions: Transactions }) =>
      new Promise<Response>((resolve, reject) => {
        const transactions = request.transactions.map((transaction) => textOf(transaction))
        const answer = (error: ErrorName, whole: ErrorName = 'NONE'): void =>
          resolve(responseTo(request.transactions, error, whole))
        asked.push({ broker, transactions, answer, fail: reject })
      }),
  } as unknown as Pick<BrokerChannels, 'request'>
  verification = new TransactionVerification({ metadata, channels, logger: silentLogger })
})

function textOf(transaction: Transactions[number]): string {
  const { transactionalId, producerId, producerEpoch, verifyOnly, topics } = transaction
  const partitions = topics.flatMap(({ name, partitions: indexes }) =>
    indexes.map((index) => `${name}-${index}`),
  )
  const what = verifyOnly ? 'verify' : 'add'
  return `${transactionalId}/${producerId}/${producerEpoch} ${what} ${partitions.join(' ')}`
}

function responseTo(transactions: Transactions, error: ErrorName, whole: ErrorName): Response {
  const resultsByTransaction = transactions.map(({ transactionalId, topics }) => ({
    transactionalId,
    topicResults: topics.map(({ name, partitions }) => ({
      name,
      resultsByPartition: partitions.map((partitionIndex) => ({
        partitionIndex,
        partitionErrorCode: errorCode(error),
      })),
    })),
  }))
  return {
    throttleTimeMs: 0,
    errorCode: errorCode(whole),
    resultsByTransaction: whole === 'NONE' ? resultsByTransaction : [],
    resultsByTopicV3AndBelow: [],
  }
}

/** Broker 1 coordinates "shop", and broker 2 coordinates "app". */
function verify(
  transactionalId: string,
  partition: number,
  more: Partial<PartitionsToVerify> = {},
): Promise<readonly ErrorName[]> {
  const partitions = [{ topic: 't', partition }]
  return verification.verify({
    transactionalId,
    producerId: 7,
    producerEpoch: 0,
    adds: false,
    partitions,
    ...more,
  })
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

test('the transactional ids of these tests belong to different coordinators', () => {
  expect([partitionOfKey('shop', 2), partitionOfKey('app', 2)]).toEqual([0, 1])
})

test('sends each coordinator one request for all questions of a turn', async () => {
  const answers = Promise.all([verify('shop', 0), verify('shop', 1), verify('app', 0)])
  await turn()
  expect(asked.map(({ broker, transactions }) => [broker, transactions])).toEqual([
    [1, ['shop/7/0 verify t-0 t-1']],
    [2, ['app/7/0 verify t-0']],
  ])
  asked[0]!.answer('NONE')
  asked[1]!.answer('TRANSACTION_ABORTABLE')
  expect(await answers).toEqual([['NONE'], ['NONE'], ['TRANSACTION_ABORTABLE']])
})

test('questions that arrive during a request wait for the next one', async () => {
  const first = verify('shop', 0)
  await turn()
  const later = Promise.all([verify('shop', 1), verify('shop', 2, { adds: true, producerEpoch: 1 })])
  await turn()
  expect(asked).toHaveLength(1)
  asked[0]!.answer('NONE')
  expect(await first).toEqual(['NONE'])
  await turn()
  expect(asked[1]!.transactions).toEqual(['shop/7/0 verify t-1'])
  asked[1]!.answer('PRODUCER_FENCED')
  await turn()
  expect(asked[2]!.transactions).toEqual(['shop/7/1 add t-2'])
  asked[2]!.answer('NONE')
  expect(await later).toEqual([['INVALID_PRODUCER_EPOCH'], ['NONE']])
})

test('turns OPERATION_NOT_ATTEMPTED into COORDINATOR_NOT_AVAILABLE, so that the producer retries', async () => {
  const answer = verify('shop', 0)
  await turn()
  asked[0]!.answer('OPERATION_NOT_ATTEMPTED')
  expect(await answer).toEqual(['COORDINATOR_NOT_AVAILABLE'])
})

test.each([
  [
    'an answer that refuses everything',
    (it: Asked) => it.answer('NONE', 'NOT_COORDINATOR'),
    'NOT_COORDINATOR',
  ],
  ['no answer', (it: Asked) => it.fail(new Error('lost')), 'NETWORK_EXCEPTION'],
  [
    'a coordinator that has gone',
    (it: Asked) => it.fail(new KafkaError('BROKER_NOT_AVAILABLE', 'gone')),
    'COORDINATOR_NOT_AVAILABLE',
  ],
] as const)(
  '%s gives every partition an error, and does not stop the next request',
  async (_, end, error) => {
    const answer = verify('shop', 0, { partitions: [0, 1].map((partition) => ({ topic: 't', partition })) })
    await turn()
    end(asked[0]!)
    expect(await answer).toEqual([error, error])
    const next = verify('shop', 0)
    await turn()
    asked[1]!.answer('NONE')
    expect(await next).toEqual(['NONE'])
  },
)

test('answers COORDINATOR_NOT_AVAILABLE without a request if there is no coordinator', async () => {
  metadata.setBrokers(2)
  expect(await verify('shop', 0)).toEqual(['COORDINATOR_NOT_AVAILABLE'])
  metadata.setTopics()
  expect(await verify('app', 0)).toEqual(['COORDINATOR_NOT_AVAILABLE'])
  expect(asked).toEqual([])
})
