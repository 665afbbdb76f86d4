/** The order within one process, as 632c876d exported it. Watermarks have replaced it. */
import type { Consumer, DeliveryCallback, ProducerRecord } from '../../client/api.ts'
import { earliestOf, type Input } from '../../streams/tasks/input.ts'
import { sinksOf, type Subtopology, topicName } from '../../streams/topology/plan.ts'
import type { RunningTask as Running } from '../../streams/runtime/running-task.ts'
import type { StreamsContext } from '../../streams/runtime/context.ts'

export * from '../../streams/runtime/running-task.ts'

type Filled = Input & { filledAtMs?: number }
type RunningTask = Running & { uncommittedMs?: number }

export function isAwaited(idle: Filled, next: Filled, maxIdleMs: number): boolean {
  return (
    maxIdleMs > 0 &&
    performance.now() < Math.max(idle.filledAtMs ?? -Infinity, next.filledAtMs ?? -Infinity) + maxIdleMs
  )
}

/** Returns the task of the lane that may process a record now. Lanes take turns. */
export type Lane = () => RunningTask | undefined

export class TimeOrder {
  readonly #consumer: Consumer
  readonly #maxIdleMs: number
  /** The sub-topology that writes each repartition topic, and the ends that this process has given its partitions. */
  readonly #repartitions = new Map<string, { readonly writer: Subtopology; readonly ends: number[] }>()
  #tasks = new Map<Subtopology, RunningTask[]>()

  constructor({ topology: { subtopologies }, settings }: StreamsContext, consumer: Consumer) {
    this.#consumer = consumer
    this.#maxIdleMs = settings.maxIdleMs
    const usesTime = subtopologies.some(
      ({ stores, copartitioned }) => copartitioned.length > 0 || stores.some(({ timeOf }) => timeOf),
    )
    if (!usesTime || settings.maxIdleMs < 0) return
    for (const writer of subtopologies)
      for (const topic of sinksOf(writer))
        if (topic.isRepartition)
          this.#repartitions.set(topicName(settings.applicationId, topic), { writer, ends: [] })
  }

  /** Only windows, timers and joins depend on the order. */
  get isNeeded(): boolean {
    return this.#repartitions.size > 0
  }

  callbackFor({ topic }: ProducerRecord): DeliveryCallback | undefined {
    const ends = this.#repartitions.get(topic)?.ends
    return ends && ((_, delivery) => delivery && (ends[delivery.partition] = delivery.offset + 1))
  }

  lanesOf(running: readonly RunningTask[]): Lane[] {
    if (!this.isNeeded) return running.map((one) => () => (one.isReady ? one : undefined))
    this.#tasks = Map.groupBy(running, ({ task }) => task.plan)
    const writers = Array.from(this.#repartitions.values(), ({ writer }) => writer)
    return [...this.#tasks]
      .flatMap(([plan, tasks]) => (writers.includes(plan) ? [tasks] : tasks.map((one) => [one])))
      .map((tasks) => this.#laneOf(tasks))
  }

  #laneOf(tasks: readonly RunningTask[]): Lane {
    const inputs = tasks.flatMap(({ task }) => task.inputs)
    return () => {
      const next = earliestOf(inputs)
      const owner = next && tasks.find(({ task }) => task.inputs.includes(next))
      if (!owner?.isReady || this.#mayGetEarlier(tasks, next!, [owner.task.plan])) return undefined
      owner.uncommittedMs = Math.min(owner.uncommittedMs ?? Infinity, next!.head()!.timestamp)
      return owner
    }
  }

  /** `asked` has the waiting sub-topology, and then the visited ones. A wait for its own records would cost a commit for each record. */
  #mayGetEarlier(tasks: readonly RunningTask[], next: Input, asked: Subtopology[]): boolean {
    const timeMs = next.head()!.timestamp
    const mayGive = (input: Input): boolean => {
      const head = input.head()
      if (head !== undefined) return head.timestamp < timeMs
      if (this.#consumer.lag(input) !== 0) return input.timeMs < timeMs
      const { writer, ends } = this.#repartitions.get(input.topic) ?? {}
      if (writer === undefined) return input.timeMs < timeMs && isAwaited(input, next, this.#maxIdleMs)
      if (writer === asked[0]) return false
      if ((ends![input.partition] ?? 0) > input.receivedUpTo) return true
      if (asked.includes(writer)) return false
      asked.push(writer)
      const writers = this.#tasks.get(writer) ?? []
      return (
        writers.some(({ uncommittedMs = Infinity }) => uncommittedMs < timeMs) ||
        this.#mayGetEarlier(writers, next, asked)
      )
    }
    return tasks.some(({ task }) => task.inputs.some(mayGive))
  }
}
