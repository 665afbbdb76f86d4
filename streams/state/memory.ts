/** The one memory limit of an application. The caches of all stores share most of it, and SQLite's pages get the rest. */

export interface MemoryUser {
  limitPages(bytes: number): void
  /** Moves what it can from its caches into its file. */
  shed(): void
}

export const DEFAULT_MEMORY_BYTES = 32 * 1024 * 1024
const SHARE_OF_PAGES = 0.25
/** One record, or one scheduled call, may go over the caches' share by this factor. */
const OVERDRAFT = 1.1

export class Memory {
  /** What the caches have. */
  usedBytes = 0
  readonly #cacheBytes: number
  readonly #pageBytes: number
  readonly #users = new Set<MemoryUser>()

  constructor(limitBytes: number) {
    this.#pageBytes = limitBytes * SHARE_OF_PAGES
    this.#cacheBytes = (limitBytes - this.#pageBytes) / OVERDRAFT
  }

  get isFull(): boolean {
    return this.usedBytes > this.#cacheBytes
  }

  get isOverdrawn(): boolean {
    return this.usedBytes > this.#cacheBytes * OVERDRAFT
  }

  add(user: MemoryUser): void {
    this.#users.add(user)
    for (const one of this.#users) one.limitPages(this.#pageBytes / this.#users.size)
  }

  remove(user: MemoryUser): void {
    this.#users.delete(user)
  }

  shed(): void {
    for (const user of this.#users) user.shed()
  }
}
