/**
 * The metadata quorum: one tree that is always consistent but not always reachable. It carries out transactions one
 * after another, and its leases use the world's time. Each broker has a client whose requests and answers cross the
 * network to the host `quorum`. The quorum may carry out a request although its sender has given up.
 *
 * The quorum treats its clients as etcd does:
 *
 * - Without a majority it carries out nothing, and no lease expires. The next leader first extends all leases.
 * - It can be slow.
 * - The outcome of a request may remain unknown, whether the quorum carried it out or not.
 * - A watch may lag behind the answers. After a compaction it resumes with the whole tree.
 */
import type { SimulatedNetwork } from './simulated-network.ts'
import { between } from './random.ts'
import type { SimulatedProcess } from './simulated-process.ts'
import type { World } from './world.ts'
import {
  type CommitResult,
  type Entry,
  type Lease,
  type MetadataStore,
  NO_ALARMS,
  type StoreAlarms,
  StoreUnavailableError,
  type Transaction,
  type TreeUpdate,
} from '../../broker/metadata/store.ts'
import { ImageFold } from '../../broker/metadata/image-fold.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { silentLogger } from '../../common/runtime/logger.ts'

export const QUORUM_HOST = 'quorum'
const LATENCY_MS = { least: 0.2, most: 4 }
const DEFAULT_TIMEOUT_MS = 5_000
/** If a cut link holds a request back for longer, the request is lost. */
const HELD_MS = 2_000
const RETRY_MS = 50
const RENEWALS = 3
/** After a silence, one client in this many finds that the history was compacted, and gets the whole tree. */
const RESET_ONE_IN = 3
const TOPIC = /^\/brokers\/topics\/[^/]+$/
const STATE = /^\/brokers\/topics\/[^/]+\/partitions\/\d+\/state$/

interface LeaseState {
  readonly ttlMs: number
  expiresMs: number
  readonly keys: Set<string>
}

interface Write {
  readonly key: string
  readonly value: string | null
  readonly lease?: string | undefined
}

export class SimulatedQuorum {
  readonly world: World
  readonly network: SimulatedNetwork
  readonly #tree = new Map<string, Entry & { lease?: string }>()
  /** Undefined if the tree has changed since a check last asked for the image. */
  #image: MetadataImage | undefined
  #history: TreeUpdate[] = []
  readonly #leases = new Map<string, LeaseState>()
  readonly #clients = new Set<SimulatedStore>()
  revision = 1
  #leaseCount = 0
  /** Without a leader the quorum carries out nothing. */
  #hasLeader = true
  /** The longest time of a request, an answer or a change. Undefined for the usual time. */
  slowMs: number | undefined
  /** The share of transactions whose answer is lost. Such a transaction may or may not be carried out. */
  unknownOutcomes = 0
  /** The right values of damaged keys. */
  readonly #damaged = new Map<string, string>()
  /** The revisions at which the right values of damaged keys were written. */
  readonly #writtenAt = new Map<string, number>()
  /** How often the quorum was restored from a backup. */
  restores = 0
  /** Called at each restore. */
  onRestore: () => void = () => {}
  /** Called when the value of a key is made unreadable. */
  onDamage: (key: string) => void = () => {}
  /** Called for each transaction that was carried out. */
  onWrite: (update: TreeUpdate) => void = () => {}

  constructor(world: World, network: SimulatedNetwork) {
    this.world = world
    this.network = network
  }

  storeOf(process: SimulatedProcess): MetadataStore {
    return new SimulatedStore(this, process)
  }

  join(client: SimulatedStore): void {
    this.#clients.add(client)
  }

  leave(client: SimulatedStore): void {
    this.#clients.delete(client)
  }

  get hasLeader(): boolean {
    return this.#hasLeader
  }

  loseLeader(): void {
    this.#hasLeader = false
  }

  /** Elects a leader. It does not know when the leases were last renewed, so each lease gets its whole time again. */
  electLeader(): void {
    this.#hasLeader = true
    for (const [id, lease] of this.#leases) {
      lease.expiresMs = this.world.nowMs + lease.ttlMs
      this.#checkAt(id)
    }
    this.pumpAll()
  }

  latencyMs(): number {
    return between(this.world.random, LATENCY_MS.least, this.slowMs ?? LATENCY_MS.most)
  }

  /** Until `resumeWatch` the host's client gets no changes, although the quorum answers its requests. */
  stallWatch(host: string): void {
    for (const client of this.#clients) if (client.host === host) client.isStalled = true
  }

  resumeWatch(host: string): void {
    for (const client of this.#clients) {
      if (client.host !== host) continue
      client.isStalled = false
      client.pump(this.world.random() * RESET_ONE_IN < 1)
    }
  }

  /** Sends the whole tree to every client. */
  resetWatches(): void {
    for (const client of this.#clients) client.pump(true)
  }

  /** Call this after links were healed. */
  pumpAll(): void {
    for (const client of this.#clients) client.pump(this.world.random() * RESET_ONE_IN < 1)
  }

  commit({ conditions, changes }: Transaction): CommitResult {
    const holds = conditions.every(
      ({ key, modRevision }) => (this.#tree.get(key)?.modRevision ?? 0) === modRevision,
    )
    if (!holds || !changes.every(({ lease }) => lease === undefined || this.#leases.has(lease.id))) {
      return { committed: false }
    }
    const writes = changes.flatMap(({ key, value, lease, prefix }): Write[] =>
      prefix
        ? [...this.#tree.keys()]
            .filter((other) => other.startsWith(key))
            .map((other) => ({ key: other, value: null }))
        : [{ key, value, lease: lease?.id }],
    )
    return { committed: true, revision: this.#write(writes) }
  }

  /** Writes a value that no broker can read. The result restores the right value, unless another one was written. */
  damage(key: string, value: string): () => void {
    const { value: present, modRevision } = this.#tree.get(key)!
    if (!this.#damaged.has(key)) this.#writtenAt.set(key, modRevision)
    const right = this.#damaged.get(key) ?? present
    this.#write([{ key, value }], true)
    this.#damaged.set(key, right)
    this.onDamage(key)
    return () => {
      // Meanwhile a broker may have written the key, and the key may have been damaged again.
      const value = this.#damaged.get(key)
      if (value !== undefined) this.#write([{ key, value: repaired(key, value, this.#writtenAt.get(key)!) }])
    }
  }

  /**
   * Backs up the present tree. The result restores it, unless topics were created or deleted since. Only operators can
   * repair that case.
   */
  backUp(): () => void {
    const tree = new Map([...this.#tree].map(([key, entry]) => [key, this.#undamaged(entry)]))
    const { revision } = this
    const topicsIn = (entries: ReadonlyMap<string, Entry>): string =>
      [...entries.values()]
        .flatMap(({ key, createRevision }) => (TOPIC.test(key) ? createRevision : []))
        .join()
    return () => {
      if (topicsIn(tree) !== topicsIn(this.#tree)) return
      this.#image = undefined
      this.#tree.clear()
      this.#damaged.clear()
      for (const lease of this.#leases.values()) lease.keys.clear()
      for (const [key, entry] of tree) {
        // The lease of this key has ended since the backup, so the key would soon be deleted anyway.
        if (entry.lease !== undefined && !this.#leases.has(entry.lease)) continue
        this.#tree.set(key, entry)
        if (entry.lease !== undefined) this.#leases.get(entry.lease)!.keys.add(key)
      }
      this.revision = revision
      this.restores += 1
      this.#history = this.#history.filter((update) => update.revision <= revision)
      this.onRestore()
      for (const client of this.#clients) client.rewind()
    }
  }

  #write(writes: readonly Write[], isDamage = false): number {
    const made = writes.filter(({ key, value }) => value !== null || this.#tree.has(key))
    if (made.length === 0) return this.revision
    this.#image = undefined
    this.revision += 1
    const { revision } = this
    const changes = made.map(({ key, value, lease }) => {
      this.#detach(key)
      if (value === null) {
        this.#tree.delete(key)
        return { key, entry: undefined }
      }
      const entry = {
        key,
        value,
        createRevision: this.#tree.get(key)?.createRevision ?? revision,
        modRevision: revision,
      }
      this.#tree.set(key, lease === undefined ? entry : { ...entry, lease })
      if (lease !== undefined) this.#leases.get(lease)?.keys.add(key)
      return { key, entry }
    })
    const update = { revision, reset: false, changes }
    this.#history.push(update)
    for (const { key } of changes) this.#damaged.delete(key)
    if (!isDamage) this.onWrite(update)
    for (const client of this.#clients) client.pump(false)
    return revision
  }

  #detach(key: string): void {
    const lease = this.#tree.get(key)?.lease
    if (lease !== undefined) this.#leases.get(lease)?.keys.delete(key)
  }

  /** The tree for checks from outside the brokers, with the right values of damaged keys. */
  wholeTree(): TreeUpdate {
    const { changes, ...tree } = this.servedTree()
    return { ...tree, changes: changes.map(({ key, entry }) => ({ key, entry: this.#undamaged(entry) })) }
  }

  /** The entry as it was before any damage. The revision of a state says since when its replicas are in sync. */
  #undamaged<E extends Entry>(entry: E): E {
    const value = this.#damaged.get(entry.key)
    return value === undefined ? entry : { ...entry, value, modRevision: this.#writtenAt.get(entry.key)! }
  }

  /** The whole tree as a metadata image. */
  get image(): MetadataImage {
    if (this.#image === undefined) {
      const fold = new ImageFold(silentLogger)
      fold.apply(this.wholeTree())
      this.#image = fold.image
    }
    return this.#image
  }

  /** The tree that brokers read, with its damaged values. */
  servedTree() {
    const changes = [...this.#tree.values()].map(({ key, value, createRevision, modRevision }) => ({
      key,
      entry: { key, value, createRevision, modRevision },
    }))
    return { revision: this.revision, reset: true, changes }
  }

  updatesAfter(revision: number): TreeUpdate[] {
    return this.#history.slice(this.#history.findLastIndex((update) => update.revision <= revision) + 1)
  }

  grant(ttlMs: number): string {
    const id = `lease-${(this.#leaseCount += 1)}`
    this.#leases.set(id, { ttlMs, expiresMs: this.world.nowMs + ttlMs, keys: new Set() })
    this.#checkAt(id)
    return id
  }

  #checkAt(id: string): void {
    const lease = this.#leases.get(id)
    if (lease === undefined) return
    this.world.after(lease.expiresMs - this.world.nowMs, () => {
      if (!this.#hasLeader) return
      if ((this.#leases.get(id)?.expiresMs ?? Infinity) <= this.world.nowMs) this.revoke(id)
      else this.#checkAt(id)
    })
  }

  leaseLeftMs(key: string): number | undefined {
    const lease = this.#leases.get(this.#tree.get(key)?.lease ?? '')
    return lease === undefined ? undefined : lease.expiresMs - this.world.nowMs
  }

  renew(id: string): boolean {
    const lease = this.#leases.get(id)
    if (lease !== undefined) lease.expiresMs = this.world.nowMs + lease.ttlMs
    return lease !== undefined
  }

  revoke(id: string): void {
    const keys = [...(this.#leases.get(id)?.keys ?? [])]
    this.#leases.delete(id)
    this.#write(keys.map((key) => ({ key, value: null })))
  }
}

class SimulatedStore implements MetadataStore {
  readonly #quorum: SimulatedQuorum
  readonly #process: SimulatedProcess
  #listener: ((update: TreeUpdate) => void) | undefined
  #revision = 0
  #pumping = false
  #needsReset = false
  /** The quorum was restored, and the process does not know it yet. */
  #isRewound = false
  #answeredMs: number
  #closed = false
  isStalled = false

  constructor(quorum: SimulatedQuorum, process: SimulatedProcess) {
    this.#quorum = quorum
    this.#process = process
    this.#answeredMs = quorum.world.nowMs
    process.onDeath(() => quorum.leave(this))
  }

  get host(): string {
    return this.#process.host
  }

  get #isReached(): boolean {
    const { network, hasLeader } = this.#quorum
    const { host } = this
    return hasLeader && network.reaches(host, QUORUM_HOST) && network.reaches(QUORUM_HOST, host)
  }

  #latencyMs(): number {
    return this.#quorum.latencyMs()
  }

  async open(listener: (update: TreeUpdate) => void, timeoutMs: number): Promise<void> {
    // Drivers repeat this request until the timeout.
    const whole = await this.#call(() => this.#quorum.servedTree(), timeoutMs, timeoutMs)
    this.#revision = whole.revision
    this.#listener = listener
    listener(whole)
    this.#quorum.join(this)
    this.pump(false)
  }

  async commit(transaction: Transaction, timeoutMs = DEFAULT_TIMEOUT_MS): Promise<CommitResult> {
    const { random } = this.#quorum.world
    const isUnknown = random() < this.#quorum.unknownOutcomes
    const isCarriedOut = !isUnknown || random() < 0.5
    const result = await this.#call(() => {
      if (!isCarriedOut) return undefined
      // Revisions in the transaction may now stand for other changes.
      return this.#isRewound ? ({ committed: false } as const) : this.#quorum.commit(transaction)
    }, timeoutMs)
    if (result !== undefined && !isUnknown) return result
    throw new StoreUnavailableError('the answer of the quorum was lost')
  }

  /** Sends one request. The quorum carries it out once at most. The answer arrives when the link back is open. */
  #call<T>(work: () => T, timeoutMs: number, heldMs = HELD_MS): Promise<T> {
    const { world } = this.#quorum
    return new Promise((resolve, reject) => {
      if (this.#closed) return reject(new StoreUnavailableError('the metadata store is closed'))
      const sentMs = world.nowMs
      const cancelTimeout = this.#process.after(timeoutMs, () =>
        reject(new StoreUnavailableError(`no answer of the quorum within ${timeoutMs} ms`)),
      )
      const answer = (result: T): void => {
        if (!this.#isReached) return void world.after(RETRY_MS, () => answer(result))
        this.#process.run(() => {
          cancelTimeout()
          this.#answeredMs = world.nowMs
          resolve(result)
        })
      }
      const { restores } = this.#quorum
      const arrive = (): void => {
        // The connection broke when the quorum was restored.
        if (restores !== this.#quorum.restores) return
        if (this.#process.isDead && world.random() < 0.5) return
        if (this.#isReached) {
          const result = work()
          world.after(this.#latencyMs(), () => answer(result))
        } else if (world.nowMs - sentMs < heldMs) world.after(RETRY_MS, arrive)
      }
      world.after(this.#latencyMs(), arrive)
    })
  }

  rewind(): void {
    this.#isRewound = true
    this.pump(true)
  }

  /** Delivers the changes in order, while the quorum is reachable. */
  pump(reset: boolean): void {
    this.#needsReset ||= reset
    if (this.#pumping || this.#listener === undefined) return
    this.#pumping = true
    this.#quorum.world.after(this.#latencyMs(), () => {
      this.#pumping = false
      if (!this.#isReached || this.#closed || this.isStalled) return
      this.#process.run(() => this.#deliver())
    })
  }

  #deliver(): void {
    this.#answeredMs = this.#quorum.world.nowMs
    const updates = this.#needsReset
      ? [{ ...this.#quorum.servedTree(), ...(this.#isRewound && { rewound: true as const }) }]
      : this.#quorum.updatesAfter(this.#revision)
    this.#needsReset = false
    this.#isRewound = false
    for (const update of updates) {
      if (this.#closed) return
      this.#revision = update.revision
      this.#listener?.(update)
    }
  }

  async lease(ttlMs: number, timeoutMs = DEFAULT_TIMEOUT_MS): Promise<Lease> {
    const provenMs = this.#quorum.world.nowMs
    const id = await this.#call(() => this.#quorum.grant(ttlMs), timeoutMs)
    return new SimulatedLease({
      id,
      ttlMs,
      provenMs,
      process: this.#process,
      call: (work, ms) => this.#call(work, ms),
      quorum: this.#quorum,
    })
  }

  leaseLeftMs(key: string, timeoutMs = DEFAULT_TIMEOUT_MS): Promise<number | undefined> {
    return this.#call(() => this.#quorum.leaseLeftMs(key), timeoutMs)
  }

  silentMs(): number {
    return this.#isReached ? 0 : this.#quorum.world.nowMs - this.#answeredMs
  }

  alarms(): StoreAlarms {
    return NO_ALARMS
  }

  async close(): Promise<void> {
    this.#closed = true
    this.#quorum.leave(this)
  }
}

interface LeaseOptions {
  readonly id: string
  readonly ttlMs: number
  readonly provenMs: number
  readonly process: SimulatedProcess
  readonly quorum: SimulatedQuorum
  readonly call: <T>(work: () => T, timeoutMs: number) => Promise<T>
}

class SimulatedLease implements Lease {
  readonly id: string
  readonly ttlMs: number
  readonly #o: LeaseOptions
  readonly #lost = new AbortController()
  #provenMs: number
  #ended = false

  constructor(options: LeaseOptions) {
    this.#o = options
    this.id = options.id
    this.ttlMs = options.ttlMs
    this.#provenMs = options.provenMs
    this.#renewLater()
  }

  get lost(): AbortSignal {
    return this.#lost.signal
  }

  #renewLater(): void {
    const { process, quorum, call } = this.#o
    process.after(this.ttlMs / RENEWALS, () => {
      if (this.#ended) return
      if (quorum.world.nowMs - this.#provenMs >= this.ttlMs)
        return this.#lose('it could not be renewed in time')
      const askedMs = quorum.world.nowMs
      call(() => quorum.renew(this.id), this.ttlMs / RENEWALS).then(
        (alive) => {
          if (alive) this.#provenMs = askedMs
          else this.#lose('it has expired')
        },
        () => {},
      )
      this.#renewLater()
    })
  }

  #lose(reason: string): void {
    if (this.#ended) return
    this.#ended = true
    this.#lost.abort(new Error(`the lease ${this.id} is lost: ${reason}`))
  }

  async revoke(): Promise<void> {
    this.#ended = true
    await this.#o.call(() => this.#o.quorum.revoke(this.id), this.ttlMs).catch(() => {})
  }
}

/**
 * Repairs the state of a partition as docs/runbooks/quorum.md says. The partition has no leader until the controller
 * elects one. The election uses the replicas that were certainly in sync when the right value was written.
 */
function repaired(key: string, value: string, writtenAt: number): string {
  if (!STATE.test(key)) return value
  const state = JSON.parse(value) as { isr_revision?: number }
  return JSON.stringify({ ...state, leader: -1, isr_revision: state.isr_revision ?? writtenAt })
}
