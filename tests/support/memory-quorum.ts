/**
 * A metadata quorum in memory. It commits transactions one after another, without delay, and records them.
 * Each broker has a store of its own over one tree. A test can hide changes from a store, as if its broker
 * were frozen.
 */
import type {
  CommitResult,
  Entry,
  Lease,
  MetadataStore,
  StoreAlarms,
  Transaction,
  TreeChange,
  TreeUpdate,
} from '../../broker/metadata/store.ts'
import { NO_ALARMS } from '../../broker/metadata/store.ts'

interface Write {
  readonly key: string
  readonly value: string | null
  readonly lease?: string | undefined
}

type LeasedEntry = Entry & { readonly lease?: string | undefined }

export interface Backup {
  readonly revision: number
  readonly tree: ReadonlyMap<string, LeasedEntry>
}

export class MemoryQuorum {
  readonly #tree = new Map<string, LeasedEntry>()
  readonly #stores = new Set<MemoryStore>()
  readonly #leases = new Map<string, AbortController>()
  revision = 1
  /** The transactions of all stores. */
  readonly transactions: Transaction[] = []

  store(): MemoryStore {
    return new MemoryStore(this)
  }

  /** The value of a key; undefined when the key does not exist. */
  value(key: string): string | undefined {
    return this.#tree.get(key)?.value
  }

  commit(transaction: Transaction): CommitResult {
    this.transactions.push(transaction)
    const { conditions, changes } = transaction
    if (!conditions.every(({ key, modRevision }) => (this.#tree.get(key)?.modRevision ?? 0) === modRevision))
      return { committed: false }
    const keys = changes.flatMap(({ key, value, prefix, lease }): Write[] =>
      prefix
        ? [...this.#tree.keys()]
            .filter((other) => other.startsWith(key))
            .map((other) => ({ key: other, value: null }))
        : [{ key, value, lease: lease?.id }],
    )
    return { committed: true, revision: this.#write(keys) }
  }

  lease(ttlMs: number): Lease {
    const id = `lease-${this.#leases.size + 1}`
    const lost = new AbortController()
    this.#leases.set(id, lost)
    const revoke = async (): Promise<void> => {
      const held = [...this.#tree.values()].filter(({ lease }) => lease === id)
      this.#write(held.map(({ key }) => ({ key, value: null })))
    }
    return { id, ttlMs, lost: lost.signal, revoke }
  }

  /** Tells the holder that the quorum does not know its lease. */
  lose({ id }: Lease): void {
    this.#leases.get(id)!.abort(new Error(`the lease ${id} is lost`))
  }

  join(store: MemoryStore): TreeUpdate {
    this.#stores.add(store)
    const changes = [...this.#tree.values()].map((entry) => ({ key: entry.key, entry }))
    return { revision: this.revision, reset: true, changes }
  }

  backup(): Backup {
    return { revision: this.revision, tree: new Map(this.#tree) }
  }

  /** Restores the tree and the revision of the backup, and informs every store. */
  restore({ revision, tree }: Backup): void {
    this.revision = revision
    this.#tree.clear()
    for (const [key, entry] of tree) this.#tree.set(key, entry)
    const changes = [...tree.values()].map((entry) => ({ key: entry.key, entry }))
    for (const store of this.#stores) store.deliver({ revision, reset: true, rewound: true, changes })
  }

  leave(store: MemoryStore): void {
    this.#stores.delete(store)
  }

  #write(writes: readonly Write[]): number {
    if (writes.length === 0) return this.revision
    const modRevision = (this.revision += 1)
    const changes = writes.map(({ key, value, lease }): TreeChange => {
      const createRevision = this.#tree.get(key)?.createRevision ?? modRevision
      this.#tree.delete(key)
      if (value === null) return { key, entry: undefined }
      const entry = { key, value, createRevision, modRevision, lease }
      this.#tree.set(key, entry)
      return { key, entry }
    })
    for (const store of this.#stores) store.deliver({ revision: modRevision, reset: false, changes })
    return modRevision
  }
}

export class MemoryStore implements MetadataStore {
  readonly #quorum: MemoryQuorum
  #listener: (update: TreeUpdate) => void = () => {}
  #held: TreeUpdate[] | undefined
  /** Each transaction waits for this promise. */
  beforeCommit: () => Promise<void> = () => Promise.resolve()
  /** Leases never expire by themselves. This is the time that they claim to have left. */
  leaseLeft: () => Promise<number | undefined> = () => Promise.resolve(Infinity)

  constructor(quorum: MemoryQuorum) {
    this.#quorum = quorum
  }

  async open(listener: (update: TreeUpdate) => void): Promise<void> {
    this.#listener = listener
    listener(this.#quorum.join(this))
  }

  /** Hides all changes from this store until `resume`. */
  hold(): void {
    this.#held ??= []
  }

  resume(): void {
    const held = this.#held ?? []
    this.#held = undefined
    for (const update of held) this.#listener(update)
  }

  deliver(update: TreeUpdate): void {
    if (this.#held === undefined) this.#listener(update)
    else this.#held.push(update)
  }

  async commit(transaction: Transaction): Promise<CommitResult> {
    await this.beforeCommit()
    return this.#quorum.commit(transaction)
  }

  async lease(ttlMs: number): Promise<Lease> {
    return this.#quorum.lease(ttlMs)
  }

  leaseLeftMs(): Promise<number | undefined> {
    return this.leaseLeft()
  }

  silentMs(): number {
    return 0
  }

  alarms(): StoreAlarms {
    return NO_ALARMS
  }

  async close(): Promise<void> {
    this.#quorum.leave(this)
  }
}
