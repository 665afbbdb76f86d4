/** Requests of transactional producers, of their coordinators, and of tools that inspect transactions. */
import { AddOffsetsToTxn } from '../../../common/protocol/apis/add-offsets-to-txn.ts'
import { AddPartitionsToTxn } from '../../../common/protocol/apis/add-partitions-to-txn.ts'
import { DescribeProducers } from '../../../common/protocol/apis/describe-producers.ts'
import { DescribeTransactions } from '../../../common/protocol/apis/describe-transactions.ts'
import { EndTxn } from '../../../common/protocol/apis/end-txn.ts'
import { Fetch } from '../../../common/protocol/apis/fetch.ts'
import { InitProducerId } from '../../../common/protocol/apis/init-producer-id.ts'
import { ListOffsets } from '../../../common/protocol/apis/list-offsets.ts'
import { ListTransactions } from '../../../common/protocol/apis/list-transactions.ts'
import { OffsetFetch } from '../../../common/protocol/apis/offset-fetch.ts'
import { Produce } from '../../../common/protocol/apis/produce.ts'
import { TxnOffsetCommit } from '../../../common/protocol/apis/txn-offset-commit.ts'
import { WriteTxnMarkers } from '../../../common/protocol/apis/write-txn-markers.ts'
import type { RequestToSend } from '../../../common/protocol/schema.ts'
import { batchOfTexts } from '../../support/records.ts'
import { ask, eventually, type Step, untilItShows } from '../case.ts'

export const TOPIC = 'transacted'
export const T0 = 1_700_000_000_000
export const LONG = 't'.repeat(300)
/** A producer id that no broker has given out. */
export const STRANGER = { producerId: 987_654, producerEpoch: 0 }

export interface Producer {
  readonly producerId?: number
  readonly producerEpoch?: number
}

/** The producer that the last answer named. `epochs` is added to its epoch, and `given` overrides its fields. */
export function producerOf(
  scene: { producerId: number; producerEpoch: number },
  given: Producer,
  epochs = 0,
): Required<Producer> {
  return { producerId: scene.producerId, producerEpoch: scene.producerEpoch + epochs, ...given }
}

export function init(
  transactionalId: string | null,
  rest: Partial<RequestToSend<typeof InitProducerId>> = {},
  version = 5,
): Step {
  return eventually(ask(InitProducerId, version, { transactionalId, transactionTimeoutMs: 60_000, ...rest }))
}

/** Sends InitProducerId again, with the present producer id and epoch. */
export function initAgain(transactionalId: string, epochs = 0, version = 5): Step {
  return eventually(
    ask(InitProducerId, version, (scene) => ({
      transactionalId,
      transactionTimeoutMs: 60_000,
      ...producerOf(scene, {}, epochs),
    })),
  )
}

export interface Added {
  readonly topic?: string
  readonly partitions?: number[]
  readonly producer?: Producer
  readonly epochs?: number
  readonly version?: number
}

export function add(transactionalId: string, o: Added = {}): Step {
  const { topic = TOPIC, partitions = [0], producer = {}, epochs = 0, version = 3 } = o
  return ask(AddPartitionsToTxn, version, (scene) => {
    const { producerId, producerEpoch } = producerOf(scene, producer, epochs)
    return {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: [{ name: topic, partitions }],
    }
  })
}

/** The request with which a broker verifies that a transaction has the partitions. */
export function verify(transactionalIds: string[], o: Added & { verifyOnly?: boolean } = {}): Step {
  const { topic = TOPIC, partitions = [0], producer = {}, epochs = 0, version = 5, verifyOnly = true } = o
  return ask(AddPartitionsToTxn, version, (scene) => ({
    transactions: transactionalIds.map((transactionalId) => ({
      transactionalId,
      ...producerOf(scene, producer, epochs),
      verifyOnly,
      topics: [{ name: topic, partitions }],
    })),
  }))
}

export function addOffsets(transactionalId: string, groupId: string, o: Added = {}): Step {
  const { producer = {}, epochs = 0, version = 3 } = o
  return ask(AddOffsetsToTxn, version, (scene) => ({
    transactionalId,
    groupId,
    ...producerOf(scene, producer, epochs),
  }))
}

export function end(transactionalId: string, committed: boolean, o: Added = {}): Step {
  const { producer = {}, epochs = 0, version = 3 } = o
  return eventually(
    ask(EndTxn, version, (scene) => ({ transactionalId, committed, ...producerOf(scene, producer, epochs) })),
  )
}

export interface Written extends Added {
  readonly index?: number
  readonly baseSequence?: number
  readonly isTransactional?: boolean
}

/** Writes one batch of two records. */
export function write(transactionalId: string | null, o: Written = {}): Step {
  const { topic = TOPIC, index = 0, baseSequence = 0, isTransactional = true } = o
  const { producer = {}, epochs = 0, version = 11 } = o
  return ask(Produce, version, (scene) => ({
    transactionalId,
    acks: -1,
    timeoutMs: 5000,
    topicData: [
      {
        name: topic,
        partitionData: [
          {
            index,
            records: batchOfTexts(['x', 'y'], {
              timestamp: T0,
              ...producerOf(scene, producer, epochs),
              baseSequence,
              isTransactional,
            }),
          },
        ],
      },
    ],
  }))
}

export function commitOffset(
  transactionalId: string,
  groupId: string,
  rest: Partial<RequestToSend<typeof TxnOffsetCommit>> = {},
  version = 3,
): Step {
  return ask(TxnOffsetCommit, version, (scene) => ({
    transactionalId,
    groupId,
    ...producerOf(scene, {}),
    memberId: '',
    topics: [
      { name: TOPIC, partitions: [{ partitionIndex: 0, committedOffset: 9, committedMetadata: 'm' }] },
    ],
    ...rest,
  }))
}

export function offsetsOf(name: string, partitionIndex: number, committedMetadata: string | null = '') {
  return { topics: [{ name, partitions: [{ partitionIndex, committedOffset: 1, committedMetadata }] }] }
}

export function stableOffsets(groupId: string, requireStable = true): Step {
  return ask(OffsetFetch, 7, { groupId, topics: [{ name: TOPIC, partitionIndexes: [0] }], requireStable })
}

export function describe(transactionalIds: string[]): Step {
  return ask(DescribeTransactions, 0, { transactionalIds })
}

/** Waits until the transaction has this state, which it gets when its markers are written. */
export function ended(transactionalId: string, state: string): Step {
  return untilItShows(state, describe([transactionalId]))
}

export function list(filters: Partial<RequestToSend<typeof ListTransactions>> = {}, version = 2): Step {
  return ask(ListTransactions, version, { stateFilters: [], producerIdFilters: [], ...filters })
}

export function mark(o: Added & { committed?: boolean; coordinatorEpoch?: number } = {}): Step {
  const { topic = TOPIC, partitions = [0], producer = {}, epochs = 0, version = 1 } = o
  return ask(WriteTxnMarkers, version, (scene) => ({
    markers: [
      {
        ...producerOf(scene, producer, epochs),
        transactionResult: o.committed ?? true,
        topics: [{ name: topic, partitionIndexes: partitions }],
        coordinatorEpoch: o.coordinatorEpoch ?? 0,
      },
    ],
  }))
}

export function read(topic: string, isolationLevel: number): Step {
  return ask(Fetch, 12, {
    maxWaitMs: 0,
    minBytes: 1,
    isolationLevel,
    topics: [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 100_000 }] }],
  })
}

export function latest(topic: string, isolationLevel: number): Step {
  return ask(ListOffsets, 7, {
    replicaId: -1,
    isolationLevel,
    topics: [{ name: topic, partitions: [{ partitionIndex: 0, timestamp: -1 }] }],
  })
}

export function producersOf(name: string): Step {
  return ask(DescribeProducers, 0, { topics: [{ name, partitionIndexes: [0] }] })
}
