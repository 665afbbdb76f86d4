/**
 * Runs the tasks that create, change and remove the partitions of a broker: one at a time for each partition,
 * and a few at a time in total.
 */
import type { Clock } from '../../common/runtime/clock.ts'
import { TaskPool } from '../../common/runtime/event-loop.ts'

/** Tasks that run at the same time: enough to keep a disk busy. */
const AT_ONCE = 32

export class PartitionTasks {
  /** Tasks that wait or run, by partition key. */
  readonly #tasks = new Map<string, Promise<void>>()
  readonly #pool: TaskPool

  constructor(clock: Clock) {
    this.#pool = new TaskPool(clock, AT_ONCE)
  }

  /**
   * Runs `task`, unless the partition already has a task that waits or runs. `task` must not reject, and must
   * call `end`. Topics take turns, so a small one does not wait for the creation of a large one.
   */
  begin(key: string, task: () => Promise<void>, topic?: string): void {
    if (!this.#tasks.has(key)) this.#tasks.set(key, this.#pool.run(task, topic))
  }

  /** The partition's task is over in this turn of the event loop. From now on, begin() starts a new one. */
  end(key: string): void {
    this.#tasks.delete(key)
  }

  /** Waits for the partition's task, then runs `action` alone. Settles like `action`. */
  async undisturbed(key: string, action: () => Promise<void>): Promise<void> {
    while (this.#tasks.has(key)) await this.#tasks.get(key)
    const done = action()
    this.#tasks.set(
      key,
      done.catch(() => {}),
    )
    try {
      await done
    } finally {
      this.#tasks.delete(key)
    }
  }

  /** Resolves when all present tasks are over. */
  async settled(): Promise<void> {
    await Promise.all(this.#tasks.values())
  }
}
