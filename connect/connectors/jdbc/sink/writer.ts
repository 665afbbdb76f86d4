/** Writes each batch in one transaction. */
import { setTimeout as sleep } from 'node:timers/promises'

import type { SinkRecord } from '../../../plugin/data.ts'
import type { SinkContext, SinkWriter } from '../../../plugin/plugins.ts'
import { Database, isFailure } from '../database/database.ts'
import { Destination } from './destination.ts'
import { BadRecord } from './entries.ts'
import type { SETTINGS } from './settings.ts'
import { type Change, runsOf, type Shape, statementOf } from './statements.ts'
import { StoredOffsets } from './stored-offsets.ts'

type Context = SinkContext<typeof SETTINGS>

const CONFLICT_ATTEMPTS = 5
const CONFLICT_PAUSE_MS = 100
/** Servers and proxies close a connection that is idle for long. */
const PING_MS = 60_000

export async function openWriter(context: Context): Promise<SinkWriter> {
  const database = await Database.open(context.settings, 'sink', context.signal)
  const offsets = context.settings['exactly.once'] ? new StoredOffsets(database, context) : undefined
  let pingedMs = performance.now()
  return {
    assigned: async (partitions) => (await offsets?.claim(partitions)) ?? [],
    async write(records) {
      const changes = await changesOf(database, records, context)
      await inTransaction(database, async () => {
        await offsets?.advance(records)
        // A table without transactions keeps the first rows of a failed statement, so it gets each row alone.
        const parts = changes.every(({ shape }) => shape.canRollBack)
          ? [changes]
          : changes.map((change) => [change])
        for (const part of parts) await apply(database, part, context)
      })
    },
    async tick() {
      if (performance.now() - pingedMs < PING_MS) return
      pingedMs = performance.now()
      await database.query('reach the database', 'SELECT 1')
    },
    close: () => database.close(),
  }
}

/** Each batch looks at its tables anew, so a changed table needs no restart. */
async function changesOf(
  database: Database,
  records: readonly SinkRecord[],
  context: Context,
): Promise<Change[]> {
  const destinations = new Map<string, Destination>()
  const changes: Change[] = []
  for (const record of records) {
    if (!destinations.has(record.topic))
      destinations.set(record.topic, new Destination(database, record.topic, context))
    try {
      const change = await destinations.get(record.topic)!.changeOf(record)
      if (change) changes.push(change)
    } catch (error) {
      if (!(error instanceof BadRecord)) throw error
      await context.reject(record, error)
    }
  }
  return changes
}

async function inTransaction(database: Database, work: () => Promise<void>): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      await database.query('begin a transaction', database.dialect.begin)
      await work()
      await database.query('commit', 'COMMIT')
      return
    } catch (error) {
      await database.query('roll back', 'ROLLBACK').catch(() => {})
      if (!isFailure(error, 'conflict') || attempt === CONFLICT_ATTEMPTS) throw error
      // The winner needs time to finish, or the two meet again.
      await sleep(Math.random() * CONFLICT_PAUSE_MS * 3 ** attempt)
    }
  }
}

/** An upsert without a NOT NULL column fails even if its row exists, so it becomes an update. Returns undefined if nothing changes. */
async function shapeFor(
  database: Database,
  { shape, values, record: { origin } }: Change,
  { log }: Context,
): Promise<Shape | undefined> {
  const { table, action, keys, others, unavailable } = shape
  if (action !== 'upsert' || unavailable.length === 0) return shape
  const isRow = keys
    .map((name, index) => `${name} = ${database.dialect.placeholder(index + 1)}`)
    .join(' AND ')
  const rows = await database.query(
    `read ${table}`,
    `SELECT 1 FROM ${table} WHERE ${isRow} FOR UPDATE`,
    values.slice(0, keys.length),
  )
  if (rows.length > 0) return others.length > 0 ? { ...shape, action: 'update' } : undefined
  log.warn(
    `Offset ${origin.offset} of ${origin.topic}-${origin.partition} is a new row of ${table}, but lacks the large value of ${unavailable.join(', ')}. Give the captured table REPLICA IDENTITY FULL, and update the row there.`,
  )
  return shape
}

/** If the database refuses a row, each half is tried alone until the row is found. Its dead letter is in Kafka before the commit. */
async function apply(database: Database, changes: readonly Change[], context: Context): Promise<void> {
  let refusal: Error | undefined
  await database.query('set a savepoint', 'SAVEPOINT attempt')
  try {
    for (const run of runsOf(changes)) {
      const shape = await shapeFor(database, run[0]!, context)
      if (shape === undefined) continue
      await database.query(
        `write to ${shape.table}`,
        ...statementOf(
          database.dialect,
          shape,
          run.map(({ values }) => values),
        ),
      )
    }
  } catch (error) {
    if (!isFailure(error, 'row')) throw error
    refusal = error
    await database.query('roll back', 'ROLLBACK TO SAVEPOINT attempt')
  }
  await database.query('release a savepoint', 'RELEASE SAVEPOINT attempt')
  if (refusal === undefined) return
  if (changes.length === 1) return context.reject(changes[0]!.record, refusal)
  const half = changes.length >> 1
  await apply(database, changes.slice(0, half), context)
  await apply(database, changes.slice(half), context)
}
