/**
 * Moves replicas between the log directories of this broker (KIP-113). A log is copied while it is written and read,
 * and the copy replaces it once it has everything. The copy follows the log by leader epochs, as a follower does its
 * leader. So the log may be truncated, or begin later, in the meantime.
 *
 * Moves take turns, one piece each, no faster than `replica.alter.log.dirs.io.max.bytes.per.second`. Only what is
 * copied while writes wait is not delayed. A move ends early if its copy is gone (its directory failed, or another
 * target was given) or if the partition is gone. After a restart, moves continue with the copies that are found.
 */
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { unknownPartition } from '../metadata/find-partition.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { SerialQueue } from '../../common/runtime/queue.ts'
import { canHaveFuture } from '../storage/file-names.ts'
import type { LogMoves } from '../storage/directories/log-moves.ts'
import type { PartitionLog } from '../storage/log/partition-log.ts'
import type { Partition } from './partition.ts'
import type { ReplicationThrottle } from './replication-throttle.ts'

const PIECE_BYTES = 1024 * 1024
/** Delay before the next attempt if no move could go on. */
const RETRY_MS = 1000
const MAX_QUEUED_ORDERS = 10_000

export interface ReplicaMovesOptions {
  readonly logs: LogMoves
  readonly partition: (topic: string, index: number) => Partition | undefined
  /** Whether the cluster has the partition. */
  readonly isKnown: (topic: string, index: number) => boolean
  /** Throws KAFKA_STORAGE_ERROR if the replica's log directory is offline. */
  readonly mustBeServed: (topic: string, index: number) => void
  /** Runs `action` while the partition's role cannot change. */
  readonly undisturbed: (topic: string, index: number, action: () => Promise<void>) => Promise<void>
  readonly throttle: ReplicationThrottle
  readonly clock: Clock
  readonly logger: Logger
}

export class ReplicaMoves {
  readonly #options: ReplicaMovesOptions
  readonly #orders = new SerialQueue(MAX_QUEUED_ORDERS)
  readonly #closing = new AbortController()
  /** Partitions that are being moved, the next one first. */
  readonly #partitions = new Set<Partition>()
  #running: Promise<void> | undefined

  constructor(options: ReplicaMovesOptions) {
    this.#options = options
  }

  /**
   * Starts to move a replica to the log directory `path`, in place of an earlier move. If the replica is in `path`
   * already, only the earlier move ends. If this broker has no replica yet, it will be created in `path`, and this
   * rejects with REPLICA_NOT_AVAILABLE.
   *
   * Also rejects with INVALID_TOPIC_EXCEPTION, LOG_DIR_NOT_FOUND, KAFKA_STORAGE_ERROR or UNKNOWN_TOPIC_OR_PARTITION.
   */
  order(topic: string, index: number, path: string): Promise<void> {
    return this.#orders.run(async () => {
      if (!canHaveFuture(topic, index)) {
        throw new KafkaError(
          'INVALID_TOPIC_EXCEPTION',
          `the name of ${topic} is too long for the name of a copy`,
        )
      }
      const { logs } = this.#options
      const target = logs.target(path)
      this.#options.mustBeServed(topic, index)
      const future = logs.future(topic, index)
      if (future?.directory === target) return
      if (future !== undefined) await logs.dropFuture(topic, index)
      const partition = this.#options.partition(topic, index)
      if (partition === undefined) {
        if (!this.#options.isKnown(topic, index)) throw unknownPartition(topic, index)
        logs.prefer(topic, index, path)
        throw new KafkaError('REPLICA_NOT_AVAILABLE', `${topic}-${index} has no replica here yet`)
      }
      if (logs.isIn(partition.log, path)) return
      await logs.createFuture(partition.log, target)
      this.#options.logger.info({ topic, partition: index, target: path }, 'begins to move the replica')
      this.#begin(partition)
    })
  }

  /** Continues with a copy that was found when the broker started. */
  resume(partition: Partition): void {
    const found = this.#options.logs.future(partition.topic, partition.index)
    if (found === undefined) return
    const { topic, index } = partition
    this.#options.logger.info(
      { topic, partition: index, target: found.directory.path },
      'resumes moving the replica',
    )
    this.#begin(partition)
  }

  /** Stops copying. The copies stay for the next start. */
  async close(): Promise<void> {
    this.#closing.abort()
    await this.#orders.close()
    await this.#running
  }

  #begin(partition: Partition): void {
    this.#partitions.add(partition)
    this.#running ??= this.#run().finally(() => {
      this.#running = undefined
      for (const waiting of this.#partitions) if (!this.#closing.signal.aborted) this.#begin(waiting)
    })
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing
    while (this.#partitions.size > 0 && !signal.aborted) {
      const failures = await this.#round()
      if (failures > 0 && failures === this.#partitions.size) {
        await this.#options.clock.sleep(RETRY_MS, signal).catch(() => {})
      }
    }
  }

  /** Copies one piece for each move. Returns how many moves failed. */
  async #round(): Promise<number> {
    let failures = 0
    for (const partition of this.#partitions) {
      await this.#waitForRate()
      if (this.#closing.signal.aborted) break
      const { topic, index } = partition
      try {
        if (await this.#advance(partition)) this.#partitions.delete(partition)
      } catch (error) {
        failures += 1
        this.#options.logger.warn({ topic, partition: index, error }, 'cannot resume moving the replica yet')
      }
    }
    return failures
  }

  async #waitForRate(): Promise<void> {
    const { signal } = this.#closing
    for (
      let waitMs = this.#options.throttle.waitMs;
      waitMs > 0 && !signal.aborted;
      waitMs = this.#options.throttle.waitMs
    ) {
      await this.#options.clock.sleep(waitMs, signal).catch(() => {})
    }
  }

  /** Copies one piece. If that was the last one, the copy replaces the log. Returns true when the move is over. */
  async #advance(partition: Partition): Promise<boolean> {
    const { topic, index } = partition
    const future = this.#futureOf(partition)
    if (future === undefined) {
      this.#options.logger.info({ topic, partition: index }, 'no longer moves the replica')
      return true
    }
    if (!(await copyPiece(partition.log, future, this.#options.throttle))) return false
    // Flush now, so that little is left to flush while writes wait.
    await future.flush()
    await this.#options.undisturbed(topic, index, () => this.#takeOver(partition))
    return this.#futureOf(partition) === undefined
  }

  /** The copy; undefined if there is none, or if the partition is no longer served here. */
  #futureOf(partition: Partition): PartitionLog | undefined {
    const { topic, index } = partition
    return this.#options.partition(topic, index) === partition
      ? this.#options.logs.future(topic, index)?.log
      : undefined
  }

  async #takeOver(partition: Partition): Promise<void> {
    const { topic, index } = partition
    let discard = (): Promise<void> => Promise.resolve()
    await this.#orders.run(async () => {
      const future = this.#futureOf(partition)
      if (future === undefined) return
      await partition.replaceLog(async () => {
        while (!(await copyPiece(partition.log, future, this.#options.throttle))) continue
        const promoted = await this.#options.logs.promote(partition.log)
        discard = promoted.discard
        return promoted.log
      })
      this.#options.logger.info(
        { topic, partition: index, directory: partition.log.directory },
        'moved the replica',
      )
    })
    await discard()
  }
}

/**
 * Copies the next piece. Returns true when the copy has everything that the log has. Throws if the log gives no
 * records although it ends later. Asking again at once would stop the event loop for ever.
 */
async function copyPiece(
  log: PartitionLog,
  copy: PartitionLog,
  throttle: ReplicationThrottle,
): Promise<boolean> {
  await log.readAhead(copy.logEndOffset, PIECE_BYTES)
  if (await align(log, copy)) return false
  if (copy.logEndOffset === log.logEndOffset) return true
  const missing = log.missing.at(copy.logEndOffset)
  if (missing !== undefined) {
    await copy.skipTo(missing.to, log.epochAt(missing.to - 1), missing.isProven)
    return false
  }
  const { logEndOffset: upTo } = log
  const read = log.read(copy.logEndOffset, PIECE_BYTES, { upTo, minOneBatch: true })
  const records = Buffer.isBuffer(read.records) ? read.records : Buffer.concat(read.records)
  if (records.length === 0) {
    throw new KafkaError(
      'REPLICA_NOT_AVAILABLE',
      `the log ends at offset ${upTo}, but has no batch from ${copy.logEndOffset} on`,
    )
  }
  throttle.record(records.length)
  await copy.appendAsFollower(records, log.writtenMsAt(copy.logEndOffset))
  if (log.logStartOffset > copy.logStartOffset) await copy.raiseLogStartOffset(log.logStartOffset)
  return copy.logEndOffset === log.logEndOffset
}

/** Truncates what the log does not have, or no longer has. Returns whether there was anything to truncate. */
async function align(log: PartitionLog, copy: PartitionLog): Promise<boolean> {
  if (copy.logEndOffset < log.localStartOffset || !log.goesOnIn(copy)) {
    await log.restartCopy(copy)
    return true
  }
  const start = Math.min(log.logStartOffset, copy.logEndOffset)
  if (start > copy.logStartOffset) await copy.raiseLogStartOffset(start)
  const epoch = copy.latestEpoch
  const end = epoch < 0 ? { epoch, endOffset: log.logEndOffset } : log.endOffsetForEpoch(epoch)
  if (end.epoch === epoch && end.endOffset >= copy.logEndOffset) return false
  if (end.epoch < 0) {
    await log.restartCopy(copy)
    return true
  }
  const offset = Math.min(end.endOffset, copy.endOffsetForEpoch(end.epoch).endOffset)
  await copy.truncateTo(offset)
  return true
}
