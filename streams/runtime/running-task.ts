/** Connects a task with the consumer: it bounds the records that wait, keeps several inputs in step, and knows the offsets to commit. */
import type { Consumer, PartitionOffset } from '../../client/api.ts'
import { earliestOf, type Input } from '../tasks/input.ts'
import type { Task } from '../tasks/task.ts'
import { nameOf } from './restorer.ts'

/** A partition with more waiting records is paused. */
const MAX_WAITING_RECORDS = 1000

export class RunningTask {
  readonly task: Task
  /** The earliest timestamp since the last commit. The results of these records may still be on their way. */
  uncommittedMs = Infinity
  readonly #consumer: Consumer
  readonly #maxIdleMs: number
  readonly #paused: Set<Input>

  /** The task's partitions are paused until now. */
  constructor(task: Task, consumer: Consumer, maxIdleMs: number) {
    this.task = task
    this.#consumer = consumer
    this.#maxIdleMs = maxIdleMs
    this.#paused = new Set(task.inputs)
    this.regulate()
  }

  /** An empty input may still get an earlier record than the others have. So the task waits for it, as Java's does (KIP-695). */
  get isReady(): boolean {
    const { inputs, hasRoom } = this.task
    if (!hasRoom) return false
    if (inputs.length === 1) return inputs[0]!.length > 0
    const next = earliestOf(inputs)
    if (next === undefined || this.#maxIdleMs < 0) return next !== undefined
    return !inputs.some(
      (input) =>
        input.length === 0 && (this.#consumer.lag(input) !== 0 || isAwaited(input, next, this.#maxIdleMs)),
    )
  }

  regulate(): void {
    for (const input of this.task.inputs)
      if (input.length <= MAX_WAITING_RECORDS) {
        if (this.#paused.delete(input)) this.#consumer.resume([input])
      } else if (!this.#paused.has(input)) {
        this.#paused.add(input)
        this.#consumer.pause([input])
      }
  }

  /** `positions` are the consumer's, by partition. They also pass the markers of transactions. */
  offsets(positions: ReadonlyMap<string, number>): PartitionOffset[] {
    return this.task.inputs.flatMap((input) => {
      const offset = input.first?.offset ?? positions.get(nameOf(input))
      const { topic, partition } = input
      return offset === undefined ? [] : { topic, partition, offset, metadata: this.task.metadataOf(input) }
    })
  }
}

/** Whether the records of `next` still wait for a producer to write to the idle input. */
export function isAwaited(idle: Input, next: Input, maxIdleMs: number): boolean {
  return maxIdleMs > 0 && performance.now() < Math.max(idle.filledAtMs, next.filledAtMs) + maxIdleMs
}
