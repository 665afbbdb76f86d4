/**
 * The transactions of one producer.
 *
 *   new ─init─> ready ─begin─> open ─commit─> committing ─> ready        any state ─> fatal
 *                               │                 │
 *                               └──> abortable <──┘         open, abortable ─abort─> aborting ─> ready
 *
 * A commit or an abort that times out keeps its state, because its outcome is unknown. Only the same call may follow.
 *
 * In version 1 of the protocol, the producer tells the coordinator each partition and group before it writes there. In
 * version 2 (KIP-890), the brokers do that, and each end of a transaction gives the producer a new epoch.
 */
import { AddOffsetsToTxn } from '../../common/protocol/apis/add-offsets-to-txn.ts'
import { AddPartitionsToTxn } from '../../common/protocol/apis/add-partitions-to-txn.ts'
import { EndTxn } from '../../common/protocol/apis/end-txn.ts'
import { InitProducerId } from '../../common/protocol/apis/init-producer-id.ts'
import { TxnOffsetCommit } from '../../common/protocol/apis/txn-offset-commit.ts'
import { type ErrorName, KafkaError } from '../../common/protocol/errors.ts'
import { byTopic } from '../admin/leaders.ts'
import type { Cluster, CoordinatorKind, TopicPartition } from '../cluster.ts'
import type { Connection, RequestOptions } from '../connection.ts'
import { checked, errorOf } from '../errors.ts'
import type { Settings } from './options.ts'
import type { PartitionQueue } from './partition-queue.ts'
import { type Identity, NO_IDENTITY, type Outbox, PRODUCE_BY_NAME, type Session } from './session.ts'

export type TransactionState = 'new' | 'ready' | 'open' | 'abortable' | 'committing' | 'aborting' | 'fatal'

export interface OffsetToCommit extends TopicPartition {
  /** The offset of the next record to read. */
  readonly offset: number
  readonly leaderEpoch?: number | undefined
  readonly metadata?: string | null | undefined
}

/** The consumer whose offsets are committed. With its generation, the group refuses a member that it has replaced (KIP-447). */
export interface GroupMember {
  readonly groupId: string
  readonly generationId?: number | undefined
  readonly memberId?: string | undefined
  readonly groupInstanceId?: string | null | undefined
}

/** A Consumer. Unlike its metadata, it can give its next generation if a rebalance ends while the offsets are on their way. */
export interface LiveMember {
  groupMetadata(): GroupMember
  mayCommitAgain(error: KafkaError, sentAs: GroupMember): boolean
}

/** After these errors, the producer cannot go on. */
const FATAL: readonly ErrorName[] = [
  'PRODUCER_FENCED',
  'INVALID_PRODUCER_ID_MAPPING',
  'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
  'CLUSTER_AUTHORIZATION_FAILED',
  'UNSUPPORTED_VERSION',
]
const NEXT_STEP: Readonly<Record<Exclude<TransactionState, 'fatal'>, string>> = {
  new: 'No transaction is open. Await begin() first.',
  ready: 'No transaction is open. Await begin() first.',
  open: 'A transaction is open. Call commit() or abort() first.',
  abortable: 'The transaction has failed. Call abort() first.',
  committing: 'The commit has not ended. Await it, or call commit() again if it timed out.',
  aborting: 'The abort has not ended. Await it, or call abort() again if it timed out.',
}

export class Transactions implements Session {
  state: TransactionState = 'new'
  /** Counts the transactions that have begun. */
  number = 0
  readonly #cluster: Cluster
  readonly #settings: Settings
  readonly #outbox: Outbox
  readonly #id: string
  #identity = NO_IDENTITY
  #version: 1 | 2 = 1
  #failure: KafkaError | undefined
  /** The coordinator may know of the transaction. */
  #hasBegun = false
  /** Records have failed, so the sequences have gaps. Or an EndTxn may still arrive, and would end the next transaction. */
  #needsEpoch = false
  readonly #added = new Set<PartitionQueue>()
  readonly #toAdd = new Set<PartitionQueue>()
  /** The end of the last step. Steps that ask a coordinator run one after another. */
  #lastStep: Promise<unknown> = Promise.resolve()
  /** The commit or abort that is under way. */
  #ending: Promise<void> | undefined

  constructor(cluster: Cluster, settings: Settings, outbox: Outbox) {
    this.#cluster = cluster
    this.#settings = settings
    this.#outbox = outbox
    this.#id = settings.transactionalId!
  }

  /** From version 12 on, a Produce adds its partitions to the transaction. */
  get produceVersions(): RequestOptions {
    return this.#version === 2 ? { ...PRODUCE_BY_NAME, minVersion: 12 } : { maxVersion: 11 }
  }

  /** Why the transaction cannot be committed. */
  get failure(): KafkaError | undefined {
    return this.#failure
  }

  identityFor(queue: PartitionQueue): Identity | undefined {
    if (this.#failure !== undefined) return undefined
    this.#hasBegun = true
    if (this.#version === 2 || this.#added.has(queue)) return this.#identity
    if (this.#toAdd.size === 0) void this.#step(() => this.#addPartitions())
    this.#toAdd.add(queue)
    return undefined
  }

  /** Throws unless the state is one of `allowed`. After a failure, it throws that failure. */
  expect(...allowed: TransactionState[]): void {
    if (allowed.includes(this.state)) return
    if (this.state === 'fatal' || (this.state === 'abortable' && allowed.includes('open')))
      throw this.#failure!
    throw new KafkaError('INVALID_TXN_STATE', NEXT_STEP[this.state])
  }

  /** A record or a step has failed, so the transaction cannot be committed. */
  fail(error: KafkaError): void {
    this.#needsEpoch = true
    const isFatal = FATAL.includes(error.error)
    if (this.state === 'fatal' || (this.#failure !== undefined && !isFatal)) return
    this.state = isFatal ? 'fatal' : 'abortable'
    this.#failure = error
    // The caller may be in the middle of the records that this fails.
    queueMicrotask(() => this.#outbox.failAll(error))
  }

  init(): Promise<void> {
    return this.#step(async () => {
      if (this.state === 'fatal') throw this.#failure!
      if (this.state !== 'new') return
      await this.#newEpoch()
      this.state = 'ready'
    })
  }

  async begin(): Promise<void> {
    if (this.state === 'new') await this.init()
    this.expect('ready')
    this.state = 'open'
    this.number += 1
  }

  async sendOffsets(offsets: readonly OffsetToCommit[], group: GroupMember | LiveMember): Promise<void> {
    this.expect('open')
    if (offsets.length === 0) return
    const member =
      'mayCommitAgain' in group ? group : { groupMetadata: () => group, mayCommitAgain: () => false }
    await this.#step(async () => {
      if (this.#failure !== undefined) throw this.#failure
      this.#hasBegun = true
      try {
        if (this.#version === 1) await this.#addGroup(member.groupMetadata().groupId)
        await this.#commitOffsets(offsets, member)
      } catch (error) {
        this.fail(error as KafkaError)
        throw error
      }
    })
  }

  /** `flush` resolves when all records are settled. */
  async commit(flush: () => Promise<void>): Promise<void> {
    this.expect('open', 'committing')
    this.state = 'committing'
    return this.#endOnce(async () => {
      await flush()
      await this.#lastStep
      if (this.#failure !== undefined) throw this.#failure
      await this.#end(true)
    })
  }

  /** `landed` resolves when no batch is in flight. */
  async abort(landed: () => Promise<void>): Promise<void> {
    // A commit that has met a failure ends by itself.
    if (this.state === 'abortable' && this.#ending !== undefined) await this.ended()
    this.expect('open', 'abortable', 'aborting')
    this.state = 'aborting'
    this.#failure ??= new KafkaError('TRANSACTION_ABORTABLE', 'The transaction was aborted.')
    this.#outbox.failAll(this.#failure)
    return this.#endOnce(async () => {
      await landed()
      await this.#lastStep
      this.expect('aborting')
      await this.#end(false)
    })
  }

  /** Resolves when no commit or abort is under way. */
  async ended(): Promise<void> {
    await this.#ending?.catch(() => undefined)
  }

  #endOnce(end: () => Promise<void>): Promise<void> {
    return (this.#ending ??= end().finally(() => (this.#ending = undefined)))
  }

  async #end(committed: boolean): Promise<void> {
    try {
      if (this.#hasBegun) await this.#endAtCoordinator(committed)
      this.#hasBegun = false
      if (this.#needsEpoch && this.#version === 1) await this.#newEpoch()
    } catch (thrown) {
      const error = thrown as KafkaError
      if (error.retriable) throw error
      this.state = committed && error.error === 'TRANSACTION_ABORTABLE' ? 'abortable' : 'fatal'
      throw (this.#failure = error)
    }
    this.#added.clear()
    this.#needsEpoch = false
    this.#failure = undefined
    this.state = 'ready'
  }

  async #endAtCoordinator(committed: boolean): Promise<void> {
    const request = { ...this.#signature(), committed }
    const versions = this.#version === 2 ? { minVersion: 5 } : { maxVersion: 4 }
    let unanswered = 0
    const next = await this.#ask('EndTxn', async (coordinator) => {
      unanswered += 1
      const response = await coordinator.request(EndTxn, request, versions)
      unanswered -= 1
      if (errorOf(response)?.error !== 'INVALID_TXN_STATE') return checked(response)
      // If no partition could be added, the coordinator has nothing to abort.
      if (!committed && this.#version === 1) return response
      if (!committed || this.#version === 1) throw errorOf(response)!
      // An abort gets the epoch that the coordinator's own abort has begun.
      const why = `It may have been open for more than ${this.#settings.transactionTimeoutMs} ms.`
      throw new KafkaError('TRANSACTION_ABORTABLE', `The coordinator has aborted the transaction. ${why}`)
    }).finally(() => (this.#needsEpoch ||= unanswered > 0))
    if (this.#version === 2) this.#identity = next
  }

  /** The first call fences earlier producers, and ends the transaction that they have left open. */
  async #newEpoch(): Promise<void> {
    const { transactionTimeoutMs, maxTransactionVersion } = this.#settings
    const request = { ...this.#signature(), transactionTimeoutMs }
    const [identity, { finalizedFeatures }] = await this.#ask('InitProducerId', async (coordinator) => {
      return [
        checked(await coordinator.request(InitProducerId, request)),
        await coordinator.versions(),
      ] as const
    })
    const offered = finalizedFeatures.find(({ name }) => name === 'transaction.version')?.maxVersionLevel ?? 0
    this.#identity = identity
    this.#version = Math.min(offered, maxTransactionVersion) >= 2 ? 2 : 1
  }

  async #addPartitions(): Promise<void> {
    const queues = [...this.#toAdd]
    const request = {
      v3AndBelowTransactionalId: this.#id,
      v3AndBelowProducerId: this.#identity.producerId,
      v3AndBelowProducerEpoch: this.#identity.producerEpoch,
      v3AndBelowTopics: byTopic(queues, ({ partition }) => partition),
    }
    try {
      await this.#ask('AddPartitionsToTxn', async (coordinator) => {
        const response = await coordinator.request(AddPartitionsToTxn, request, { maxVersion: 3 })
        const results = response.resultsByTopicV3AndBelow.flatMap((topic) => topic.resultsByPartition)
        checkAll(results.map(({ partitionErrorCode }) => partitionErrorCode))
      })
      for (const queue of queues) this.#added.add(queue)
    } catch (error) {
      this.fail(error as KafkaError)
    }
    // The next pass of the sender asks again for the partitions that have come meanwhile.
    this.#toAdd.clear()
    this.#outbox.wake()
  }

  #addGroup(groupId: string): Promise<void> {
    return this.#ask('AddOffsetsToTxn', async (coordinator) => {
      checked(await coordinator.request(AddOffsetsToTxn, { ...this.#signature(), groupId }))
    })
  }

  #commitOffsets(offsets: readonly OffsetToCommit[], member: LiveMember): Promise<void> {
    const { groupId } = member.groupMetadata()
    const topics = byTopic(offsets, ({ partition, offset, leaderEpoch = -1, metadata = '' }) => ({
      partitionIndex: partition,
      committedOffset: offset,
      committedLeaderEpoch: leaderEpoch,
      committedMetadata: metadata,
    }))
    const signature = this.#signature()
    const versions = this.#version === 2 ? { minVersion: 5 } : { maxVersion: 4 }
    const commit = async (coordinator: Connection): Promise<void> => {
      const sentAs = member.groupMetadata()
      const { generationId = -1, memberId = '', groupInstanceId = null } = sentAs
      const request = { ...signature, groupId, generationId, memberId, groupInstanceId, topics }
      const response = await coordinator.request(TxnOffsetCommit, request, versions)
      try {
        checkAll(response.topics.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode)))
      } catch (error) {
        if (!member.mayCommitAgain(error as KafkaError, sentAs)) throw error
        throw new KafkaError('COORDINATOR_LOAD_IN_PROGRESS', `Group ${groupId} is rebalancing.`)
      }
    }
    return this.#ask('TxnOffsetCommit', commit, 'group', groupId)
  }

  #signature(): Identity & { transactionalId: string } {
    const { producerId, producerEpoch } = this.#identity
    return { transactionalId: this.#id, producerId, producerEpoch }
  }

  #step(run: () => Promise<void>): Promise<void> {
    const step = this.#lastStep.then(run)
    this.#lastStep = step.catch(() => undefined)
    return step
  }

  /** `use` must change no state, because it may still run after the call has timed out. */
  async #ask<T>(
    what: string,
    use: (coordinator: Connection) => Promise<T>,
    kind: CoordinatorKind = 'transaction',
    key = this.#id,
  ): Promise<T> {
    const cluster = this.#cluster
    const attempt = (): Promise<T> =>
      cluster.withCoordinator(kind, key, (address) => use(cluster.connection(address)))
    try {
      return await cluster.retry(what, attempt, {
        timeoutMs: this.#settings.maxBlockMs,
        signal: this.#outbox.signal,
      })
    } catch (error) {
      if (!(error instanceof KafkaError)) throw new KafkaError('INVALID_REQUEST', `${what}: ${String(error)}`)
      // Older coordinators say INVALID_PRODUCER_EPOCH for a fenced producer.
      const isFenced =
        error.error === 'PRODUCER_FENCED' ||
        (error.error === 'INVALID_PRODUCER_EPOCH' && kind === 'transaction')
      if (!isFenced) throw error
      throw new KafkaError(
        'PRODUCER_FENCED',
        `A newer producer has the transactional id ${this.#id}, or a transaction was open for more than ${this.#settings.transactionTimeoutMs} ms. Close this producer.`,
      )
    }
  }
}

/** Throws the error that matters most among those of several partitions. */
function checkAll(errorCodes: readonly number[]): void {
  const errors = errorCodes.flatMap((errorCode) => errorOf({ errorCode }) ?? [])
  const causes = errors.filter(({ error }) => error !== 'OPERATION_NOT_ATTEMPTED')
  const error = causes.find(({ retriable }) => !retriable) ?? causes[0] ?? errors[0]
  if (error !== undefined) throw error
}
