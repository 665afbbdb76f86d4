/**
 * A producer with a transactional id, with one method for each step of the protocol. It finds its coordinator and
 * repeats requests after temporary errors. Any other error means either that the transaction can only be aborted, or
 * that the producer has to start again. In transaction version 2 (KIP-890) a write adds the partition to the
 * transaction, and each transaction has its own epoch.
 */
import { AddOffsetsToTxn } from '../../../common/protocol/apis/add-offsets-to-txn.ts'
import { AddPartitionsToTxn } from '../../../common/protocol/apis/add-partitions-to-txn.ts'
import { EndTxn } from '../../../common/protocol/apis/end-txn.ts'
import { InitProducerId } from '../../../common/protocol/apis/init-producer-id.ts'
import { Produce } from '../../../common/protocol/apis/produce.ts'
import { TxnOffsetCommit } from '../../../common/protocol/apis/txn-offset-commit.ts'
import { type ErrorName, errorName } from '../../../common/protocol/errors.ts'
import type { RequestToSend } from '../../../common/protocol/schema.ts'
import { encodeBatch } from '../../../common/protocol/record-codec.ts'
import type { Client } from '../client.ts'
import { Coordinator } from '../coordinators.ts'
import type { Assignment } from '../groups/membership.ts'
import type { Story } from '../story.ts'
import { PASSING } from '../workload.ts'
import type { World } from '../world.ts'

/** The transaction timeout at the coordinator, and the time after which the producer gives up. */
export const TRANSACTION_TIMEOUT_MS = 6_000
const PRODUCE_TIMEOUT_MS = 3_000
const RETRY_MS = 100
const LATE_ONE_IN = 6
const LATE_MS = 2_000

/** 'abortable': the transaction can only be aborted. 'lost': the producer cannot go on, and only a new one may. */
export type Outcome = 'done' | 'abortable' | 'lost'

const ASK_AGAIN = new Set<ErrorName>([
  ...PASSING,
  'NOT_COORDINATOR',
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'CONCURRENT_TRANSACTIONS',
  'NETWORK_EXCEPTION',
  // The batch follows one that was refused, or the leader has not yet seen the marker of the last transaction.
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
])
const ABORTABLE = new Set<ErrorName>([
  'TRANSACTION_ABORTABLE',
  'ILLEGAL_GENERATION',
  'UNKNOWN_MEMBER_ID',
  'STALE_MEMBER_EPOCH',
  'REBALANCE_IN_PROGRESS',
  'UNKNOWN_PRODUCER_ID',
])
const LOSING = new Set<ErrorName>([
  'PRODUCER_FENCED',
  'INVALID_PRODUCER_EPOCH',
  'INVALID_PRODUCER_ID_MAPPING',
  'INVALID_TXN_STATE',
])

export interface TransactionalProducerOptions {
  readonly world: World
  readonly client: Client
  readonly story: Story
  readonly transactionalId: string
  /** Distinguishes this producer from others with its transactional id. */
  readonly name: string
  /** The transaction version of the producer. */
  readonly version: 1 | 2
}

/** A topic, by the name and the id that Produce needs. */
export interface Output {
  readonly name: string
  readonly topicId: string
}

export class TransactionalProducer {
  readonly #o: TransactionalProducerOptions
  readonly #coordinator: Coordinator
  #id = -1
  #epoch = -1
  /** Keyed by partition. All partitions belong to one topic. */
  #sequences = new Map<number, number>()
  #deadlineMs = 0
  #isDead = false

  constructor(options: TransactionalProducerOptions) {
    this.#o = options
    const { transactionalId: key, name: lane } = options
    this.#coordinator = new Coordinator({ ...options, kind: 'transaction', key, lane })
  }

  get #versionIs2(): boolean {
    return this.#o.version === 2
  }

  /** Grows with each producer of the transactional id. */
  get generation(): number {
    return this.#id * 2 ** 16 + this.#epoch
  }

  /** Stops the producer. The brokers may still carry out its last requests. */
  die(): void {
    this.#isDead = true
  }

  /** Takes over the transactional id. The coordinator fences the former producer and aborts its open transaction. */
  async init(): Promise<Outcome> {
    const { transactionalId } = this.#o
    this.#deadlineMs = this.#o.world.nowMs + TRANSACTION_TIMEOUT_MS
    return this.#untilDone('begin', async () => {
      const request = { transactionalId, transactionTimeoutMs: TRANSACTION_TIMEOUT_MS }
      const response = await this.#coordinator.ask(InitProducerId, 4, request)
      if (response?.errorCode === 0) this.#became(response.producerId, response.producerEpoch)
      return this.#errorOf(response)
    })
  }

  #became(id: number, epoch: number): void {
    if (id === this.#id && epoch === this.#epoch) return
    this.#id = id
    this.#epoch = epoch
    this.#sequences = new Map()
  }

  /** Begins a transaction. The coordinator learns of it with the first write. */
  begin(): void {
    this.#deadlineMs = this.#o.world.nowMs + TRANSACTION_TIMEOUT_MS
  }

  /** Transaction version 2 leaves this step out. */
  async addPartitions({ name }: Output, partitions: readonly number[]): Promise<Outcome> {
    if (this.#versionIs2) return 'done'
    return this.#untilDone('add partitions', async () => {
      const response = await this.#coordinator.ask(AddPartitionsToTxn, 3, {
        v3AndBelowTransactionalId: this.#o.transactionalId,
        v3AndBelowProducerId: this.#id,
        v3AndBelowProducerEpoch: this.#epoch,
        v3AndBelowTopics: [{ name, partitions }],
      })
      const results = response?.resultsByTopicV3AndBelow?.[0]?.resultsByPartition
      return this.#worst(results?.map(({ partitionErrorCode }) => partitionErrorCode))
    })
  }

  /** Writes one batch to one partition. */
  async write({ name, topicId }: Output, index: number, values: readonly string[]): Promise<Outcome> {
    const { client, transactionalId } = this.#o
    const sequence = this.#sequences.get(index) ?? 0
    const timestamp = client.process.clock.now()
    const records = encodeBatch(
      // Each record has its own key, so compaction removes no record.
      values.map((value) => ({ timestamp, key: Buffer.from(value), value: Buffer.from(value) })),
      {
        producerId: this.#id,
        producerEpoch: this.#epoch,
        baseSequence: sequence,
        isTransactional: true,
      },
    )
    const request = {
      acks: -1,
      timeoutMs: PRODUCE_TIMEOUT_MS - 1_000,
      transactionalId,
      topicData: [{ name, topicId, partitionData: [{ index, records }] }],
    }
    const version = this.#versionIs2 ? 13 : 11
    const outcome = await this.#untilDone(`write ${values.join(', ')}`, async () => {
      const leader = await client.leaderOf(topicId, index)
      if (leader === undefined) return undefined
      const lane = this.#o.name
      const { brokerId } = leader
      const response = await client.send(lane, brokerId, Produce, version, request, PRODUCE_TIMEOUT_MS)
      const answer = response?.responses[0]?.partitionResponses[0]
      return answer && errorName(answer.errorCode)
    })
    this.#sequences.set(index, sequence + values.length)
    return outcome
  }

  /** Transaction version 2 leaves this step out. */
  async addOffsets(groupId: string): Promise<Outcome> {
    if (this.#versionIs2) return 'done'
    return this.#untilDone('add offsets', async () => {
      const { transactionalId } = this.#o
      const [producerId, producerEpoch] = [this.#id, this.#epoch]
      const request = { transactionalId, producerId, producerEpoch, groupId }
      return this.#errorOf(await this.#coordinator.ask(AddOffsetsToTxn, 4, request))
    })
  }

  /** Commits offsets as a member of the group. */
  async commitOffsets(
    group: Coordinator,
    { groupId, topic }: { readonly groupId: string; readonly topic: string },
    { memberId, generation }: Assignment,
    offsets: ReadonlyMap<number, number>,
  ): Promise<Outcome> {
    const partitions = [...offsets].map(([partitionIndex, committedOffset]) => ({
      partitionIndex,
      committedOffset,
      committedMetadata: '',
    }))
    const request = {
      transactionalId: this.#o.transactionalId,
      groupId,
      producerId: this.#id,
      producerEpoch: this.#epoch,
      generationId: generation,
      memberId,
      topics: [{ name: topic, partitions }],
    }
    return this.#untilDone('commit offsets', async () => {
      const response = await group.ask(TxnOffsetCommit, this.#versionIs2 ? 5 : 4, request)
      const error = this.#worst(response?.topics[0]?.partitions.map(({ errorCode }) => errorCode))
      if (error !== undefined) group.told(error)
      return error
    })
  }

  /** 'lost': the outcome is unknown, or another producer has decided it. */
  async end(committed: boolean): Promise<Outcome> {
    const { transactionalId, world } = this.#o
    if (!committed) this.#deadlineMs = world.nowMs + TRANSACTION_TIMEOUT_MS
    return this.#untilDone(committed ? 'commit' : 'abort', async () => {
      const [producerId, producerEpoch] = [this.#id, this.#epoch]
      const request = { transactionalId, producerId, producerEpoch, committed }
      const response = await this.#coordinator.ask(EndTxn, this.#versionIs2 ? 5 : 4, request)
      if (response?.errorCode === 0 && this.#versionIs2) {
        this.#sendLate(request)
        this.#became(response.producerId, response.producerEpoch)
      }
      return this.#errorOf(response)
    })
  }

  /**
   * Sends the request again after its answer, when another transaction may be open. Only transaction version 2 survives
   * this. In version 1 every broker would end the other transaction, because the requests look alike.
   */
  #sendLate(request: RequestToSend<typeof EndTxn>): void {
    const { world, transactionalId: key, name } = this.#o
    if (world.random() * LATE_ONE_IN >= 1) return
    const coordinator = new Coordinator({ ...this.#o, kind: 'transaction', key, lane: `late ${name}` })
    world.after(world.random() * LATE_MS, () => void coordinator.ask(EndTxn, 5, request))
  }

  #errorOf(response: { readonly errorCode: number } | undefined): ErrorName | undefined {
    return response && errorName(response.errorCode)
  }

  /** The first error, or NONE. */
  #worst(codes: readonly number[] | undefined): ErrorName | undefined {
    return codes && errorName(codes.find((code) => code !== 0) ?? 0)
  }

  /** Repeats the attempt until it succeeds, fails for good, or the transaction times out. */
  async #untilDone(what: string, attempt: () => Promise<ErrorName | undefined>): Promise<Outcome> {
    const { world, story, name } = this.#o
    while (world.nowMs < this.#deadlineMs && !this.#isDead) {
      const error = await attempt()
      if (error === 'NONE') return 'done'
      if (error !== undefined) {
        if (ABORTABLE.has(error)) return 'abortable'
        if (LOSING.has(error)) return 'lost'
        if (!ASK_AGAIN.has(error)) story.violation(`${name}: ${what}: ${error}`)
        this.#coordinator.told(error)
      }
      await world.sleep(RETRY_MS)
    }
    return 'lost'
  }
}
