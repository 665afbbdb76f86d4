/** A database for each test, with the table t, and tasks that have nothing set but that database. */
import type { Client } from 'pg'

import { INEXACT } from '../../../../common/change-headers.ts'
import type { Fields, Position, SourceRecord } from '../../../../connect/plugin/data.ts'
import type { Properties } from '../../../../connect/plugin/settings.ts'
import type { PostgresServer } from '../../../support/postgres.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { connectorOf } from './scenario.ts'
import { Task } from './task.ts'

export const [X, Y] = ['x'.repeat(3000), 'y'.repeat(3000)]
export const flagsOf = (task: Task): string => [...task.context.flags.values()].join('\n')
export const shortOf = (events: string[]): string[] =>
  events.map((event) => event.replace(X, 'X').replace(Y, 'Y'))
/** The fields that each event names as inexact. */
export const marksOf = ({ records }: Task): unknown[] =>
  records.map(({ headers }) => headers?.find(({ key }) => key === INEXACT)?.value)
export const KEYLESS = 'CREATE TABLE u (id int, n int); ALTER TABLE u REPLICA IDENTITY FULL'
export const ONLY_U = { 'table.include.list': 'public.t,public.u', 'publish.via.partition.root': 'true' }
export const eventsOfU = ({ events, records }: Task): string[] =>
  events.filter((_, at) => records[at]!.topic.endsWith('.u'))

let count = 0

/** To be called where tests are declared. */
export function defaultScene(serverOf: () => PostgresServer) {
  let db: Client
  let name: string
  const tasks: Task[] = []

  const start = (more: Properties = {}, stored: readonly Position[] = []): Task => {
    const usual = { 'database.dbname': name, 'table.poll.interval.ms': '0' }
    tasks.push(new Task(connectorOf(serverOf(), name, { ...usual, ...more }), stored))
    return tasks.at(-1)!
  }
  const stop = async (task: Task): Promise<Position[]> => {
    await task.stop()
    const active = `SELECT FROM pg_replication_slots WHERE active AND slot_name = '${name}'`
    await waitUntil(async () => (await db.query(active)).rowCount === 0, 'the slot is free')
    return task.positions
  }
  /** Runs the SQL between the first snapshot and the next task. */
  const after = async (sql: string, more: Properties = {}): Promise<Task> => {
    const stored = await stop(await start(more).streaming())
    await db.query(sql)
    return start(more, stored)
  }
  const published = async (): Promise<string[]> =>
    (await db.query<{ it: string }>('SELECT tablename AS it FROM pg_publication_tables ORDER BY 1')).rows.map(
      ({ it }) => it,
    )

  /** Reads until the task has all that is committed, and owes the table u nothing. */
  const caughtUp = async (task: Task): Promise<string[]> => {
    await task.until(() => hasRead(task, 'public.u'))
    await pass(task)
    await task.until(() => hasRead(task, 'public.u'))
    return eventsOfU(task)
  }
  /** Reads until the stream has passed all that is committed. */
  const pass = async (task: Task): Promise<void> => {
    const { rows } = await db.query<{ n: number }>('UPDATE t SET n = n + 1 RETURNING n')
    const isMark = ({ topic, value }: SourceRecord): boolean =>
      topic.endsWith('.t') && ((value as Fields)['after'] as Fields)['n'] === rows[0]!.n
    await task.until(() => task.records.findLast(isMark))
  }

  /** Reads until the slot need not hold what is committed. */
  const released = async (task: Task): Promise<void> => {
    const { rows } = await db.query<{ lsn: number }>(`SELECT (pg_current_wal_lsn() - '0/0')::float8 AS lsn`)
    await task.until(() => Number(task.position?.offset['hold_lsn']) >= rows[0]!.lsn)
  }

  beforeEach(async () => {
    name = `plain${(count += 1)}`
    await serverOf().query(`CREATE DATABASE ${name}`)
    db = await serverOf().connect(name)
    await db.query('CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 5)')
  })
  afterEach(async () => {
    for (const task of tasks.splice(0)) await task.stop()
    await db.end()
    const drop = `SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE database = '${name}'`
    await waitUntil(
      () =>
        serverOf()
          .query(drop)
          .then(Boolean, () => false),
      'the slots are dropped',
    )
  })

  return {
    start,
    stop,
    after,
    published,
    caughtUp,
    pass,
    released,
    tasks,
    get db() {
      return db
    },
    get name() {
      return name
    },
  }
}

export function hasRead({ positions }: Task, table: string): boolean {
  return positions.some(
    ({ partition, offset }) => partition['table'] === table && !offset['read'] && offset['early'] === null,
  )
}
