/** Keeps each table's topic equal to the table for a reader that starts at its beginning, or says that it is not. */
import type { Fields, Position, Schema, SourceRecord } from '../../plugin/data.ts'
import type { SourceItem, TopicFacts, TopicSize } from '../../plugin/plugins.ts'
import { compactionAdvice, failOfKafka } from './advice.ts'
import type { Catalog, ListedTable } from './catalog.ts'
import { type Drift, MORE_PARTITIONS, OTHER_KEY } from './drift.ts'
import { Events } from './events.ts'
import { narrowestOf } from './key-schemas.ts'
import { fullName, type TableName, topicOf } from './names.ts'
import { type Context, ON_DRIFT } from './settings.ts'
import { markOf, type TableStates } from './table-states.ts'
import { Table } from './table.ts'

/** Kafka refuses DeleteRecords unless the policy has `delete`. Tombstones stay for a week, as the offsets of a stopped reader do. */
const COMPACTED = {
  'cleanup.policy': 'compact,delete',
  'retention.ms': '-1',
  'retention.bytes': '-1',
  'delete.retention.ms': '604800000',
}
const LEAST_INTERVAL_MS = 1000
const MAX_NAMED_TOPICS = 10

type Problem = 'permission' | 'cleanup' | 'rows'

export class TableTopics {
  readonly #context: Context
  readonly #states: TableStates
  readonly #drift: Drift
  readonly #repairs: boolean
  /** The compacted topics, with their tables. Only `repair` fills it. */
  readonly #compacted = new Map<string, string>()
  readonly #created = new Set<string>()
  /** Each version of a table has its own schema object. */
  readonly #checked = new WeakSet<Schema>()
  #dueMs = 0

  constructor(context: Context, states: TableStates, drift: Drift) {
    this.#context = context
    this.#states = states
    this.#drift = drift
    this.#repairs = context.settings[ON_DRIFT] === 'repair'
  }

  /** Call it before the first record, once nothing keeps the task from reading the tables. */
  async start(tables: readonly ListedTable[], catalog: Catalog): Promise<void> {
    await this.#learnKeys(tables, catalog)
    for (const table of tables)
      if (this.#states.emptied.has(fullName(table))) await this.#empty(table).catch(failOfKafka)
    await this.checkIfDue(tables)
  }

  /** Checks the keys of a batch, and leaves out what a compacted topic must not get. */
  async admit(batch: readonly SourceItem[]): Promise<SourceItem[]> {
    const items: SourceItem[] = []
    for (const item of batch) {
      if ('topic' in item && item.keySchema && item.valueSchema && !this.#checked.has(item.valueSchema))
        await this.#checkKey(item).catch(failOfKafka)
      if (!('topic' in item) || this.#fits(item)) items.push(item)
    }
    // The worker must store what the checks have found together with the records.
    const last = items.at(-1)
    if (last && !('topic' in last) && this.#states.hasChanges)
      items.push(...this.#states.positions((items.pop() as Position).offset))
    return items
  }

  /** Compares the settings of the topics with what a copy needs. If Kafka is away, the next check does that. */
  async checkIfDue(tables: Iterable<TableName>): Promise<void> {
    const { topics, settings, flag } = this.#context
    if (!(this.#repairs || settings[ON_DRIFT] === 'reread') || performance.now() < this.#dueMs) return
    const own = [...tables].filter((table) => this.#states.get(fullName(table))?.hasOwnTopic)
    const tableOf = new Map(own.map((table) => [this.#topicOf(table), fullName(table)]))
    const topicNames = [...tableOf.keys()]
    const found = this.#repairs && (await topics.describe(topicNames).catch(() => undefined))
    const sizes = this.#repairs ? [] : await topics.sizes(topicNames).catch(() => [])
    this.#dueMs = performance.now() + Math.max(LEAST_INTERVAL_MS, settings['table.poll.interval.ms'])
    for (const size of sizes) this.#countPartitions(tableOf.get(size.name)!, size)
    if (!found) return
    const problems = Map.groupBy(found, (facts) => this.#compare(tableOf.get(facts.name)!, facts))
    for (const problem of ['permission', 'cleanup', 'rows'] as const) {
      const names = problems.get(problem)?.map(({ name }) => name) ?? []
      // The status names only the first topics. The others appear once these are fixed.
      for (let at = 0; at < MAX_NAMED_TOPICS; at += 1) {
        const topic = names[at]
        flag(`topic ${problem} ${at}`, topic && this.#textOf(problem, topic, tableOf.get(topic)!))
      }
    }
  }

  /** Debezium or an earlier release has written the topic. The next migration may come before the table's next record. */
  async #learnKeys(tables: readonly ListedTable[], catalog: Catalog): Promise<void> {
    const context = this.#context
    const unknown = tables.filter((table) => this.#states.get(fullName(table))?.keyColumns === null)
    const filled = await context.filledTopics(unknown.map((table) => this.#topicOf(table))).catch(failOfKafka)
    for (const listed of unknown) {
      const description = await catalog.describe(listed)
      if (!filled.includes(this.#topicOf(listed))) continue
      const table = new Table(description, context)
      const row = table.columns.map(() => null)
      const change = { op: 'r', key: table.keyOf(row), before: null, after: table.valueOf(row) } as const
      await this.#checkKey(new Events(context).change(table, { txId: null, lsn: 0, timeUs: 0 }, change))
    }
  }

  async #checkKey(record: SourceRecord): Promise<void> {
    const { topics } = this.#context
    const source = (record.value as Fields)['source'] as { schema: string; table: string } | undefined
    const table = source ? `${source.schema}.${source.table}` : ''
    const state = this.#states.get(table)
    const preview =
      state &&
      (await topics.previewKey({ ...record, keySchema: record.keySchema && narrowestOf(record.keySchema) }))
    // A transform has dropped this record, but may keep the next one.
    if (state && !preview) return
    this.#checked.add(record.valueSchema!)
    if (!state || !preview) return
    if (preview.format === undefined)
      this.#context.log.warn(
        `A transform replaces the key of ${table}, so the task cannot check that its bytes stay the same. To get the check, use message.key.columns instead. Only if a migration has changed that key, ${this.#drift.rebuildAdvice([table])}`,
      )
    const keyFormat = preview.format ?? state.keyFormat
    const hasOwnTopic = preview.topic === record.topic && preview.format !== undefined && !mayBeNull(record)
    if (state.keyFormat && state.keyFormat !== keyFormat) this.#stale(table, OTHER_KEY)
    if (state.keyFormat !== keyFormat || state.hasOwnTopic !== hasOwnTopic)
      this.#states.update(table, { keyFormat, hasOwnTopic })
    if (!this.#repairs || !hasOwnTopic || this.#created.has(record.topic)) return
    this.#created.add(record.topic)
    await topics.create(record.topic, this.#mayCompact(table) ? COMPACTED : {})
    for (const facts of await topics.describe([record.topic])) this.#compare(table, facts)
  }

  #fits(record: SourceRecord): boolean {
    const table = this.#compacted.get(record.topic)
    if (table === undefined || record.key !== null) return true
    // Kafka would refuse the record each time.
    this.#stale(table, 'has changes without a key (first give it a primary key)')
    return false
  }

  #compare(
    table: string,
    { name, id, partitions, cleanup, isCleanupChosen }: TopicFacts,
  ): Problem | undefined {
    const state = this.#states.get(table)!
    if (cleanup?.isCompacted) this.#compacted.set(name, table)
    else this.#compacted.delete(name)
    const needsCompaction = !isCleanupChosen && this.#mayCompact(table)
    if (!cleanup) return needsCompaction ? 'permission' : undefined
    const isSameTopic = (state.topicId ?? id) === id
    if (cleanup.isCompacted && isSameTopic && (state.partitions ?? partitions) < partitions)
      this.#stale(table, MORE_PARTITIONS)
    const isWhole = state.isWhole && isSameTopic && !cleanup.hasRetention
    if (state.isWhole !== isWhole || state.topicId !== id || state.partitions !== partitions)
      this.#states.update(table, { isWhole, topicId: id, partitions })
    if (cleanup.hasRetention) return needsCompaction ? 'cleanup' : undefined
    return isWhole || !(needsCompaction || cleanup.isCompacted) ? undefined : 'rows'
  }

  /** A log of events needs only the order of each row's changes. */
  #countPartitions(table: string, { id, partitions }: TopicSize): void {
    const state = this.#states.get(table)!
    if (state.topicId === id && (state.partitions ?? partitions) < partitions)
      this.#stale(table, MORE_PARTITIONS)
    if (state.topicId !== id || state.partitions !== partitions)
      this.#states.update(table, {
        topicId: id,
        partitions,
        swept: state.topicId ? JSON.stringify(markOf(state)) : state.swept,
      })
  }

  #textOf(problem: Problem, topic: string, table: string): string {
    // Older records may have former keys, or rows that a TRUNCATE has removed. A plain snapshot would keep them.
    const snapshot = `wait until the sinks have no lag, and ${this.#drift.command([table], true)} That deletes the topic's records first. Copies that are right can stay as they are, but reset each Streams application that reads the topic with captured().`
    return {
      permission: `The task cannot check that the topic ${topic} keeps all rows of ${table}. ${grant(topic)}`,
      cleanup: `Retention deletes old records of the topic ${topic}, so a reader that starts late lacks rows of ${table}. To keep the topics as logs of events, set topic.creation.default.cleanup.policy=delete. To make it a copy of the table instead: ${compactionAdvice(topic)} Then ${snapshot}`,
      rows: `The topic ${topic} may lack rows or large values of ${table}, or have rows that are gone. A reader that starts late would then differ from the table. If the topic is complete, as after a move by mirror, ${this.#drift.confirmAdvice([table])} Otherwise ${snapshot}`,
    }[problem]
  }

  /** Only a compacted topic is a copy of its table. Any other topic is a history that somebody may need. */
  async #empty(listed: TableName): Promise<void> {
    const { topics, log, reportLoss } = this.#context
    const [table, topic] = [fullName(listed), this.#topicOf(listed)]
    const { hasOwnTopic } = this.#states.get(table)!
    this.#states.update(table, { keyFormat: null, partitions: null })
    const [facts] = hasOwnTopic ? await topics.describe([topic]) : []
    // No topic has records of the table.
    if (facts ? await topics.isEmpty(topic) : hasOwnTopic !== false) return
    const isCopy = facts?.cleanup?.isCompacted
    const outcome = isCopy ? await topics.empty(topic) : facts?.cleanup ? 'policy' : 'permission'
    if (outcome === 'done') return log.info(`Deleted the older records of the topic ${topic}.`)
    const fix =
      !facts || !(isCopy || this.#mayCompact(table))
        ? 'Delete them with kafka-delete-records, which takes that history from all readers. Then ask for a snapshot of each table in that topic.'
        : outcome === 'policy'
          ? `${compactionAdvice(topic)} Then ${this.#drift.command([table], true)}`
          : `${grant(topic)} Then ${this.#drift.command([table], true)} Without that permission: stop the connector, delete the records as an administrator with kafka-delete-records, make that call, and resume it.`
    const text = `The topic of ${table} keeps its older records, so a reader that starts at its beginning gets rows that are gone. For a log of events, nothing is wrong. For a copy of the table, they must go. ${fix}`
    reportLoss(`records of ${table}`, text)
  }

  /** A key that the user has chosen may not be unique, and the event of a TRUNCATE has no key. */
  #mayCompact(table: string): boolean {
    const { settings } = this.#context
    return (
      settings['skipped.operations'].includes('t') &&
      !settings['message.key.columns'].some(({ tables }) => tables(table))
    )
  }

  #stale(table: string, why: string): void {
    if (this.#states.get(table)!.stale?.includes(why)) return
    this.#drift.stale(table, why, 0)
    this.#drift.show()
  }

  #topicOf({ schema, name }: TableName): string {
    return topicOf(this.#context.settings, schema, name)
  }
}

/** A unique index allows many rows with a null. */
const mayBeNull = ({ keySchema }: SourceRecord): boolean =>
  keySchema?.type === 'struct' && keySchema.fields.some(({ schema }) => schema.optional)

const grant = (topic: string): string =>
  `Grant the connector's Kafka user the permissions DescribeConfigs and Delete on the topic ${topic}.`
