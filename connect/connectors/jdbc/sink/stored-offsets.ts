/**
 * Exactly once: a table in the destination has the next offset of each partition, and changes in the transaction of the rows.
 *
 * A task that gets a partition first writes its own id into that row. A transaction first locks the row and checks the id. So a
 * former owner either commits before the new one reads the offset, or fails. The timestamp of the last record follows the id.
 *
 * A third word says that the group's commits were marked when the offset was written. If the latest commit lacks the mark, a tool or a
 * sink without this table has moved the group since then, and the group's offset counts.
 */
import { REFILL_COPY } from '../../../plugin/advice.ts'
import { randomUUID } from 'node:crypto'

import type { SinkRecord, TopicPartition } from '../../../plugin/data.ts'
import type { AssignedPartition, StoredOffset, TaskContext } from '../../../plugin/plugins.ts'
import { Database, isFailure } from '../database/database.ts'
import { KEYS, OffsetsTable } from './offsets-table.ts'
import { AT_LEAST_ONCE, isCopy, type SETTINGS } from './settings.ts'
import { type Shape, statementOf } from './statements.ts'

type Context = TaskContext<typeof SETTINGS>

const MARKED = 'marked'

const nameOf = ({ topic, partition }: TopicPartition): string => `${topic}-${partition}`

export class StoredOffsets {
  readonly #database: Database
  readonly #context: Context
  readonly #offsets: OffsetsTable
  readonly #table: string
  readonly #purpose: string
  readonly #owner = randomUUID()
  /** What this task has last committed, by the name of the partition. */
  readonly #written = new Map<string, number>()

  constructor(database: Database, context: Context) {
    this.#database = database
    this.#context = context
    this.#offsets = new OffsetsTable(database, context.settings)
    this.#table = this.#offsets.name
    this.#purpose = `keep the offsets of exactly.once in ${this.#table}`
  }

  async claim(partitions: readonly AssignedPartition[]): Promise<StoredOffset[]> {
    const { create, grant } = this.#offsets
    await this.#offsets.ensure(this.#purpose).catch((cause: Error) => {
      throw new Error(
        `${cause.message} ${AT_LEAST_ONCE} You can also create the table yourself: ${create}; ${grant}`,
        { cause },
      )
    })
    try {
      return await this.#claim(partitions)
    } catch (cause) {
      if (!isFailure(cause, 'right')) throw cause
      throw new Error(`${cause.message} ${AT_LEAST_ONCE} Otherwise run: ${grant}`, { cause })
    }
  }

  async #claim(partitions: readonly AssignedPartition[]): Promise<StoredOffset[]> {
    const origins: StoredOffset[] = []
    await this.#database.query(this.#purpose, this.#database.dialect.begin)
    for (const claimed of partitions) {
      const { topic, partition, topicId, groupOffset, hasForeignCommit } = claimed
      this.#written.delete(nameOf(claimed))
      await this.#set('upsert', claimed, {})
      const [former, offset, storedId] = await this.#lock(claimed)
      const [, timestamp, mark] = former?.split(' ') ?? []
      await this.#set('update', claimed, { owner: [this.#owner, timestamp, mark].join(' ') })
      const isNewTopic = Boolean(storedId && topicId && storedId !== topicId)
      if (isNewTopic) this.#warnOfNewTopic(topic)
      if (!former && groupOffset && !hasForeignCommit)
        this.#context.reportLoss(
          this.#table,
          `The sink has read ${topic} before, but ${this.#table} has no offset for it. If the database is new or was emptied, it lacks the earlier rows. Then let the source read all tables again (POST /connectors/SOURCE/snapshot?table=*).`,
        )
      const next = isNewTopic || (hasForeignCommit && mark === MARKED) ? null : (offset ?? null)
      await this.#set('update', claimed, { topic_id: topicId ?? storedId ?? null, next_offset: next })
      if (next)
        origins.push({
          topic,
          partition,
          offset: Number(next),
          lastTimestamp: timestamp ? Number(timestamp) : undefined,
        })
    }
    await this.#database.query(this.#purpose, 'COMMIT')
    return origins
  }

  /** Runs in the transaction of the records. */
  async advance(records: readonly SinkRecord[]): Promise<void> {
    for (const [name, own] of Map.groupBy(records, ({ origin }) => nameOf(origin))) {
      const last = own.at(-1)!.origin
      const [owner, next] = await this.#lock(last)
      if (!owner?.startsWith(this.#owner))
        throw new Error(
          `Another task has taken over ${name} in ${this.#table}, so this task wrote nothing. If this repeats, two clusters run a connector called ${this.#context.connector}: give each its own exactly.once.table.`,
        )
      this.#refuseEarlier(name, next)
      // Offsets go back when the topic is made again while the task runs. They no longer belong to the stored id.
      const wentBack = own[0]!.origin.offset < Number(next)
      if (wentBack) this.#warnOfNewTopic(last.topic)
      await this.#set('update', last, {
        next_offset: String(last.offset + 1),
        owner: [this.#owner, last.timestamp, MARKED].join(' '),
        ...(wentBack && { topic_id: null }),
      })
    }
  }

  /** Call it when the transaction of `advance` has committed. */
  committed(records: readonly SinkRecord[]): void {
    for (const { origin } of records) this.#written.set(nameOf(origin), origin.offset + 1)
  }

  /** Notices a restored database also while no records come. */
  async check(): Promise<void> {
    if (this.#written.size === 0) return
    const sql = `SELECT topic, kafka_partition, next_offset FROM ${this.#table} WHERE connector = ${this.#database.dialect.placeholder(1)}`
    const rows = await this.#database.query(this.#purpose, sql, [this.#context.connector])
    const stored = new Map(rows.map(([topic, partition, next]) => [`${topic}-${partition}`, next]))
    for (const name of this.#written.keys()) this.#refuseEarlier(name, stored.get(name))
  }

  async forget(partitions: readonly TopicPartition[] | 'all'): Promise<void> {
    if (partitions.length === 0 || !(await this.#offsets.exists(this.#purpose))) return
    if (partitions === 'all') {
      const sql = `DELETE FROM ${this.#table} WHERE connector = ${this.#database.dialect.placeholder(1)}`
      await this.#database.query(this.#purpose, sql, [this.#context.connector])
    }
    // The rows stay, because a missing row means a new database.
    else for (const partition of partitions) await this.#set('update', partition, { next_offset: null })
  }

  #refuseEarlier(name: string, stored: string | null | undefined): void {
    const written = this.#written.get(name) ?? 0
    if (Number(stored ?? 0) < written)
      throw new Error(
        `${this.#table} has ${stored ? `offset ${stored}` : 'no offset'} for ${name}, but this task has written up to ${written}. The database was probably restored. When the task restarts, it continues at the stored offset.`,
      )
  }

  #warnOfNewTopic(topic: string): void {
    const { settings, log, reportLoss } = this.#context
    const text = `The topic ${topic} was recreated or restored, so its stored offsets are void.`
    if (!isCopy(settings)) return log.warn(text)
    reportLoss(
      `topic ${topic}`,
      `${text} If the former topic had unread records, the copy lacks their changes. ${REFILL_COPY}`,
    )
  }

  async #lock(partition: TopicPartition): Promise<(string | null)[]> {
    const where = KEYS.map(
      (name, index) => `${name} = ${this.#database.dialect.placeholder(index + 1)}`,
    ).join(' AND ')
    const sql = `SELECT owner, next_offset, topic_id FROM ${this.#table} WHERE ${where} FOR UPDATE`
    return (await this.#database.query(this.#purpose, sql, this.#keyOf(partition)))[0] ?? []
  }

  async #set(
    action: Shape['action'],
    partition: TopicPartition,
    values: Readonly<Record<string, string | null>>,
  ): Promise<void> {
    const shape = { table: this.#table, action, keys: KEYS, others: Object.keys(values) }
    const row = [...this.#keyOf(partition), ...Object.values(values)]
    await this.#database.query(this.#purpose, ...statementOf(this.#database.dialect, shape, [row]))
  }

  #keyOf({ topic, partition }: TopicPartition): string[] {
    return [this.#context.connector, topic, String(partition)]
  }
}

export async function forgetOffsets(
  context: Context,
  partitions: readonly TopicPartition[] | 'all',
): Promise<void> {
  const database = await Database.open(context.settings, 'sink', context.signal)
  try {
    await new StoredOffsets(database, context).forget(partitions)
  } finally {
    await database.close()
  }
}
