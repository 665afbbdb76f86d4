/**
 * Repairs batches that this broker's disk has damaged, with the bytes of another replica (docs/design/storage.md).
 *
 * Readers, followers and the scrub report damage. The log is checked first, because the bytes may also have changed on
 * the network. A leader stays leader during the repair, and consumers wait for it. If the bytes of the other replica do
 * not fit, its broker becomes the leader.
 */
import type { ClusterMetadata } from '../metadata/cluster-metadata.ts'
import { withLeader } from '../metadata/controller-decisions.ts'
import { DRAIN_POLL_MS } from '../metadata/drain-leaders.ts'
import type { BrokerRegistration } from '../metadata/image.ts'
import { hasReplica } from '../metadata/unavailable-replicas.ts'
import type { Peer } from '../network/peer.ts'
import { Fetch } from '../../common/protocol/apis/fetch.ts'
import { type BatchView, splitBatches } from '../../common/protocol/record-batch.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import {
  type Damage,
  findDamage,
  nextConfirmsEpoch,
  replaceDamaged,
  restoreEpoch,
  restoreOffset,
} from '../storage/log/damage.ts'
import type { Partition } from './partition.ts'
import { whenInMemory } from '../storage/cold-reads.ts'
import { errorCode, KafkaError } from '../../common/protocol/errors.ts'
import { isNoSpace } from '../storage/files.ts'
import { DamageReports } from './damage-reports.ts'

/**
 * Version of requests between brokers. Raise it one release after every broker understands it, so that
 * rolling upgrades work.
 */
const FETCH_VERSION = 17
const TIMEOUT_MS = 10_000
/** Bytes to check, and to fetch, at a time. */
const MAX_BYTES = 1024 * 1024
/** One repair fetches at most this often from a replica. */
const MAX_FETCHES = 16
/** The number of failed repairs that are remembered for each partition. */
const MAX_FAILURES = 100
const MAX_ACCEPTED_EPOCHS = 10_000
/** After a failed repair, its offset is not checked again for this long in the same leader epoch. */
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

/** The records are being repaired. A fetch waits for them as it does after ColdReadError. */
export class RepairWait extends KafkaError {
  /** Resolves when it is worth trying again. Never rejects. */
  readonly load: () => Promise<void>

  constructor(ended: Promise<void>) {
    super('KAFKA_STORAGE_ERROR', 'a damaged batch is being repaired')
    this.load = () => ended
  }
}

interface Failure {
  readonly offset: number
  readonly atMs: number
  readonly isLeader: boolean
  readonly leaderEpoch: number
}

export class BatchRepairs {
  readonly reports: DamageReports
  readonly #options: BatchRepairsOptions
  readonly #running = new WeakMap<Partition, Promise<void>>()
  readonly #failures = new WeakMap<Partition, readonly Failure[]>()

  constructor(options: BatchRepairsOptions) {
    this.#options = options
    this.reports = new DamageReports(options)
  }

  /**
   * Starts a check because a read of `partition` from `offset` on failed or gave damaged records. A partition has one
   * check at a time. Returns the end of the running one, which never rejects. Returns undefined if a check of this
   * offset has failed a short time ago.
   */
  suspect(partition: Partition, offset: number): Promise<void> | undefined {
    if (partition.log.hasTieredRecords && offset < partition.log.localStartOffset) return undefined
    const { clock } = this.#options
    const { leaderEpoch, isLeader } = partition
    // A follower could not hand the partition over, so it tries again as soon as it is elected.
    const pauseMs = (one: Failure): number =>
      one.leaderEpoch === leaderEpoch ? PAUSE_MS : one.isLeader ? ELECTED_PAUSE_MS : 0
    const failures = (this.#failures.get(partition) ?? []).filter(
      (one) => clock.monotonicMs() < one.atMs + pauseMs(one),
    )
    if (failures.length >= MAX_FAILURES || failures.some((one) => one.offset === offset)) return undefined
    const running =
      this.#running.get(partition) ??
      this.#check(partition, offset).then((isRepaired) => {
        this.#running.delete(partition)
        const failure = { offset, atMs: clock.monotonicMs(), leaderEpoch, isLeader }
        if (!isRepaired) this.#failures.set(partition, [...failures, failure])
      })
    this.#running.set(partition, running)
    return running
  }

  /** Repeats the repairs that have failed, because a replica with a good copy may be back. Never rejects. */
  async retry(): Promise<void> {
    for (const { partition, offset, holders } of this.reports.current)
      if (holders !== undefined) await this.suspect(partition, Math.max(offset, partition.log.logStartOffset))
  }

  /** Resolves to whether a read is worth another try. Never rejects. */
  async #check(partition: Partition, offset: number): Promise<boolean> {
    const { topic, index, log } = partition
    const fields = { topic, partition: index, offset }
    try {
      await log.removedFiles.checkAt(offset)
      if (log.missing.at(offset) !== undefined) return true
      const damage = await whenInMemory(() => (log.isUsable ? findDamage(log, offset, MAX_BYTES) : undefined))
      if (!log.isUsable) return false
      const former = this.reports.find(partition, offset)
      if (damage === undefined || damage.offset > offset) this.reports.replace(former, undefined)
      if (damage !== undefined) return await this.#repair(partition, damage)
      if (former === undefined)
        this.#options.logger.warn(
          fields,
          'a reader got a damaged batch that is whole in the log here: memory or the network may be failing',
        )
    } catch (cause) {
      const error = isNoSpace(cause) || !log.isUsable ? cause : log.failure(cause)
      this.#options.logger.warn({ ...fields, error }, 'cannot repair a damaged batch')
    }
    return false
  }

  async #repair(partition: Partition, damage: Damage): Promise<boolean> {
    const holders: number[] = []
    const isRepaired =
      (await this.#replace(partition, damage, holders)) ||
      (await this.#restoreOffset(partition, damage)) ||
      (await this.#settleEpoch(partition, damage, holders))
    const { offset, endOffset, problem, file } = damage
    const former = this.reports.find(partition, offset)
    const segment = isRepaired ? undefined : partition.log.segments().find(({ path }) => path === file)
    this.reports.replace(former, segment && { partition, segment, offset, endOffset, problem, holders })
    if (segment === undefined) return true
    const fields = { topic: partition.topic, partition: partition.index, ...damage, holders }
    const isNews = former?.holders?.length !== holders.length
    this.#options.logger[isNews ? 'error' : 'debug'](fields, holders.length > 0 ? COMPACTED : ALONE)
    await this.#handOver(partition, holders)
    return false
  }

  /** Adds the brokers that have the records to `holders`. */
  async #replace(partition: Partition, damage: Damage, holders: number[]): Promise<boolean> {
    for (const broker of this.#otherReplicas(partition)) {
      const batches = await this.#fetch(broker, partition, damage)
      if (batches.length === 0) continue
      holders.push(broker.id)
      if (!(await replaceDamaged(partition.log, damage, batches))) continue
      this.reports.repaired(partition, 'repaired a damaged batch with what another broker has', {
        ...damage,
        from: broker.id,
      })
      return true
    }
    return false
  }

  async #restoreOffset(partition: Partition, damage: Damage): Promise<boolean> {
    if (!(await restoreOffset(partition.log, damage))) return false
    this.reports.repaired(partition, 'repaired the damaged offset of a batch', damage)
    return true
  }

  /**
   * Decides between the epoch of an intact batch and the checkpoint. The checkpoint wins if the batches of the holders
   * or the next batch agree with it. Otherwise the batch is served as it is, because the checkpoint drops the later
   * epochs when a quorum goes back to an earlier one.
   */
  async #settleEpoch(partition: Partition, damage: Damage, holders: readonly number[]): Promise<boolean> {
    const { log } = partition
    if (damage.oddEpoch === undefined) return false
    if (holders.length === 0 && !(await whenInMemory(() => nextConfirmsEpoch(log, damage)))) {
      if (log.acceptedEpochs.size >= MAX_ACCEPTED_EPOCHS) log.acceptedEpochs.clear()
      log.acceptedEpochs.add(damage.oddEpoch)
      this.#options.logger.info(
        {
          topic: partition.topic,
          partition: partition.index,
          offset: damage.offset,
          leaderEpoch: damage.oddEpoch,
        },
        'serving an intact batch whose leader epoch differs from the leader-epoch-checkpoint',
      )
      return true
    }
    if (!(await restoreEpoch(log, damage))) return false
    this.reports.repaired(partition, 'repaired the damaged leader epoch of a batch', damage)
    return true
  }

  /**
   * Makes one of `holders` the leader, if one is in sync and its broker has disk space. From any other, the
   * controller would take the leadership back.
   */
  async #handOver(partition: Partition, holders: readonly number[]): Promise<void> {
    const { topic, index, isLeader, state } = partition
    const { brokers } = this.#options.metadata.image
    const next = holders.find((id) => state?.isr.includes(id) && !brokers.get(id)?.shortOfSpace)
    if (!isLeader || state === undefined || next === undefined) return
    for (let waitedMs = 0; !partition.drain(state.leaderEpoch); waitedMs += DRAIN_POLL_MS) {
      if (waitedMs >= TIMEOUT_MS) return
      await this.#options.clock.sleep(DRAIN_POLL_MS)
    }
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
   * Fetches the batches of the damaged offsets, up to the first one that has another leader epoch than in this log.
   * Returns none if that replica is damaged there, too.
   */
  async #fetch(
    broker: BrokerRegistration,
    { topicId, index, log }: Partition,
    damage: Damage,
  ): Promise<BatchView[]> {
    const peer = this.#options.connect(broker)
    try {
      const good: BatchView[] = []
      let offset = Math.max(damage.offset, log.logStartOffset)
      for (let count = 0; count < MAX_FETCHES && offset < damage.endOffset; count++) {
        const asked = {
          partition: index,
          fetchOffset: offset,
          partitionMaxBytes: MAX_BYTES,
          wantsSealed: true,
        }
        const topics = [{ topicId, partitions: [asked] }]
        const request = { maxWaitMs: 0, minBytes: 0, maxBytes: MAX_BYTES, sessionEpoch: -1, topics }
        const answer = (await peer.request(Fetch, FETCH_VERSION, request, TIMEOUT_MS)).responses[0]
          ?.partitions[0]
        if (answer?.errorCode === errorCode('CORRUPT_MESSAGE')) return []
        const before = offset
        for (const batch of splitBatches(Buffer.from(answer?.records ?? []))) {
          if (offset >= damage.endOffset || batch.lastOffset < offset) return good
          if (!batch.isIntact()) return []
          const epoch = log.epochAt(Math.max(batch.baseOffset, log.logStartOffset))
          if (batch.leaderEpoch !== epoch) return good
          good.push(batch)
          offset = batch.lastOffset + 1
        }
        if (offset === before) break
      }
      return good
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
  'brokers that are down: if one of them has the batch, it is repaired. Otherwise see docs/runbooks/damaged-records.md'

const COMPACTED =
  'a batch is damaged on the disk, and cannot be repaired: other replicas were compacted in another way, or the damage is too ' +
  'large. One of them becomes the leader. Have this replica copied again: docs/runbooks/damaged-records.md'
