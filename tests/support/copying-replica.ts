/**
 * Replicas of one compacted partition, on logs in memory. One replica leads. The others copy it as brokers
 * do, through its real request handlers, until they are cut off.
 */
import type { RequestContext } from '../../broker/handlers/context.ts'
import { FetchSessions } from '../../broker/handlers/support/fetch-sessions.ts'
import { fetch } from '../../broker/handlers/fetch.ts'
import { listOffsets } from '../../broker/handlers/list-offsets.ts'
import { Traffic } from '../../broker/handlers/support/traffic.ts'
import { RequestBudget } from '../../broker/handlers/support/request-budget.ts'
import type { BrokerRegistration } from '../../broker/metadata/image.ts'
import { ByteReader } from '../../common/protocol/reader.ts'
import { encodeBatch } from '../../common/protocol/record-codec.ts'
import type { AnyApi, DecodedResponse, RequestToSend } from '../../common/protocol/schema.ts'
import { ByteWriter } from '../../common/protocol/writer.ts'
import { FollowerFetcher, type LeaderConnection } from '../../broker/replication/follower-fetcher.ts'
import { Partition } from '../../broker/replication/partition.ts'
import { replicationThrottles } from '../../broker/replication/replication-throttle.ts'
import { BrokerClock } from '../../common/runtime/broker-clock.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { silentLogger } from '../../common/runtime/logger.ts'
import { ANONYMOUS, FULL_ACCESS } from '../../broker/security/access.ts'
import type { PartitionLog } from '../../broker/storage/log/partition-log.ts'
import { CompactedLog, type Entry } from './compacted-log.ts'
import { TOPIC_ID } from './log-scene.ts'
import { LAG_MAX_MS, TestQuorum } from './replication-scene.ts'
import { waitUntil } from './wait-until.ts'

const REPLICAS = [1, 2, 3]

export class CopyingReplica {
  readonly id: number
  readonly scene = new CompactedLog()
  partition!: Partition
  #fetcher: FollowerFetcher | undefined
  /** The context for the handlers of Fetch and ListOffsets. */
  context!: RequestContext
  /** The offset at which each Fetch request to the leader began, in order. */
  readonly fetchedFrom: number[] = []
  /** The response that the leader is preparing for this replica. */
  #answer: Promise<unknown> = Promise.resolve()
  /** Releases the waiting request; undefined while none waits. */
  #release: (() => void) | undefined

  constructor(id: number) {
    this.id = id
  }

  async open(): Promise<this> {
    await this.scene.open()
    const { config, log } = this.scene
    // No broker is registered, so none joins the in-sync replicas, and the leader waits for no follower.
    const quorum = new TestQuorum()
    quorum.brokers.clear()
    const partition = new Partition({
      brokerId: this.id,
      log,
      highWatermark: 0,
      topicConfig: log.topicConfig,
      lagMaxMs: LAG_MAX_MS,
      metadata: quorum,
      clock: new BrokerClock(systemClock),
      logger: silentLogger,
    })
    this.partition = partition
    this.context = {
      apiVersion: 17,
      budget: new RequestBudget(true),
      identity: ANONYMOUS,
      access: FULL_ACCESS,
      brokerId: this.id,
      config,
      clock: new BrokerClock(systemClock),
      logger: silentLogger,
      metadata: { image: { topicNames: new Map([[TOPIC_ID, 't']]), brokers: new Map() } },
      replicas: { leader: () => partition, replica: () => partition },
      fetchSessions: new FetchSessions({ config, clock: new BrokerClock(systemClock), random: Math.random }),
      traffic: new Traffic(() => new Map()),
      quotas: { active: false, maxFetchBytes: () => Infinity },
      throttles: replicationThrottles(config, systemClock),
      signal: new AbortController().signal,
      lend: (sizeBytes: number) => Buffer.alloc(sizeBytes),
      responseBytesLeft: () => Infinity,
    } as unknown as RequestContext
    return this
  }

  get log(): PartitionLog {
    return this.scene.log
  }

  async #apply(leader: number, leaderEpoch: number, isr = [leader]): Promise<void> {
    await this.partition.apply({
      index: 0,
      replicas: REPLICAS,
      addingReplicas: [],
      removingReplicas: [],
      leader,
      leaderEpoch,
      isr,
      stateRevision: leaderEpoch,
      isrRevision: leaderEpoch,
    })
  }

  /** Makes this replica the leader. It is the only in-sync replica, unless `isr` is given. */
  async lead(leaderEpoch: number, isr?: number[]): Promise<void> {
    await this.cutOff()
    await this.#apply(this.id, leaderEpoch, isr)
  }

  /**
   * Follows the leader, which is the only in-sync replica, unless `isr` is given. With `stepwise`, each
   * `step` copies one batch.
   */
  async follow(
    leader: CopyingReplica,
    { stepwise = false, isr = [leader.id] }: { stepwise?: boolean; isr?: number[] } = {},
  ): Promise<void> {
    await this.cutOff()
    await this.#apply(leader.id, leader.partition.leaderEpoch, isr)
    const clock = new BrokerClock(systemClock)
    this.#fetcher = new FollowerFetcher({
      brokerId: this.id,
      brokerEpoch: () => 10 + this.id,
      leaderId: leader.id,
      leader: () => ({ id: leader.id, epoch: 10 + leader.id }) as BrokerRegistration,
      connect: () => this.#connectionTo(leader, stepwise),
      throttle: replicationThrottles(this.scene.config, clock).follower,
      settings: {
        waitMaxMs: 10,
        minBytes: 1,
        partitionMaxBytes: stepwise ? 1 : 1_000_000,
        responseMaxBytes: 10_000_000,
        backoffMs: 10,
      },
      clock,
      logger: silentLogger,
    })
    this.#fetcher.follow(this.partition)
  }

  #connectionTo(leader: CopyingReplica, stepwise: boolean): LeaderConnection {
    const cut = new AbortController()
    const isCut = new Promise<never>((_resolve, reject) =>
      cut.signal.addEventListener('abort', () => reject(new Error('cut off'))),
    )
    isCut.catch(() => {})
    return {
      request: async (api, version, request) => {
        if (stepwise) await Promise.race([isCut, new Promise<void>((resolve) => (this.#release = resolve))])
        if (api.name === 'Fetch') this.fetchedFrom.push(this.log.logEndOffset)
        const answer = leader.#answerTo(api, version, request)
        this.#answer = answer.catch(() => {})
        return Promise.race([isCut, answer])
      },
      close: async () => cut.abort(),
    }
  }

  async #answerTo<A extends AnyApi>(
    api: A,
    version: number,
    request: RequestToSend<A>,
  ): Promise<DecodedResponse<A>> {
    const asked = new ByteWriter()
    api.request.encode(version, request, asked)
    const decoded = api.request.decode(version, new ByteReader(asked.toBuffer()))
    const handler = (api.name === 'Fetch' ? fetch : listOffsets) as (
      request: unknown,
      context: RequestContext,
    ) => Promise<Parameters<typeof api.response.encode>[1]>
    const answer = new ByteWriter()
    api.response.encode(version, await handler(decoded, { ...this.context, apiVersion: version }), answer)
    return api.response.decode(version, new ByteReader(answer.toBuffer())) as DecodedResponse<A>
  }

  /** Lets the next request reach the leader. Resolves when the follower is about to send the one after it. */
  async step(): Promise<void> {
    await waitUntil(() => this.#release !== undefined, 'the follower asks')
    const release = this.#release!
    this.#release = undefined
    release()
    await waitUntil(() => this.#release !== undefined, 'the follower has taken over the answer')
  }

  async hasAllOf(leader: CopyingReplica): Promise<void> {
    const { log } = leader
    const isLevel = (): boolean =>
      this.log.logEndOffset === log.logEndOffset && this.log.highWatermark === log.highWatermark
    await waitUntil(isLevel, `replica ${this.id} has all that ${leader.id} has`)
  }

  /** Cuts the connection between this replica and its leader. */
  async cutOff(): Promise<void> {
    this.#release = undefined
    await this.#fetcher?.close()
    this.#fetcher = undefined
    await this.#answer
  }

  async write(...entries: Entry[]): Promise<void> {
    const timestamp = this.scene.clock.now()
    await this.append(
      encodeBatch(
        entries.map(({ key, value }) => ({
          timestamp,
          key: Buffer.from(key),
          value: value === null ? null : Buffer.from(value),
        })),
      ),
    )
  }

  async append(batch: Buffer, origin: 'client' | 'coordinator' = 'client'): Promise<void> {
    await this.partition.append(batch, { acks: 1, timeoutMs: 1000, origin })
  }

  /**
   * Closes the segments written so far, and compacts until `delete.retention.ms` has passed for all of them.
   */
  async forgetRemoved(): Promise<void> {
    for (let round = 0; round < 3; round++) {
      const { length } = this.log.segments()
      while (this.log.segments().length < length + 2) await this.write({ key: 'filler', value: 'x' })
      await this.log.flush()
      await this.scene.compact()
      this.scene.clock.advance(1000)
    }
  }

  async close(): Promise<void> {
    await this.cutOff()
    await this.partition.close()
    await this.scene.close()
  }
}
