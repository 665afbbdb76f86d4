/** Tracks work that other code waits for: how much is pending, and when all has ended. */
export class Pending {
  #count = 0
  #settled: PromiseWithResolvers<void> | undefined

  get isEmpty(): boolean {
    return this.#count === 0
  }

  /** Counts `promise` until it settles, and returns it. */
  track<T>(promise: Promise<T>): Promise<T> {
    this.begin()
    promise.then(this.end, this.end)
    return promise
  }

  /** Counts work without a promise, until `end` is called for it. */
  begin(): void {
    this.#count += 1
  }

  readonly end = (): void => {
    this.#count -= 1
    if (this.#count > 0) return
    this.#settled?.resolve()
    this.#settled = undefined
  }

  /** Resolves when no work is pending, whether it succeeded or failed. */
  async settled(): Promise<void> {
    if (this.#count === 0) return
    this.#settled ??= Promise.withResolvers()
    await this.#settled.promise
  }
}
