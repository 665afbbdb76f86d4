/**
 * Repairs batches that this broker's disk has damaged, with the bytes of another replica (docs/design/storage.md).
 *
 * The broker does not scan for damage. Damage shows when a follower or a coordinator reports a damaged batch, or when a
 * read finds no batch where one must be. The log is checked first, because the bytes may also have changed on the
 * network. This broker stays leader during the repair, and the next reader gets the good batch. If the bytes of the
 * other replica do not fit, its broker becomes the leader.
 */
import type { ClusterMetadata } from '../metadata/cluster-metadata.ts'
import { withLeader } from '../metadata/controller-decisions.ts'
import type { BrokerRegistration } from '../metadata/image.ts'
import { hasReplica } from '../metadata/unavailable-replicas.ts'
import type { Peer } from '../network/peer.ts'
import { Fetch } from '../../common/protocol/apis/fetch.ts'
import { type BatchView, splitBatches } from '../../common/protocol/record-batch.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { type Damage, findDamage, replaceDamaged, restoreEpoch } from '../storage/log/damage.ts'
import type { Partition } from './partition.ts'
import { whenInMemory } from '../storage/cold-reads.ts'

/**
 * Version of requests between brokers. Raise it one release after every broker understands it, so that
 * rolling upgrades work.
 */
const FETCH_VERSION = 17
const TIMEOUT_MS = 10_000
/** Bytes to check, and to fetch, at a time. */
const MAX_BYTES = 1024 * 1024
/** After a failed repair, the partition is not checked again for this long in the same leader epoch. */
const PAUSE_MS = 10_000
/** The pause if this broker was elected again. Without one, damaged replicas would hand over to each other without rest. */
const ELECTED_PAUSE_MS = 500

export interface BatchRepairsOptions {
  readonly brokerId: number
  readonly metadata: Pick<ClusterMetadata, 'image' | 'changePartition'>
  readonly connect: (broker: BrokerRegistration) => Pick<Peer, 'request' | 'close'>
  readonly clock: Clock
  readonly logger: Logger
}

interface Look {
  /** When the last check failed. Infinity while one is running. */
  failedMs: number
  leaderEpoch: number
  /** Offset of the damage that was last logged as an error. */
  toldOffset: number
}

export class BatchRepairs {
  readonly #options: BatchRepairsOptions
  readonly #looks = new WeakMap<Partition, Look>()

  constructor(options: BatchRepairsOptions) {
    this.#options = options
  }

  /**
   * Starts a check because a read of `partition` from `offset` on failed or gave damaged records. Returns at
   * once if a check is running, or if one has failed a short time ago.
   */
  suspect(partition: Partition, offset: number): void {
    if (partition.log.hasTieredRecords && offset < partition.log.localStartOffset) return
    const { clock } = this.#options
    const { leaderEpoch } = partition
    const look = this.#looks.get(partition) ?? { failedMs: -Infinity, leaderEpoch, toldOffset: -1 }
    const pauseMs = leaderEpoch === look.leaderEpoch ? PAUSE_MS : ELECTED_PAUSE_MS
    if (clock.monotonicMs() < look.failedMs + pauseMs) return
    this.#looks.set(partition, look)
    look.failedMs = Infinity
    look.leaderEpoch = leaderEpoch
    void this.#mend(partition, offset, look).then((isMended) => {
      look.failedMs = isMended ? -Infinity : clock.monotonicMs()
    })
  }

  /** Resolves to whether anything was repaired. Never rejects. */
  async #mend(partition: Partition, offset: number, look: Look): Promise<boolean> {
    const { topic, index, log } = partition
    const fields = { topic, partition: index }
    try {
      const damage = await whenInMemory(() => (log.isUsable ? findDamage(log, offset, MAX_BYTES) : undefined))
      if (!log.isUsable) return false
      if (damage === undefined) {
        this.#options.logger.warn(
          { ...fields, offset },
          'a follower got a damaged batch that is whole in the log here: memory or the network may be failing',
        )
        return false
      }
      return await this.#replace(partition, damage, look)
    } catch (error) {
      this.#options.logger.warn(
        { ...fields, offset, error: log.failure(error) },
        'cannot mend a damaged batch',
      )
      return false
    }
  }

  async #replace(partition: Partition, damage: Damage, look: Look): Promise<boolean> {
    const fields = { topic: partition.topic, partition: partition.index, ...damage }
    const holders: number[] = []
    for (const broker of this.#otherReplicas(partition)) {
      const batches = await this.#fetch(broker, partition, damage.offset)
      if (batches.length === 0) continue
      holders.push(broker.id)
      if (!(await replaceDamaged(partition.log, damage, batches))) continue
      this.#options.logger.warn(
        { ...fields, from: broker.id },
        'mended a damaged batch with what another broker has: the disk may be failing',
      )
      return true
    }
    // The batches of the holders agree with this log's checkpoint of epochs, so it is right.
    if (holders.length > 0 && (await restoreEpoch(partition.log, damage))) {
      this.#options.logger.warn(fields, 'mended the damaged leader epoch of a batch: the disk may be failing')
      return true
    }
    const level = look.toldOffset === damage.offset ? 'debug' : 'error'
    look.toldOffset = damage.offset
    this.#options.logger[level]({ ...fields, holders }, holders.length > 0 ? COMPACTED : ALONE)
    await this.#handOver(partition, holders)
    return false
  }

  /**
   * Makes one of `holders` the leader, if one is in sync and its broker has disk space. From any other, the
   * controller would take the leadership back.
   */
  async #handOver({ topic, index, isLeader, state }: Partition, holders: readonly number[]): Promise<void> {
    const { brokers } = this.#options.metadata.image
    const next = holders.find((id) => state?.isr.includes(id) && !brokers.get(id)?.shortOfSpace)
    if (!isLeader || state === undefined || next === undefined) return
    try {
      await this.#options.metadata.changePartition(topic, state, withLeader(state, next, state.isr))
    } catch (error) {
      // This is not an error of the disk, so the log directory must stay online. The next check tries again.
      this.#options.logger.warn(
        { topic, partition: index, broker: next, error },
        'cannot hand a damaged partition to another leader: the quorum does not answer',
      )
    }
  }

  #otherReplicas({ state, topicId, index }: Partition): BrokerRegistration[] {
    const { brokers } = this.#options.metadata.image
    return (state?.replicas ?? []).flatMap((id) => {
      const broker = brokers.get(id)
      return id !== this.#options.brokerId && hasReplica(broker, topicId, index) ? broker : []
    })
  }

  /**
   * Fetches batches from `offset` on, up to the first one that is damaged or has another leader epoch than in
   * this log.
   */
  async #fetch(
    broker: BrokerRegistration,
    { topicId, index, log }: Partition,
    offset: number,
  ): Promise<BatchView[]> {
    const peer = this.#options.connect(broker)
    try {
      const asked = { partition: index, fetchOffset: offset, partitionMaxBytes: MAX_BYTES, wantsSealed: true }
      const topics = [{ topicId, partitions: [asked] }]
      const request = { maxWaitMs: 0, minBytes: 0, maxBytes: MAX_BYTES, sessionEpoch: -1, topics }
      const { responses } = await peer.request(Fetch, FETCH_VERSION, request, TIMEOUT_MS)
      const batches = splitBatches(responses[0]?.partitions[0]?.records ?? Buffer.alloc(0))
      const bad = batches.findIndex(
        (batch) => !batch.isIntact() || batch.leaderEpoch !== log.epochAt(batch.baseOffset),
      )
      return bad === -1 ? batches : batches.slice(0, bad)
    } catch (error) {
      this.#options.logger.debug({ error, broker: broker.id }, 'cannot fetch a good batch')
      return []
    } finally {
      await peer.close()
    }
  }
}

const ALONE =
  'a batch is damaged on the disk, and no other replica that is alive has it: all other records are served. Start the ' +
  'brokers that are down: if one of them has the batch, it is mended'

const COMPACTED =
  'a batch is damaged on the disk, and other replicas were compacted in another way, so that it cannot be mended: one of them is ' +
  'to lead. Once all are in sync, stop this broker, remove the directory of the partition, and start it again: it then copies the partition from the leader'
