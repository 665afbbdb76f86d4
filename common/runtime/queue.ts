/**
 * Runs tasks one at a time, in the order of their arrival. So a task can change shared state over several `await`s,
 * and no other task sees the steps in between. The queue is bounded: if it is full, it refuses tasks instead of
 * growing.
 */

export class QueueFullError extends Error {
  override readonly name = 'QueueFullError'
}

export class QueueClosedError extends Error {
  override readonly name = 'QueueClosedError'
}

export class SerialQueue {
  readonly #capacity: number
  #size = 0
  #closed = false
  #last: Promise<unknown> = Promise.resolve()

  /** `capacity`: maximum number of tasks that wait or run. */
  constructor(capacity: number) {
    this.#capacity = capacity
  }

  /** Number of tasks that wait or run. */
  get size(): number {
    return this.#size
  }

  /**
   * Runs `task` after all earlier ones have settled. If the task fails, only this caller gets the error, and later
   * tasks still run. Rejects with QueueFullError or QueueClosedError if the task was not run.
   */
  async run<T>(task: () => Promise<T> | T): Promise<T> {
    if (this.#closed) throw new QueueClosedError('the queue is closed')
    if (this.#size >= this.#capacity) throw new QueueFullError(`${this.#size} tasks are queued already`)
    this.#size += 1
    const result = this.#last.then(task)
    this.#last = result.then(
      () => this.#leave(),
      () => this.#leave(),
    )
    return result
  }

  #leave(): void {
    this.#size -= 1
  }

  /** Takes no more tasks. Resolves when the queued ones have settled. */
  async close(): Promise<void> {
    this.#closed = true
    await this.#last
  }
}
