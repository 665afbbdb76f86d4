/** Notices when the topic of a table has lost its beginning, or was emptied. */
import type { Cleanup } from '../../client/admin/cleanup.ts'
import { EARLIEST, listOffsets, type PartitionOffset, type TopicPartition } from '../../client/api.ts'
import { StreamsError } from '../errors.ts'
import { snapshotAdvice } from '../reset-advice.ts'
import { decodeMetadata } from '../tasks/offset-metadata.ts'
import type { Task } from '../tasks/task.ts'
import { CapturedInput } from './captured-input.ts'
import { cleanupOf } from './cleanup.ts'
import type { StreamsContext } from './context.ts'
import { TableBacklog } from './table-backlog.ts'

export class TableInputs {
  readonly #context: StreamsContext
  readonly #warned = new Set<string>()

  constructor(context: StreamsContext) {
    this.#context = context
  }

  /** Checks the offsets at which a task starts, and returns its captured inputs. */
  async open(all: readonly PartitionOffset[]): Promise<CapturedInput[]> {
    const { cluster, topics, settings } = this.#context
    const inputs: CapturedInput[] = []
    for (const start of all) {
      const { topic, offset, metadata = '' } = start
      const kind = topics.tables.get(topic)
      const continues = topics.keepsState && start.metadata !== undefined
      const beginsLate = offset > 0 && decodeMetadata(metadata) === undefined && !continues
      if (kind !== 'captured' && !(kind === 'plain' && beginsLate)) continue
      const [first] = (await this.#firstOffsets([start])) as [number]
      const cleanup = await cleanupOf(cluster, topic)
      if (beginsLate && first > 0 && cleanup?.hasRetention !== false) this.#lacksBeginning(start, cleanup)
      if (kind === 'plain') continue
      if (beginsLate && first > 0 && cleanup?.hasRetention === false)
        this.#warn(
          `The table of topic ${topic} is built without the topic's deleted records. That is right after a snapshot. If you have only turned retention off, it lacks rows until the connector takes one.`,
        )
      if (beginsLate && offset > first)
        this.#warn(
          `The table of topic ${topic} does not start at the topic's first record, so it may lack rows until the connector takes a snapshot.`,
        )
      if (cleanup === undefined)
        settings.warnUntilAccepted(
          `The application may not read the settings of topic ${topic}, so it cannot tell whether its table has missed deletes. Allow that: kafka-acls --bootstrap-server ${settings.cluster.bootstrap[0]} --add --allow-principal User:NAME --operation DescribeConfigs --topic ${topic}`,
        )
      const input = new CapturedInput(this.#context, start, first, cleanup?.deleteRetentionMs ?? Infinity)
      await this.#follow(input, first)
      if (offset < first) throw await this.lossIn(topic)
      inputs.push(input)
    }
    return inputs
  }

  /** By topic. */
  backlogsOf({ inputs }: Task, starts: readonly PartitionOffset[]): Map<string, TableBacklog> {
    return new Map(
      starts.map((start) => {
        const isJoined = inputs.some(
          ({ topic, order, isRepartition }) => topic === start.topic && order?.isFirst && !isRepartition,
        )
        return [start.topic, new TableBacklog(this.#context, start, isJoined, (text) => this.#warn(text))]
      }),
    )
  }

  async check(inputs: readonly CapturedInput[]): Promise<void> {
    if (inputs.length === 0) return
    for (const [index, first] of (await this.#firstOffsets(inputs)).entries())
      await this.#follow(inputs[index]!, first)
  }

  /** The failure for a captured topic that no longer has the application's offset. */
  async lossIn(topic: string): Promise<StreamsError> {
    const { cluster, topics } = this.#context
    if ((await cleanupOf(cluster, topic))?.hasRetention === false) return this.#emptied(topic)
    return new StreamsError(
      `Topic ${topic} has lost changes that the application had not read, so its table may be outdated. ${this.#fix(topic)}\n${topics.confirmAdvice('none of the lost changes was a delete', topic)}${topics.resetAdvice}`,
    )
  }

  /** Retention takes only records that the store has. But the rows of an emptied topic get no deletes. */
  async #follow(input: CapturedInput, first: number): Promise<void> {
    if (first <= input.firstOffset) return
    const { cluster, topics } = this.#context
    const cleanup = await cleanupOf(cluster, input.topic)
    if (cleanup?.hasRetention === false) throw this.#emptied(input.topic)
    if (cleanup === undefined)
      this.#warn(
        `Topic ${input.topic} has lost its first records. After retention, no action is needed. If it was emptied, its table still has the former rows. ${topics.resetAdvice}`,
      )
    input.firstOffset = first
  }

  #emptied(topic: string): StreamsError {
    const { topics } = this.#context
    return new StreamsError(
      `Topic ${topic} was emptied, or has lost its first records. Its table still has the former rows. ${topics.confirmAdvice('the application had read those records, and no row is gone without a delete', topic)}Otherwise let the connector take a snapshot, unless it has just done so, and reset. ${topics.resetAdvice}`,
    )
  }

  /** Only warns for a plain table, which may expire rows by retention, and for offsets that an operator has set with a tool. */
  #lacksBeginning({ topic, metadata }: PartitionOffset, cleanup: Cleanup | undefined): void {
    const { topics } = this.#context
    const problem = `Topic ${topic} has lost its beginning, so its table lacks the rows that have not been written since.`
    if (topics.tables.get(topic) === 'plain' || metadata !== undefined || cleanup === undefined)
      return this.#warn(
        `${problem} If it needs them, turn the topic's retention off, and write the rows again.`,
      )
    throw new StreamsError(
      `${problem} ${this.#fix(topic)} Then start again.\n${topics.confirmAdvice('the table does not need these rows', topic, '--to-earliest')}`.trimEnd(),
    )
  }

  #fix(topic: string): string {
    return snapshotAdvice(this.#context.settings.cluster.bootstrap[0]!, topic)
  }

  async #firstOffsets(partitions: readonly TopicPartition[]): Promise<number[]> {
    const queries = partitions.map(({ topic, partition }) => ({ topic, partition, timestamp: EARLIEST }))
    return (await listOffsets(this.#context.cluster, queries)).map((found) => {
      if (found.error !== undefined) throw found.error
      return found.offset
    })
  }

  #warn(message: string): void {
    if (!this.#warned.has(message)) this.#context.settings.warn(message)
    this.#warned.add(message)
  }
}
