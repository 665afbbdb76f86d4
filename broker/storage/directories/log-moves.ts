/**
 * Moves logs from one log directory of this broker to another (KIP-113). The copy is a separate log, the *future*
 * one, with Kafka's names. When it has all records, it replaces the *current* one:
 *
 *   b/t-0.<32 hex>-future     the copy, while it is being made; found at a start, it is gone on with
 *   a/t-0/moving-to           "b": from here on, if b/t-0 is there, this one has been replaced
 *   b/t-0                     the copy in its place
 *   a/t-0.<32 hex>-delete     what was moved, until its files are removed
 *
 * Normally only one complete log has the name t-0. After a crash between the last two steps there are two, and
 * `moving-to` tells the next start which one is current. There can also be two after a failed disk comes back. Then
 * the log that got further is current.
 */
import type { TopicConfig } from '../../config/topic-config.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import type { Logger } from '../../../common/runtime/logger.ts'
import type { DirectoryHealth } from '../directory-health.ts'
import {
  type Disuse,
  futureDirectoryName,
  partitionDirectoryName,
  type TopicPartition,
} from '../file-names.ts'
import { type Files, replaceFile } from '../files.ts'
import type { LogDirectory } from './log-directory.ts'
import { readPartitionMetadata } from './partition-metadata.ts'
import type { PartitionLog } from '../log/partition-log.ts'

export const MOVING_TO = 'moving-to'

export interface LogToOpen extends TopicPartition {
  readonly topicId: string
  readonly topicConfig: TopicConfig
}

/** How to open a log whose checkpoints do not apply. */
export interface OpenAt {
  /** The directory of the log. By default that of the partition. */
  readonly path?: string
  /** The log was closed cleanly just now, and this is its start offset. */
  readonly closedWithStart?: number
  /** The log is being created. */
  readonly isNew?: boolean
}

export interface LogMovesOptions {
  readonly files: Files
  readonly logger: Logger
  /** One for each of `log.dirs`. */
  readonly healths: () => readonly DirectoryHealth[]
  /** The directories that are online. */
  readonly directories: () => readonly LogDirectory[]
  readonly current: Map<string, PartitionLog>
  readonly open: (directory: LogDirectory, log: LogToOpen, at?: OpenAt) => Promise<PartitionLog>
  /** Makes `log` the current log of its partition. */
  readonly add: (directory: LogDirectory, log: PartitionLog) => void
  readonly removeLater: (directory: LogDirectory, path: string) => void
  /** Whether the cluster metadata has this topic id. */
  readonly knowsTopic: (topicId: string) => boolean
}

/** The result of a completed move. The old log stays readable until `discard` removes it. */
export interface Promoted {
  readonly log: PartitionLog
  readonly discard: () => Promise<void>
}

export class LogMoves {
  readonly #options: LogMovesOptions
  /** The directories that were chosen for logs that do not exist yet, by partition directory name. */
  readonly #preferred = new Map<string, string>()

  constructor(options: LogMovesOptions) {
    this.#options = options
  }

  /** Returns the log directory with this path. Throws LOG_DIR_NOT_FOUND or KAFKA_STORAGE_ERROR. */
  target(path: string): LogDirectory {
    const health = this.#options.healths().find((candidate) => candidate.path === path)
    if (health === undefined) {
      const dirs = this.#options.healths().map((known) => known.path)
      throw new KafkaError('LOG_DIR_NOT_FOUND', `${path} is not one of log.dirs: ${dirs.join(', ')}`)
    }
    health.mustBeOnline()
    return this.#options.directories().find((directory) => directory.path === path)!
  }

  /** Chooses the directory in which a log of this name will be created. */
  prefer(topic: string, partition: number, path: string): void {
    this.#preferred.set(partitionDirectoryName(topic, partition), path)
  }

  /**
   * Returns the directory that `prefer` chose, if it is online. Otherwise returns the online directory with the
   * fewest partitions.
   */
  chooseFor(topic: string, partition: number): LogDirectory {
    const name = partitionDirectoryName(topic, partition)
    const preferred = this.#preferred.get(name)
    this.#preferred.delete(name)
    const directories = this.#options.directories()
    const count = ({ logs, futures, beingMade }: LogDirectory): number => logs.size + futures.size + beingMade
    const chosen =
      directories.find(({ path }) => path === preferred) ??
      directories.toSorted((a, b) => count(a) - count(b))[0]
    if (chosen === undefined) throw new KafkaError('KAFKA_STORAGE_ERROR', 'all log directories are offline')
    return chosen
  }

  /** Returns the future log of a partition, with its directory. */
  future(topic: string, partition: number): { log: PartitionLog; directory: LogDirectory } | undefined {
    const name = partitionDirectoryName(topic, partition)
    for (const directory of this.#options.directories()) {
      const log = directory.futures.get(name)
      if (log !== undefined) return { log, directory }
    }
    return undefined
  }

  /** Whether `log` is in the directory with this path. */
  isIn(log: PartitionLog, path: string): boolean {
    return this.#directoryOf(log)?.path === path
  }

  #directoryOf(log: PartitionLog): LogDirectory | undefined {
    const name = partitionDirectoryName(log.topic, log.partition)
    return this.#options.directories().find(({ logs }) => logs.get(name) === log)
  }

  /**
   * Creates an empty future log for `log`. Rejects with KAFKA_STORAGE_ERROR, or with REPLICA_NOT_AVAILABLE if the log
   * was deleted meanwhile.
   */
  async createFuture(log: PartitionLog, target: LogDirectory): Promise<PartitionLog> {
    const { topic, partition } = log
    const path = `${target.path}/${futureDirectoryName(topic, partition, target.uniqueHex())}`
    const name = partitionDirectoryName(topic, partition)
    target.forget(name)
    await target.makePartition(log, path)
    const future = await this.#options.open(target, log, { path, closedWithStart: 0, isNew: true })
    if (this.#directoryOf(log) === undefined) {
      // Otherwise the next log of this name would continue this copy.
      await this.#discard(target, future)
      throw new KafkaError('REPLICA_NOT_AVAILABLE', `${name} was deleted before its copy was begun`)
    }
    target.futures.set(name, future)
    return future
  }

  /** Discards the future log of a partition, if there is one. */
  async dropFuture(topic: string, partition: number): Promise<void> {
    const found = this.future(topic, partition)
    if (found === undefined) return
    found.directory.futures.delete(partitionDirectoryName(topic, partition))
    await this.#discard(found.directory, found.log)
  }

  /** `from` is where the files of the log are now. */
  async #discard(
    directory: LogDirectory,
    log: PartitionLog,
    disuse: Disuse = 'delete',
    from = log.directory,
  ): Promise<void> {
    await log.settle()
    log.abandon()
    if (!directory.health.isOnline) return
    try {
      const path = await directory.renameDisused(log, disuse, from)
      if (disuse === 'delete') return this.#options.removeLater(directory, path)
      this.#options.logger.warn(
        { directory: log.directory, topicId: log.topicId, setAside: path },
        'another log directory holds the partition of the present topic of this name: this log is kept, but not served',
      )
    } catch (error) {
      throw directory.health.failure(log.directory, error)
    }
  }

  /**
   * Replaces `current` by its copy, which must have all records. Nothing may append to `current` meanwhile. Rejects
   * with KAFKA_STORAGE_ERROR and discards the copy. The current log then continues, unless its own directory went
   * offline.
   */
  async promote(current: PartitionLog): Promise<Promoted> {
    const { topic, partition } = current
    const name = partitionDirectoryName(topic, partition)
    const from = this.#directoryOf(current)
    const found = this.future(topic, partition)
    if (from === undefined || found === undefined) {
      throw new KafkaError('KAFKA_STORAGE_ERROR', `${name} or its copy is no longer here`)
    }
    const { log: future, directory: to } = found
    const closedWithStart = future.logStartOffset
    // A start may leave a marked log unopened, and the journal does not outlast a start.
    if (current.durableOffset > current.recoveryPoint) await current.flush()
    await this.#mark(from, current, to.path)
    to.futures.delete(name)
    let log: PartitionLog
    try {
      await future.lacksRemoved(current.removedUpTo)
      await future.close()
      await to.takePlace(future.directory, current)
      log = await this.#options.open(to, current, { closedWithStart })
    } catch (error) {
      const failure = to.health.failure(future.directory, error)
      // The copy goes first. If it has the name of the log already, the mark would make it count after a crash.
      const path = this.#options.files.exists(future.directory) ? future.directory : to.partitionPath(current)
      try {
        await this.#discard(to, future, 'delete', path)
      } finally {
        await this.#unmark(from, current)
      }
      throw failure
    }
    from.logs.delete(name)
    from.forget(name)
    this.#options.add(to, log)
    await to.checkpoint().catch((err: unknown) => {
      this.#options.logger.warn(
        { directory: to.path, err },
        'checkpoint failed after a move, the next one will follow',
      )
    })
    return { log, discard: () => this.#discard(from, current) }
  }

  async #mark(directory: LogDirectory, log: PartitionLog, path: string): Promise<void> {
    const mark = `${log.directory}/${MOVING_TO}`
    await directory.health.repeatable(log.directory, () => replaceFile(this.#options.files, mark, path))
  }

  async #unmark(directory: LogDirectory, log: Pick<PartitionLog, 'directory'>): Promise<void> {
    try {
      this.#options.files.remove(`${log.directory}/${MOVING_TO}`)
      await this.#options.files.syncDirectory(log.directory)
    } catch (error) {
      throw directory.health.failure(log.directory, error)
    }
  }

  // Start of the broker

  /**
   * Whether to open the partition that was found in `directory`. If its copy had already replaced it when the broker
   * died, removes it. If its copy may be in a directory that is offline, leaves it unopened.
   */
  async isCurrent(directory: LogDirectory, at: TopicPartition): Promise<boolean> {
    const path = directory.partitionPath(at)
    const target = this.#options.files.readFile(`${path}/${MOVING_TO}`)?.toString()
    if (target === undefined) return true
    const isKnown = this.#options.healths().find((health) => health.path === target)
    const fields = { directory: path, target }
    if (isKnown?.isOnline === false) {
      this.#options.logger.warn(
        fields,
        'partition was being moved to a directory that is offline: not served',
      )
      return false
    }
    if (
      isKnown !== undefined &&
      this.#options.files.exists(`${target}/${partitionDirectoryName(at.topic, at.partition)}`)
    ) {
      this.#options.logger.info(
        fields,
        'partition was moved when the broker stopped, the former log is removed',
      )
      this.#options.removeLater(directory, await directory.renameDisused(at, 'delete'))
      return false
    }
    await this.#unmark(directory, { directory: path })
    return true
  }

  /**
   * Decides which of two logs of a partition stays. Returns true if it is `log`.
   *
   * If the logs belong to different topics, the log of the topic in the cluster metadata stays. The other topic was
   * deleted while its directory was offline, and its log is renamed to `*-stray`.
   *
   * If the logs belong to one topic, a directory was offline while the broker created the log again in another one.
   * The log that got further stays, because it has all acknowledged records of the other one. The other one is
   * renamed to `*-stray`, or removed if it never had a record.
   */
  async supersedes(log: PartitionLog, directory: LogDirectory, other: PartitionLog): Promise<boolean> {
    if (log.topicId !== other.topicId) {
      return this.#decide(log, directory, other, this.#options.knowsTopic(log.topicId))
    }
    const [epoch, otherEpoch] = [lastEpoch(log), lastEpoch(other)]
    const isFurther = epoch > otherEpoch || (epoch === otherEpoch && log.logEndOffset > other.logEndOffset)
    return this.#decide(log, directory, other, isFurther)
  }

  /** Keeps `log` or `other`. The other one is renamed to `*-stray`, or removed if it never had a record. */
  async #decide(
    log: PartitionLog,
    directory: LogDirectory,
    other: PartitionLog,
    logStays: boolean,
  ): Promise<boolean> {
    const [loser, from] = logStays ? [other, this.#directoryOf(other)] : [log, directory]
    from?.logs.delete(partitionDirectoryName(loser.topic, loser.partition))
    if (from !== undefined) await this.#discard(from, loser, loser.logEndOffset === 0 ? 'delete' : 'stray')
    return logStays
  }

  /** Opens the unfinished copies in `directory`. A copy that cannot be completed is removed, or set aside if its log is gone. */
  async reopenFutures(directory: LogDirectory): Promise<void> {
    for (const { path, ...at } of directory.futurePartitions()) {
      const current = this.#options.current.get(partitionDirectoryName(at.topic, at.partition))
      const isOffline = this.#options.healths().some(({ isOnline }) => !isOnline)
      const hasLog =
        current !== undefined && readPartitionMetadata(this.#options.files, path) === current.topicId
      if (
        hasLog &&
        !this.isIn(current, directory.path) &&
        this.future(at.topic, at.partition) === undefined
      ) {
        const name = partitionDirectoryName(at.topic, at.partition)
        directory.futures.set(name, await this.#options.open(directory, current, { path }))
      } else if (hasLog) {
        this.#options.logger.warn({ directory: path }, 'removed a copy of a log that is no longer needed')
        this.#options.removeLater(directory, await directory.renameDisused(at, 'delete', path))
      } else if (current !== undefined || !isOffline) {
        this.#options.logger.warn(
          { directory: path, setAside: await directory.renameDisused(at, 'stray', path) },
          'found the copy of a log that this broker does not have: it is kept, but not served',
        )
      }
    }
  }
}

/** Returns the leader epoch of the last record, or -1 if the log is empty. */
function lastEpoch(log: PartitionLog): number {
  return log.logEndOffset === 0 ? -1 : log.epochAt(log.logEndOffset - 1)
}
