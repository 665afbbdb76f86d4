/**
 * Keeps one broker registered: its key `/brokers/ids/<id>` has a lease that lasts as long as the broker lives. The
 * broker registers again, with a new epoch, if the lease is lost (the quorum was away for too long, or this process
 * stood still), or if another broker removed the key because it could not reach this one.
 */
import { setMaxListeners } from 'node:events'
import { isDeepStrictEqual } from 'node:util'
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import type { BrokerRegistration, Endpoint, LogEnd, LogEnds, MetadataImage, MissingKey } from './image.ts'
import { brokerKey, encodeBroker } from './keys.ts'
import { NO_REPLICAS, type ReplicaSet } from './unavailable-replicas.ts'
import { type Condition, StoreUnavailableError, type Lease, type MetadataStore } from './store.ts'

const CALL_TIMEOUT_MS = 5_000
const CLOSE_WAIT_MS = 500
const FIRST_RETRY_MS = 100
/** Node's timers take at most 24 days. */
const LONGEST_WAIT_MS = 2 ** 31 - 1
const MAX_RETRY_MS = 2_000
/** A former process with this id may hold the key for one session. The rest is time for the quorum to delete the key. */
const SESSIONS_TO_WAIT = 1.5

export interface BrokerIdentity {
  readonly id: number
  readonly endpoints: readonly Endpoint[]
  readonly rack: string | null
  readonly node?: number
  /** As known at the first registration. */
  readonly offlineReplicas?: ReplicaSet
  readonly missingReplicas?: ReplicaSet
  readonly incompleteReplicas?: ReplicaSet
  readonly outdatedReplicas?: ReplicaSet
  /** As known at the first registration. undefined: since that registration. */
  readonly completeSince?: number | undefined
  readonly syncedSince?: number | undefined
  readonly logEnds?: LogEnds
  readonly hasMoreLogEnds?: boolean
}

export interface RegistrationOptions {
  readonly broker: BrokerIdentity
  readonly sessionTimeoutMs: number
  /** Returns a further condition for each registration. Throws if the broker must not register. */
  readonly guard?: (() => Condition) | undefined
  readonly store: MetadataStore
  readonly clock: Clock
  readonly logger: Logger
  readonly image: () => MetadataImage
  readonly waitFor: (
    condition: (image: MetadataImage) => boolean,
    timeoutMs: number,
    signal?: AbortSignal,
  ) => Promise<boolean>
  /** Removes a registration, and the controller's key if that broker holds it. */
  readonly remove: (broker: BrokerRegistration) => Promise<boolean>
}

export class Registration {
  readonly #options: RegistrationOptions
  readonly #closing = new AbortController()
  #lease: Lease | undefined
  #epoch = -1
  /** Revision at which this broker last wrote its registration. */
  #writtenAt = -1
  /** What a restored quorum had under this broker's id. */
  #restored: BrokerRegistration | undefined
  #shuttingDown = false
  #isShortOfSpace = false
  #isStalled = false
  #missingKeys: readonly MissingKey[] = []
  #offlineReplicas: ReplicaSet
  #missingReplicas: ReplicaSet
  #incompleteReplicas: ReplicaSet
  #outdatedReplicas: ReplicaSet
  #completeSince: number | undefined
  #logEnds: Map<string, Map<number, LogEnd>>
  #hasMoreLogEnds: boolean
  /** Grows with every change of what the registration should say. */
  #version = 0
  #publishing: Promise<void> | undefined
  #registering: Promise<void> = Promise.resolve()

  constructor(options: RegistrationOptions) {
    this.#options = options
    this.#offlineReplicas = options.broker.offlineReplicas ?? NO_REPLICAS
    this.#missingReplicas = options.broker.missingReplicas ?? NO_REPLICAS
    this.#incompleteReplicas = options.broker.incompleteReplicas ?? NO_REPLICAS
    this.#completeSince = options.broker.completeSince
    this.#outdatedReplicas = options.broker.outdatedReplicas ?? NO_REPLICAS
    this.#logEnds = copyOf(options.broker.logEnds)
    this.#hasMoreLogEnds = options.broker.hasMoreLogEnds ?? false
    setMaxListeners(0, this.#closing.signal)
  }

  get brokerId(): number {
    return this.#options.broker.id
  }

  /** Revision at which the present registration was created. */
  get epoch(): number {
    return this.#epoch
  }

  /** Undefined while the broker is not registered. */
  get lease(): Lease | undefined {
    return this.#lease?.lost.aborted ? undefined : this.#lease
  }

  /** Registers, and waits for a former registration of this id to expire. Throws if another live broker has the id. */
  async start(): Promise<void> {
    const { broker, sessionTimeoutMs, clock } = this.#options
    const deadline = clock.monotonicMs() + sessionTimeoutMs * SESSIONS_TO_WAIT + CALL_TIMEOUT_MS
    while (!(await this.#tryRegister())) {
      const vanished = await this.#vanished(sessionTimeoutMs * SESSIONS_TO_WAIT)
      if (vanished && clock.monotonicMs() < deadline) continue
      const holder = this.#options.image().brokers.get(broker.id)
      const where =
        holder?.endpoints.map(({ host, port }) => `${host}:${port}`).join(', ') ?? 'an unknown address'
      throw new Error(
        `another broker with id ${broker.id} is alive at ${where}: it kept its registration for longer than ` +
          `quorum.session.timeout.ms (${sessionTimeoutMs}). Give this broker another node.id, or stop the other one`,
      )
    }
  }

  /** Asks the controller to move this broker's leaderships away. */
  requestShutdown(): Promise<void> {
    this.#shuttingDown = true
    return this.#publish()
  }

  /** Tells the controller whether this broker is short of disk space, so that other replicas lead where they can. */
  setShortOfSpace(isShort: boolean): Promise<void> {
    this.#isShortOfSpace = isShort
    return this.#publish()
  }

  /** Tells the controller whether writes wait for a stalled disk, so that partitions go on without this broker. */
  setStalled(isStalled: boolean): Promise<void> {
    this.#isStalled = isStalled
    return this.#publish()
  }

  /** Publishes which master keys this broker needs and cannot use. */
  setMissingKeys(keys: readonly MissingKey[]): Promise<void> {
    this.#missingKeys = keys
    return this.#publish()
  }

  /** Publishes which replicas this broker cannot serve. Resolves when the quorum has the change. */
  setOfflineReplicas(replicas: ReplicaSet): Promise<void> {
    this.#offlineReplicas = replicas
    return this.#publish()
  }

  /**
   * Publishes which replicas are still missing. A replica leaves the list when the others have gone on without it and
   * this broker creates it again.
   */
  setMissingReplicas(replicas: ReplicaSet): Promise<void> {
    this.#missingReplicas = replicas
    return this.#publish()
  }

  /** Publishes which replicas lack earlier records, so that others lead where they can. */
  setIncompleteReplicas(replicas: ReplicaSet): Promise<void> | undefined {
    if (isDeepStrictEqual(replicas, this.#incompleteReplicas)) return undefined
    this.#incompleteReplicas = replicas
    return this.#publish()
  }

  /** Publishes which replicas from an older copy of a log directory have still not caught up. */
  setOutdatedReplicas(replicas: ReplicaSet): Promise<void> {
    this.#outdatedReplicas = replicas
    return this.#publish()
  }

  /** The log ends that the registration has, or is about to get. */
  get logEnds(): LogEnds {
    return this.#logEnds
  }

  setLogEnds({
    logEnds,
    hasMoreLogEnds = false,
  }: Pick<BrokerIdentity, 'logEnds' | 'hasMoreLogEnds'>): Promise<void> {
    this.#logEnds = copyOf(logEnds)
    this.#hasMoreLogEnds = hasMoreLogEnds
    return this.#publish()
  }

  /**
   * Removes a replica's log end from the registration, before the log is truncated. The result resolves when the quorum
   * has the change. It is undefined if the registration does not name this log end.
   */
  forgetLogEnd(topicId: string, index: number): Promise<void> | undefined {
    return this.#logEnds.get(topicId)?.delete(index) ? this.#publish() : undefined
  }

  /** Called when the whole tree was read again. A restored quorum may have an earlier value of the registration. */
  review(isRestored: boolean): void {
    const held = this.#options.image().brokers.get(this.brokerId)
    if (isRestored) this.#restored = held
    if (held?.epoch === this.#epoch && held.revision !== this.#writtenAt) void this.#publish()
  }

  /** Updates the registration in the quorum, and repeats that until it succeeds. Never rejects. */
  #publish(): Promise<void> {
    this.#version += 1
    this.#publishing ??= this.#publishAll().finally(() => {
      this.#publishing = undefined
    })
    return this.#publishing
  }

  async #publishAll(): Promise<void> {
    const { clock, logger } = this.#options
    let delayMs = FIRST_RETRY_MS
    for (let published = -1; published !== this.#version && !this.#closing.signal.aborted;) {
      const version = this.#version
      try {
        if (await this.#tryPublish()) {
          published = version
          continue
        }
      } catch (error) {
        logger.warn({ error, brokerId: this.brokerId }, 'the registration cannot be changed yet')
      }
      await clock.sleep(delayMs, this.#closing.signal).catch(() => {})
      delayMs = Math.min(delayMs * 2, MAX_RETRY_MS)
    }
  }

  async #tryPublish(): Promise<boolean> {
    const { lease } = this
    const held = this.#options.image().brokers.get(this.brokerId)
    if (lease === undefined || held?.epoch !== this.#epoch) return false
    const key = brokerKey(this.brokerId)
    const result = await this.#options.store.commit(
      {
        conditions: [{ key, modRevision: held.revision }],
        changes: [{ key, value: this.#value(), lease }],
      },
      CALL_TIMEOUT_MS,
    )
    if (!result.committed) return false
    this.#writtenAt = result.revision
    const { waitFor } = this.#options
    await waitFor(({ revision }) => revision >= result.revision, CALL_TIMEOUT_MS, this.#closing.signal)
    return true
  }

  /** Revokes the lease, so the other brokers see at once that this broker and its controllership are gone. Never rejects. */
  async close(): Promise<void> {
    this.#closing.abort(new Error('the registration is closed'))
    // If the quorum is dead, a registration that is under way only ends with its calls. It then revokes its own lease.
    await Promise.race([this.#registering, this.#options.clock.sleep(CLOSE_WAIT_MS)])
    await this.#lease?.revoke()
  }

  async #tryRegister(): Promise<boolean> {
    const { broker, sessionTimeoutMs, store, image, guard } = this.#options
    const key = brokerKey(broker.id)
    const conditions = [{ key, modRevision: 0 }, ...(guard ? [guard()] : [])]
    const lease = await store.lease(sessionTimeoutMs, CALL_TIMEOUT_MS)
    const before = image()
    const result = await store
      .commit({ conditions, changes: [{ key, value: this.#value(), lease }] }, CALL_TIMEOUT_MS)
      .catch(async (error: unknown) => {
        await lease.revoke()
        throw error
      })
    if (!result.committed || this.#closing.signal.aborted) {
      await lease.revoke()
      return false
    }
    this.#lease = lease
    this.#epoch = result.revision
    this.#writtenAt = result.revision
    this.#completeSince ??= result.revision
    void this.#whenLost(lease, result.revision, before).then((reason) => {
      this.#registering = this.#registerAgain(lease, reason)
    })
    return true
  }

  /**
   * Resolves, with the reason, when the lease is lost or another broker has removed the registration. `before` is the
   * image from before the registration.
   */
  #whenLost(lease: Lease, epoch: number, before: MetadataImage): Promise<string> {
    return new Promise((resolve) => {
      const onLost = (): void => resolve(String(lease.lost.reason))
      if (lease.lost.aborted) return onLost()
      lease.lost.addEventListener('abort', onLost, { once: true })
      // Revisions may go back after a restore. So a registration that the image has shown once counts as removed when
      // it is missing, whatever the revision is. And `before` says nothing, even if its revision is higher.
      let wasShown = false
      const isRemoved = (image: MetadataImage): boolean => {
        if (image === before) return false
        const isShown = image.brokers.get(this.brokerId)?.epoch === epoch
        wasShown ||= isShown
        return !isShown && (wasShown || image.revision >= epoch)
      }
      // Not AbortSignal.any: Node keeps that signal and its listeners in memory until it is aborted, even if nothing
      // else uses it.
      const over = new AbortController()
      const end = (): void => over.abort()
      const ends = [lease.lost, this.#closing.signal]
      for (const signal of ends) signal.addEventListener('abort', end)
      if (this.#closing.signal.aborted) end()
      void this.#options.waitFor(isRemoved, LONGEST_WAIT_MS, over.signal).then((removed) => {
        for (const signal of ends) signal.removeEventListener('abort', end)
        if (removed)
          resolve('it was removed: another broker could not connect to this address, or the quorum forgot it')
      })
    })
  }

  async #registerAgain(lost: Lease, reason: string): Promise<void> {
    const { clock, logger, broker } = this.#options
    const { signal } = this.#closing
    if (signal.aborted) return
    logger.warn({ brokerId: broker.id, epoch: this.#epoch, reason }, 'registration lost')
    let delayMs = FIRST_RETRY_MS
    while (!signal.aborted) {
      try {
        // The quorum may still have the lease, although this process has given it up.
        await lost.revoke()
        await this.#removeRestored()
        if (await this.#tryRegister()) {
          logger.info({ brokerId: broker.id, epoch: this.#epoch }, 'registered again')
          return
        }
        if (await this.#vanished(delayMs)) delayMs = FIRST_RETRY_MS
      } catch (error) {
        const level = error instanceof StoreUnavailableError ? 'warn' : 'error'
        if (!signal.aborted) logger[level]({ error, brokerId: broker.id }, 'cannot register again yet')
      }
      await clock.sleep(delayMs, signal).catch(() => {})
      delayMs = Math.min(delayMs * 2, MAX_RETRY_MS)
    }
  }

  /**
   * A backup may have this broker's registration under a lease that nobody renews. It would last for a whole session,
   * and so would the controller's key under the same lease.
   */
  async #removeRestored(): Promise<void> {
    const { image, remove } = this.#options
    const held = image().brokers.get(this.brokerId)
    if (held !== undefined && held.epoch === this.#restored?.epoch) await remove(held)
  }

  #vanished(timeoutMs: number): Promise<boolean> {
    return this.#options.waitFor(
      (image) => !image.brokers.has(this.brokerId),
      timeoutMs,
      this.#closing.signal,
    )
  }

  #value(): string {
    const { broker, clock } = this.#options
    return encodeBroker({
      ...broker,
      shuttingDown: this.#shuttingDown,
      ...(this.#isShortOfSpace && { shortOfSpace: true }),
      ...(this.#isStalled && { stalled: true }),
      offlineReplicas: this.#offlineReplicas,
      missingReplicas: this.#missingReplicas,
      incompleteReplicas: this.#incompleteReplicas,
      completeSince: this.#completeSince,
      outdatedReplicas: this.#outdatedReplicas,
      logEnds: this.#logEnds,
      hasMoreLogEnds: this.#hasMoreLogEnds,
      missingKeys: this.#missingKeys,
      timestampMs: clock.now(),
    })
  }
}

function copyOf(logEnds: LogEnds = new Map()): Map<string, Map<number, LogEnd>> {
  return new Map([...logEnds].map(([id, ends]) => [id, new Map(ends)]))
}
