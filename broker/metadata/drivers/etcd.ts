/**
 * The metadata store in an etcd quorum. The difficult parts have their own files:
 *
 * - etcd-gateway.ts: calls to any member that answers
 * - etcd-lanes.ts: commits with an exact outcome
 * - etcd-lease.ts: leases that outlive a frozen member
 * - etcd-watch.ts: a watch that outlives a frozen member
 * - etcd-history.ts: a quorum that went back to an earlier state
 */
import { randomUUID } from 'node:crypto'
import { setMaxListeners } from 'node:events'
import type { CertificateFiles } from '../../../common/runtime/certificate-files.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import type { Logger } from '../../../common/runtime/logger.ts'
import {
  type StoreAlarms,
  StoreUnavailableError,
  type CommitResult,
  type Entry,
  type Lease,
  type MetadataStore,
  type QuorumMember,
  type Transaction,
  type TreeUpdate,
} from '../store.ts'
import { CLUSTER_ID_KEY } from '../keys.ts'
import { EtcdError, EtcdGateway, type Deadline } from './etcd-gateway.ts'
import { EtcdHealth } from './etcd-health.ts'
import { EtcdHistory } from './etcd-history.ts'
import { EtcdLanes } from './etcd-lanes.ts'
import { EtcdLease, leaseLeftMs } from './etcd-lease.ts'
import { EtcdMembers } from './etcd-members.ts'
import { EtcdTransport } from './etcd-transport.ts'
import { EtcdTree, put, type RangeReply } from './etcd-tree.ts'
import { EtcdWatch } from './etcd-watch.ts'

const DEFAULT_TIMEOUT_MS = 5_000
const PAGE_KEYS = 1_000
const COMPACTED = 11
/** Time to live of the lease for this client's own keys. It is longer than a quorum is usually away. */
const CLIENT_LEASE_MS = 60_000

export interface EtcdStoreOptions {
  /** "host:port" of each member. */
  readonly members: readonly string[]
  /** "" or "/name". The tree lies below it. */
  readonly chroot: string
  /** With certificates, connections to the members use TLS. */
  readonly certificates?: CertificateFiles | undefined
  readonly clock: Clock
  readonly logger: Logger
}

export class EtcdStore implements MetadataStore {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #client = randomUUID()
  readonly #closing = new AbortController()
  readonly #history: EtcdHistory
  readonly #health: EtcdHealth
  readonly #gateway: EtcdGateway
  readonly #tree: EtcdTree
  readonly #lanes: EtcdLanes
  readonly #members: EtcdMembers
  /** The member that this client tries first. It is random, so that clients spread over the members. */
  readonly #memberAt = Buffer.from(this.#client)[0]!
  #clientLease: Lease | undefined
  #granting: Promise<Lease> | undefined
  #watch: EtcdWatch | undefined
  /** The last known `/cluster/id`. A tree without it, or with another value, is not this cluster's. */
  #identity: Entry | undefined
  /** Why writes are refused: the present tree is not this cluster's. */
  #foreign: string | undefined

  constructor({ members, chroot, certificates, clock, logger }: EtcdStoreOptions) {
    this.#clock = clock
    this.#logger = logger
    setMaxListeners(0, this.#closing.signal)
    this.#health = new EtcdHealth(clock, logger)
    this.#history = new EtcdHistory(members.length, (reason) => this.#watch?.rewound(reason))
    const transport = new EtcdTransport(certificates)
    this.#members = new EtcdMembers(members, transport, this.#history)
    this.#gateway = new EtcdGateway({
      members,
      preferred: this.#memberAt,
      transport,
      clock,
      closing: this.#closing.signal,
      history: this.#history,
      health: this.#health,
    })
    this.#tree = new EtcdTree(chroot)
    this.#lanes = new EtcdLanes({
      gateway: this.#gateway,
      tree: this.#tree,
      client: this.#client,
      clock,
      lease: (deadline) => this.#leaseOfClient(deadline),
      dropLease: (lease) => {
        if (this.#clientLease === lease) this.#clientLease = undefined
        void lease.revoke()
      },
    })
  }

  /** The member that serves the watch ("host:port"), or undefined before `open`. */
  get watchedMember(): string | undefined {
    return this.#watch?.member
  }

  async open(listener: (update: TreeUpdate) => void, timeoutMs: number): Promise<void> {
    const deadline = this.#gateway.deadline(timeoutMs)
    const [tree] = await Promise.all([this.#read(deadline), this.#checkMembers(deadline)])
    this.#watch = new EtcdWatch(
      {
        gateway: this.#gateway,
        tree: this.#tree,
        clock: this.#clock,
        logger: this.#logger,
        closing: this.#closing.signal,
        history: this.#history,
        read: () => this.#readOwn(),
        beat: () => this.#beat(),
        listener: (update) => {
          this.#identity = update.changes.find(({ key }) => key === CLUSTER_ID_KEY)?.entry ?? this.#identity
          listener(update)
        },
      },
      this.#memberAt,
    )
    this.#watch.start(tree)
  }

  /** Throws if the members that answer belong to different etcd clusters. Each cluster would get a part of the writes. */
  async #checkMembers(deadline: Deadline): Promise<void> {
    const { members } = this.#gateway
    await Promise.allSettled(
      members.map((member) => this.#gateway.at(member, '/v3/maintenance/status', {}, deadline)),
    )
    const { clusters } = this.#history
    if (new Set(clusters.values()).size <= 1) return
    const list = [...clusters].map(([member, id]) => `${member} of ${id}`).join(', ')
    throw new Error(
      `quorum.connect names members of different etcd clusters: ${list}. Name the members of one of them`,
    )
  }

  async commit(transaction: Transaction, timeoutMs = DEFAULT_TIMEOUT_MS): Promise<CommitResult> {
    this.#checkWritable()
    const deadline = this.#gateway.deadline(timeoutMs)
    const result = await this.#health.timed(this.#lanes.commit(this.#fenced(transaction), deadline))
    if (result.committed) {
      this.#health.wrote()
      this.#watch?.expect(result.revision)
    }
    return result
  }

  /**
   * Adds the condition that `/cluster/id` is unchanged. Otherwise this client could write to a quorum that has lost its
   * data, before it notices the loss.
   */
  #fenced({ conditions, changes }: Transaction): Transaction {
    if (this.#identity === undefined || conditions.some(({ key }) => key === CLUSTER_ID_KEY))
      return { conditions, changes }
    const { key, modRevision } = this.#identity
    return { conditions: [...conditions, { key, modRevision }], changes }
  }

  #checkWritable(): void {
    this.#closing.signal.throwIfAborted()
    if (this.#foreign !== undefined) throw new StoreUnavailableError(this.#foreign)
  }

  async lease(ttlMs: number, timeoutMs = DEFAULT_TIMEOUT_MS): Promise<Lease> {
    this.#checkWritable()
    return this.#grant(ttlMs, timeoutMs, true)
  }

  #grant(ttlMs: number, timeoutMs: number, moves: boolean): Promise<Lease> {
    const { signal: closing } = this.#closing
    return EtcdLease.grant(ttlMs, timeoutMs, {
      gateway: this.#gateway,
      clock: this.#clock,
      logger: this.#logger,
      closing,
      moves,
    })
  }

  async leaseLeftMs(key: string, timeoutMs = DEFAULT_TIMEOUT_MS): Promise<number | undefined> {
    const deadline = this.#gateway.deadline(timeoutMs)
    const { kvs } = await this.#gateway.call<RangeReply>('/v3/kv/range', this.#tree.at(key), deadline)
    const lease = kvs?.[0]?.lease
    return lease === undefined ? undefined : leaseLeftMs(lease, this.#gateway, deadline)
  }

  silentMs(): number {
    return this.#gateway.silentMs()
  }

  alarms(): StoreAlarms {
    return this.#health.alarms
  }

  members(): Promise<readonly QuorumMember[]> {
    return this.#members.look()
  }

  async close(): Promise<void> {
    if (this.#closing.signal.aborted) return
    await this.#clientLease?.revoke()
    this.#closing.abort(new StoreUnavailableError('the metadata store is closed'))
    this.#watch?.stop()
    this.#gateway.close()
  }

  async #beat(): Promise<void> {
    const deadline = this.#gateway.deadline(DEFAULT_TIMEOUT_MS)
    const lease = await this.#leaseOfClient(deadline)
    const { request_put } = put(this.#tree.clientKey(this.#client, 'beat'), randomUUID(), lease.id) as {
      request_put: object
    }
    const reply = await this.#gateway.call<RangeReply>('/v3/kv/put', request_put, deadline)
    this.#health.wrote()
    this.#watch?.expect(Number(reply.header.revision))
  }

  async #leaseOfClient({ timeoutMs }: Deadline): Promise<Lease> {
    const held = this.#clientLease
    if (held !== undefined && !held.lost.aborted) return held
    // This lease must not move its keys. A move writes them, and a lane recognizes its transactions by its key's
    // revision.
    this.#granting ??= this.#grant(CLIENT_LEASE_MS, timeoutMs, false).finally(() => {
      this.#granting = undefined
    })
    this.#clientLease = await this.#granting
    return this.#clientLease
  }

  /** Reads the whole tree again. If it has become another cluster's, this rejects and all later writes are refused. */
  async #readOwn(): Promise<TreeUpdate> {
    const tree = await this.#read(this.#gateway.deadline(DEFAULT_TIMEOUT_MS))
    const found = tree.changes.find(({ key }) => key === CLUSTER_ID_KEY)?.entry
    const isOwn = this.#identity === undefined || found?.value === this.#identity.value
    this.#foreign = isOwn
      ? undefined
      : `the metadata quorum ${found === undefined ? 'has lost the metadata of this cluster' : 'holds the metadata of another cluster now'}: ` +
        `${CLUSTER_ID_KEY} was ${this.#identity?.value} and is ${found?.value ?? 'not there'}. The broker goes on with what it knew, ` +
        'and changes nothing, until the quorum is restored from a backup: docs/runbooks/quorum.md'
    if (this.#foreign !== undefined) throw new StoreUnavailableError(this.#foreign)
    return tree
  }

  /** Reads the whole tree at one revision, in pages. Starts again if that revision is compacted meanwhile. */
  async #read(deadline: Deadline): Promise<TreeUpdate> {
    for (;;) {
      try {
        return await this.#readAtOneRevision(deadline)
      } catch (error) {
        if (!(error instanceof EtcdError) || error.code !== COMPACTED) throw error
        if (this.#clock.monotonicMs() >= deadline.atMs) {
          throw new StoreUnavailableError('the quorum compacts faster than the metadata can be read', {
            cause: error,
          })
        }
      }
    }
  }

  async #readAtOneRevision(deadline: Deadline): Promise<TreeUpdate> {
    const entries: Entry[] = []
    let revision: string | undefined
    let after: string | undefined
    for (;;) {
      const at = revision === undefined ? {} : { revision }
      const page = await this.#gateway.call<RangeReply>(
        '/v3/kv/range',
        { ...this.#tree.range(after), limit: String(PAGE_KEYS), ...at },
        deadline,
      )
      revision ??= page.header.revision
      const keyValues = page.kvs ?? []
      entries.push(...keyValues.flatMap((kv) => this.#tree.entry(kv) ?? []))
      if (!page.more || keyValues.length === 0) {
        const changes = entries.map((entry) => ({ key: entry.key, entry }))
        return { revision: Number(revision), reset: true, changes }
      }
      after = this.#tree.pathOf(keyValues.at(-1)!)
    }
  }
}
