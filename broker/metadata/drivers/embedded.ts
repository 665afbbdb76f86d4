/**
 * The metadata store for one machine without a quorum: an SQLite file that the machine's broker processes share.
 *
 * The file belongs to a thread (embedded-tree.ts), so the event loop never waits for the disk. But the beats that keep
 * leases alive start here, in the event loop. So a process whose event loop is blocked loses its leases, even if its
 * threads still run.
 */
import { randomUUID } from 'node:crypto'
import path from 'node:path'
import type { Clock } from '../../../common/runtime/clock.ts'
import type { Logger } from '../../../common/runtime/logger.ts'
import {
  NO_ALARMS,
  StoreUnavailableError,
  type CommitResult,
  type Lease,
  type MetadataStore,
  type StoreAlarms,
  type Transaction,
  type TreeUpdate,
} from '../store.ts'
import type { PlainTransaction } from './embedded-database.ts'
import { EmbeddedThread } from './embedded-thread.ts'
import { BEATS } from './embedded-tree.ts'
import { ownIdentity } from './process-identity.ts'

const DEFAULT_TIMEOUT_MS = 5_000
/** How long to wait after a failed beat. */
const BEAT_RETRY_MS = 100

export interface EmbeddedStoreOptions {
  readonly file: string
  readonly clock: Clock
  readonly logger: Logger
}

export class EmbeddedStore implements MetadataStore {
  readonly #file: string
  readonly #options: EmbeddedStoreOptions
  readonly #leases = new Set<EmbeddedLease>()
  /** Started with the store, so that it loads its modules while the caller is still doing the same. */
  readonly #thread: EmbeddedThread
  /** Undefined until `open`. */
  #listener: ((update: TreeUpdate) => void) | undefined
  #isClosed = false

  constructor(options: EmbeddedStoreOptions) {
    this.#file = path.resolve(options.file)
    this.#options = options
    const onUpdate = (update: TreeUpdate): void => this.#listener?.(update)
    this.#thread = new EmbeddedThread({ ...options, file: this.#file, onUpdate })
  }

  async open(listener: (update: TreeUpdate) => void, timeoutMs: number): Promise<void> {
    this.#listener = listener
    try {
      await this.#thread.call({ name: 'open' }, timeoutMs)
    } catch (error) {
      await this.close()
      throw error
    }
  }

  async commit(transaction: Transaction, timeoutMs = DEFAULT_TIMEOUT_MS): Promise<CommitResult> {
    const call = { name: 'commit', transaction: plain(transaction) } as const
    return (await this.#opened().call(call, timeoutMs)) as CommitResult
  }

  async lease(ttlMs: number, timeoutMs = DEFAULT_TIMEOUT_MS): Promise<Lease> {
    const thread = this.#opened()
    const row = { id: randomUUID(), owner: ownIdentity(), ttlMs, beat: 0 }
    const startedMs = this.#options.clock.monotonicMs()
    await thread.call({ name: 'addLease', row }, timeoutMs)
    const lease = new EmbeddedLease(row.id, ttlMs, startedMs, thread, this.#options)
    this.#leases.add(lease)
    lease.lost.addEventListener('abort', () => this.#leases.delete(lease))
    return lease
  }

  async leaseLeftMs(key: string, timeoutMs = DEFAULT_TIMEOUT_MS): Promise<number | undefined> {
    const left = await this.#opened().call({ name: 'leaseLeftMs', key }, timeoutMs)
    return left as number | undefined
  }

  silentMs(): number {
    return 0
  }

  alarms(): StoreAlarms {
    return NO_ALARMS
  }

  async close(): Promise<void> {
    this.#isClosed = true
    for (const lease of this.#leases) lease.stop()
    await this.#thread.close(this.#closedError())
  }

  #closedError(): StoreUnavailableError {
    return new StoreUnavailableError(`the metadata store ${this.#file} is closed`)
  }

  #opened(): EmbeddedThread {
    if (this.#isClosed) throw this.#closedError()
    if (this.#listener === undefined) throw new Error('the metadata store has not been opened')
    return this.#thread
  }
}

function plain({ conditions, changes }: Transaction): PlainTransaction {
  return {
    conditions,
    changes: changes.map(({ lease, ...change }) => (lease ? { ...change, leaseId: lease.id } : change)),
  }
}

class EmbeddedLease implements Lease {
  readonly id: string
  readonly ttlMs: number
  readonly #thread: EmbeddedThread
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #lost = new AbortController()
  /** When the last successful beat was sent. */
  #beatAtMs: number
  #isOver = false
  #cancelBeat = (): void => {}

  constructor(
    id: string,
    ttlMs: number,
    startedMs: number,
    thread: EmbeddedThread,
    { clock, logger }: EmbeddedStoreOptions,
  ) {
    this.id = id
    this.ttlMs = ttlMs
    this.#thread = thread
    this.#clock = clock
    this.#logger = logger
    this.#beatAtMs = startedMs
    this.#beatIn(ttlMs / BEATS)
  }

  get lost(): AbortSignal {
    return this.#lost.signal
  }

  async revoke(): Promise<void> {
    this.stop()
    try {
      await this.#thread.call({ name: 'endLease', lease: this.id }, this.ttlMs)
    } catch (error) {
      this.#logger.warn({ error, lease: this.id }, 'cannot revoke a lease, it will expire')
    }
  }

  /** Stops the beats, but does not end the lease. */
  stop(): void {
    this.#isOver = true
    this.#cancelBeat()
  }

  #beatIn(delayMs: number): void {
    this.#cancelBeat = this.#clock.after(delayMs, () => void this.#beat())
  }

  /** Never rejects. */
  async #beat(): Promise<void> {
    const sentMs = this.#clock.monotonicMs()
    const nextMs = this.ttlMs / BEATS
    try {
      const isAlive = await this.#thread.call({ name: 'beat', lease: this.id }, nextMs)
      if (this.#isOver) return
      if (isAlive !== true) return this.#lose('it has expired')
      this.#beatAtMs = sentMs
      this.#beatIn(nextMs)
    } catch {
      if (this.#isOver) return
      if (this.#clock.monotonicMs() - this.#beatAtMs > this.ttlMs) {
        return this.#lose('it could not be renewed in time')
      }
      this.#beatIn(Math.min(BEAT_RETRY_MS, nextMs))
    }
  }

  #lose(reason: string): void {
    this.stop()
    this.#lost.abort(new Error(`the lease ${this.id} is lost: ${reason}`))
  }
}
