/**
 * Tracks whether a log directory can be used, and for what.
 *
 *   online    all is well
 *   short     less is free than the reserve (disk-reserve.ts): records of clients are refused, all else goes on
 *   full      a write found no space: nothing is appended until a measurement finds some
 *   offline   a read, a write or a sync failed: nobody knows what is on the disk, so nothing is read from it or
 *             appended to it until the broker is started again. Final, and the only state with an end to itself.
 *
 * A write without space does no harm if the file is restored to its old state. `failedWrite` handles such errors, and
 * the write can be retried. All other errors go to `failure`. Too many open files, or a segment that somebody has
 * removed, say nothing about the directory: the request is refused and can be retried, too.
 */
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { isAbsent, isNoSpace, isOutOfDescriptors } from './files.ts'

export interface MeasuredSpace {
  readonly totalBytes: number
  readonly usableBytes: number
  readonly reserveBytes: number
}

export class DirectoryHealth {
  readonly path: string
  /** The last measurement of its file system. */
  space: MeasuredSpace | undefined
  /** Called when a reader of a log in this directory has met a damaged batch. The directory stays online. */
  onDamage: (topic: string, partition: number, offset: number) => void = () => {}
  /** Called when a reader has found a problem of a whole segment. Without `problem`, its indexes were rebuilt. */
  onSegmentDamage: (topic: string, partition: number, file: string, problem?: string) => void = () => {}
  readonly #logger: Logger
  readonly #onOffline: () => void
  #failure: string | undefined
  #cause: Error | undefined
  #shortage: string | undefined
  #full: string | undefined

  constructor(path: string, logger: Logger, onOffline: () => void = () => {}) {
    this.path = path
    this.#logger = logger
    this.#onOffline = onOffline
  }

  get isOnline(): boolean {
    return this.#failure === undefined
  }

  /** Why the directory is offline. Undefined while it is online. */
  get offlineReason(): string | undefined {
    return this.#failure
  }

  /** The error that took the directory offline. */
  get offlineCause(): Error | undefined {
    return this.#cause
  }

  /** Whether a write has failed for lack of space since the last call of `spaceFound`. */
  get isFull(): boolean {
    return this.#full !== undefined
  }

  /** Whether records of clients are refused for lack of space. */
  get isShort(): boolean {
    return this.#shortage !== undefined || this.isFull
  }

  /** Throws KAFKA_STORAGE_ERROR if the directory is offline. */
  mustBeOnline(): void {
    if (this.#failure !== undefined) throw new KafkaError('KAFKA_STORAGE_ERROR', this.#failure)
  }

  /** Call this before every append. Throws KAFKA_STORAGE_ERROR, after which clients retry, while the disk is full. */
  mustHaveSpace(): void {
    if (this.#full !== undefined) throw new KafkaError('KAFKA_STORAGE_ERROR', this.#full)
  }

  /**
   * Call this before appending records of clients. Throws KAFKA_STORAGE_ERROR while the remaining space is reserved
   * for the broker itself.
   */
  mustHaveRoom(): void {
    this.mustHaveSpace()
    if (this.#shortage !== undefined) throw new KafkaError('KAFKA_STORAGE_ERROR', this.#shortage)
  }

  /** Why records of clients are refused from now on. Undefined if they are accepted. */
  set shortage(reason: string | undefined) {
    this.#shortage = reason
  }

  /** The broker itself can write again. */
  spaceFound(): void {
    this.#full = undefined
  }

  /**
   * Returns what to throw after `error` occurred while `file` was in use. Expected errors stay as they are. All
   * others take the directory offline.
   */
  failure(file: string, error: unknown): Error {
    return cannotOpen(error) ? notOpened(file, error) : this.broken(file, error)
  }

  /** Like `failure`, for a change that stopped halfway. Too many open files then take the directory offline, too. */
  broken(file: string, error: unknown): Error {
    if (error instanceof KafkaError) return error
    const cause = error instanceof Error ? error : new Error(String(error))
    if (this.#failure === undefined) {
      this.#cause = cause
      this.#failure = `${this.path} is offline since ${file} failed: ${cause.message}`
      this.#logger.error({ directory: this.path, file, err: cause }, 'log directory taken offline')
      this.#onOffline()
    }
    return new KafkaError('KAFKA_STORAGE_ERROR', this.#failure)
  }

  /**
   * Returns what to throw after `error` occurred while `file` was being written. After a lack of space or
   * descriptors, `undo` restores the old state and the directory stays online. Any other error takes the directory
   * offline, and so does an error of `undo`.
   */
  failedWrite(file: string, error: unknown, undo: () => void = () => {}): Error {
    if (!cannotOpen(error) && !isNoSpace(error)) return this.failure(file, error)
    try {
      undo()
    } catch (failure) {
      return this.broken(file, failure)
    }
    if (cannotOpen(error)) return notOpened(file, error)
    this.#full ??= `${this.path} is full: ${file}: ${(error as Error).message}; nothing was appended`
    return new KafkaError('KAFKA_STORAGE_ERROR', this.#full)
  }

  /** Runs writes that may stop at any point and be repeated. Their errors go through `failedWrite`. */
  async repeatable(file: string, write: () => Promise<void>): Promise<void> {
    try {
      await write()
    } catch (error) {
      throw this.failedWrite(file, error)
    }
  }
}

/** Whether a file could not be opened although the disk is fine. */
export function cannotOpen(error: unknown): boolean {
  const { path = '' } = error as NodeJS.ErrnoException
  return isOutOfDescriptors(error) || (isAbsent(error) && /\d{20}\.(log|\w*index)$/.test(path))
}

function notOpened(file: string, cause: unknown): KafkaError {
  const reason = isAbsent(cause)
    ? 'a file of the segment was removed'
    : 'too many files and connections are open (ulimit -n, LimitNOFILE)'
  return Object.assign(new KafkaError('KAFKA_STORAGE_ERROR', `${file} cannot be opened: ${reason}`), {
    cause,
  })
}
