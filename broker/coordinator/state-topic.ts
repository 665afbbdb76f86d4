/**
 * Keeps state in an internal topic. Each partition is a log of keys and values: the last value of a key counts, and a
 * null value deletes the key. The leader of a partition owns its state. It reads the log from the start when it
 * becomes leader, serves the state from memory, and appends every change with acks=all before clients see the change.
 *
 * Each leader epoch gets a new owner object. Another broker may have written to the log between two epochs, so no
 * state in memory is carried over.
 */
import { KafkaError } from '../../common/protocol/errors.ts'
import type { StateLimits } from '../config/state-limits.ts'
import type { Partition } from '../replication/partition.ts'
import type { LeadershipChange } from '../replication/replica-manager.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { type AppendedPartition, type AppendState, StateWriter } from './state-writer.ts'
import { DamagedStateError, type ReplayTarget, type StateLog, StateLoader } from './state-loader.ts'

/** The state of one partition while this broker leads it. All `replay` calls come before `start`. */
export interface StateOwner extends ReplayTarget {
  /** The whole log has been replayed. The owner serves requests from now on. */
  start(): void
  /** This broker no longer leads the partition. The owner refuses waiting clients and appends nothing more. */
  stop(): void
}

/** The parts of a partition that state topics need. */
export interface StatePartition
  extends
    AppendedPartition,
    Pick<
      Partition,
      'leaderEpoch' | 'isLeader' | 'isCutOff' | 'highWatermarkIsCurrent' | 'subscribe' | 'unsubscribe'
    > {
  readonly log: StateLog & AppendedPartition['log']
  readonly state: { readonly replicas: readonly number[] } | undefined
}

/** The parts of the replica manager that state topics need. */
export interface StateReplicas {
  partition(topic: string, index: number): StatePartition | undefined
  onLeadership(listener: (change: LeadershipChange) => void): () => void
  /** Starts to repair the log from `offset` on, or to hand the partition to a replica that is intact. */
  suspectDamage(topic: string, index: number, offset: number): void
}

export interface StateTopicOptions<Owner> {
  readonly topic: string
  readonly replicas: StateReplicas
  /** Creates the state of a partition for one leader epoch. */
  readonly createOwner: (index: number, append: AppendState, leaderEpoch: number) => Owner
  /**
   * Whether the metadata names this broker as the leader, even if the broker has not taken over the partition yet.
   */
  readonly isLeaderOf: (index: number) => boolean
  /**
   * Set if owners act on the records that they read, such as by sending markers. They then read only after all
   * in-sync replicas have the log. A record that only this broker has could be lost with it, and the next owner would
   * act differently.
   */
  readonly onlyReplicated?: true
  /** How long an append may wait for the in-sync replicas. */
  readonly appendTimeoutMs: number
  /** Bytes to read from the log at a time. */
  readonly loadBufferBytes: number
  readonly limits?: Pick<StateLimits, 'isHeapFull'> | undefined
  readonly clock: Clock
  readonly logger: Logger
}

/** The delay before another attempt to load a partition whose log could not be read. */
const LOAD_RETRY_MS = 5000
/** A log with more offsets may need much of the heap. */
const LONG_LOG = 1_000

interface Term<Owner> {
  readonly owner: Owner
  readonly partition: StatePartition
  readonly writer: StateWriter
  readonly leaderEpoch: number
  loaded: boolean
  ended: boolean
}

export class StateTopic<Owner extends StateOwner> {
  readonly #options: StateTopicOptions<Owner>
  readonly #loader: StateLoader
  /** By partition index. */
  readonly #terms = new Map<number, Term<Owner>>()
  /** Wakes the requests that wait for a partition to be read. Each connection has one of them at most. */
  readonly #waiting = new Set<() => void>()
  /** Long logs load one after another, so that the limits have counted each before the next begins. */
  #longLoad: Term<Owner> | undefined
  #unsubscribe: () => void = () => {}

  constructor(options: StateTopicOptions<Owner>) {
    this.#options = options
    this.#loader = new StateLoader({ bufferBytes: options.loadBufferBytes, clock: options.clock })
  }

  /**
   * Follows the leadership changes of this broker. `partitionCount` is the number of partitions to check for
   * leadership that began earlier.
   */
  start(partitionCount: number): void {
    const { topic, replicas } = this.#options
    this.#unsubscribe = replicas.onLeadership((change) => {
      if (change.topic === topic) this.#onLeadership(change)
    })
    for (let index = 0; index < partitionCount; index++) {
      const partition = replicas.partition(topic, index)
      if (partition?.isLeader === true) this.#begin(index, partition)
    }
  }

  close(): void {
    this.#unsubscribe()
    for (const index of this.#terms.keys()) this.#end(index)
  }

  /**
   * The state of a partition. Throws NOT_COORDINATOR, or COORDINATOR_LOAD_IN_PROGRESS while the log is being read. A
   * leader that is cut off from the cluster also throws NOT_COORDINATOR, because another broker may lead by now and
   * have stored newer state.
   */
  owner(index: number): Owner {
    const { topic, isLeaderOf } = this.#options
    const term = this.#terms.get(index)
    if (term?.partition.isCutOff === true) {
      throw new KafkaError(
        'NOT_COORDINATOR',
        `this broker reaches neither the metadata quorum nor another replica of ${topic}-${index}, and another broker may be its leader now`,
      )
    }
    if (term?.loaded === true) return term.owner
    if (term !== undefined || isLeaderOf(index)) {
      throw new KafkaError('COORDINATOR_LOAD_IN_PROGRESS', `${topic}-${index} is being read`)
    }
    throw new KafkaError('NOT_COORDINATOR', `this broker does not lead ${topic}-${index}`)
  }

  /** The state of a partition, if this broker leads it and has read its whole log. */
  ownerIfRead(index: number): Owner | undefined {
    const term = this.#terms.get(index)
    return term?.loaded === true ? term.owner : undefined
  }

  /** Whether this broker leads the partition but has not read its whole log yet. */
  isBeingRead(index: number): boolean {
    const term = this.#terms.get(index)
    return term === undefined ? this.#options.isLeaderOf(index) : !term.loaded
  }

  /**
   * Throws COORDINATOR_LOAD_IN_PROGRESS if this broker has not finished reading one of the partitions that it leads.
   */
  mustBeRead(partitionCount: number): void {
    for (let index = 0; index < partitionCount; index++) if (this.isBeingRead(index)) this.owner(index)
  }

  /** Waits until the partition has been read or has moved to another broker, but at most `patienceMs`. */
  async untilRead(index: number, patienceMs: number): Promise<void> {
    const { clock } = this.#options
    const deadlineMs = clock.monotonicMs() + patienceMs
    while (this.isBeingRead(index) && clock.monotonicMs() < deadlineMs) {
      await this.#nextChange(deadlineMs - clock.monotonicMs())
    }
  }

  #nextChange(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        cancel()
        this.#waiting.delete(done)
        resolve()
      }
      const cancel = this.#options.clock.after(timeoutMs, done)
      this.#waiting.add(done)
    })
  }

  #changed(): void {
    for (const wake of this.#waiting) wake()
  }

  /** The owners that have read their log and serve requests. */
  owners(): Owner[] {
    return [...this.#terms.values()].filter(({ loaded }) => loaded).map(({ owner }) => owner)
  }

  #onLeadership({ index, role, leaderEpoch }: LeadershipChange): void {
    const { topic, replicas } = this.#options
    const partition = replicas.partition(topic, index)
    if (role !== 'leader' || partition === undefined) return this.#end(index)
    if (this.#terms.get(index)?.leaderEpoch !== leaderEpoch) this.#begin(index, partition)
  }

  #begin(index: number, partition: StatePartition): void {
    this.#end(index)
    const { leaderEpoch } = partition
    const writer = new StateWriter(partition, this.#options)
    const append: AppendState = (records, how) => writer.append(records, how)
    const term: Term<Owner> = {
      owner: this.#options.createOwner(index, append, leaderEpoch),
      partition,
      writer,
      leaderEpoch,
      loaded: false,
      ended: false,
    }
    this.#terms.set(index, term)
    void this.#load(term, index, partition)
  }

  #end(index: number): void {
    const term = this.#terms.get(index)
    if (term === undefined) return
    this.#terms.delete(index)
    term.ended = true
    if (this.#longLoad === term) this.#longLoad = undefined
    term.writer.end()
    term.owner.stop()
    this.#changed()
  }

  async #load(term: Term<Owner>, index: number, partition: StatePartition): Promise<void> {
    const { topic, replicas, clock, logger } = this.#options
    const startedMs = clock.monotonicMs()
    const fields = { topic, partition: index, leaderEpoch: term.leaderEpoch }
    try {
      if (this.#options.onlyReplicated) await untilReplicated(partition)
      if (partition.log.logEndOffset - partition.log.logStartOffset > LONG_LOG)
        await this.#untilRoom(term, fields)
      const records = await this.#loadLog(term, partition)
      if (term.ended) return
      const tookMs = Math.round(clock.monotonicMs() - startedMs)
      logger[records > 0 ? 'info' : 'debug']({ ...fields, records, tookMs }, 'loaded state')
    } catch (error) {
      if (term.ended) return
      logger.error({ ...fields, err: error, retryMs: LOAD_RETRY_MS }, 'state cannot be loaded')
      if (error instanceof DamagedStateError) replicas.suspectDamage(topic, index, error.offset)
      clock.after(LOAD_RETRY_MS, () => {
        if (!term.ended) this.#begin(index, partition)
      })
    } finally {
      if (this.#longLoad === term) this.#longLoad = undefined
      this.#changed()
    }
  }

  /** The last living broker leads all partitions. If it loaded more than fits, it would die, and again at each start. */
  async #untilRoom(term: Term<Owner>, fields: object): Promise<void> {
    const { limits, logger } = this.#options
    while (!term.ended && this.#longLoad !== undefined) await this.#nextChange(LOAD_RETRY_MS)
    if (term.ended) return
    this.#longLoad = term
    if (!limits?.isHeapFull()) return
    logger.error(
      fields,
      'the broker has no heap for more groups or transactional ids, so their clients wait. Start the other brokers, or raise broker.memoryMiB',
    )
    while (!term.ended && limits.isHeapFull()) await this.#nextChange(LOAD_RETRY_MS)
  }

  /**
   * The owner appends nothing before it serves, so only transaction markers are added to the log during the replay.
   * `reached` makes the owner serve as soon as the end is reached. So each marker is either replayed or passed to the
   * owner directly.
   */
  #loadLog(term: Term<Owner>, partition: StatePartition): Promise<number> {
    return this.#loader.run(partition.log, term.owner, {
      // Nothing can repair the only replica, so its groups or transactions would wait forever.
      checksBatches: partition.state?.replicas.length !== 1,
      isOver: () => term.ended || !partition.isLeader,
      reached: () => {
        term.loaded = true
        term.owner.start()
      },
    })
  }
}

/**
 * Resolves when the in-sync replicas have everything that former leaders may have stored, or when this broker no
 * longer leads the partition.
 */
function untilReplicated(partition: StatePartition): Promise<void> {
  return new Promise((resolve) => {
    const listener = {
      progressed: () => {
        if (partition.isLeader && !partition.highWatermarkIsCurrent) return
        partition.unsubscribe(listener)
        resolve()
      },
    }
    partition.subscribe(listener)
    listener.progressed()
  })
}
