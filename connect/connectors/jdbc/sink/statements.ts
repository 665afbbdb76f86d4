/** Joins neighbouring changes into statements. No change overtakes another, so keys and foreign keys see the order of the topic. */
import type { SinkRecord } from '../../../plugin/data.ts'
import type { Dialect, Parameter, TableColumn } from '../database/dialect.ts'

/** What the changes of one statement share. All names are quoted. */
export interface Shape {
  readonly table: string
  readonly action: 'insert' | 'upsert' | 'update' | 'delete'
  readonly keys: readonly string[]
  readonly others: readonly string[]
  readonly batchSize: number
  readonly canRollBack: boolean
  /** Postgres takes a value for an identity column only if the statement insists. */
  readonly hasIdentity?: boolean
  /** The fields whose values the records lack. */
  readonly unavailable: readonly string[]
  /** The columns for which the records have no field, if the user has not said what that means. */
  readonly omitted?: readonly TableColumn[] | undefined
}

export interface Change {
  readonly record: SinkRecord
  readonly shape: Shape
  /** The keys come first. */
  readonly values: readonly Parameter[]
}

const MAX_PARAMETERS = 30_000
/** Stays below MySQL's usual max_allowed_packet, also with three bytes for a character. */
const MAX_LENGTH = 1_000_000
/** A longer condition takes more time to plan than it saves. */
export const MAX_CONDITIONS = 200

export function* runsOf(changes: readonly Change[]): Generator<Change[]> {
  let run: Change[] = []
  let length = 0
  const keys = new Set<string>()
  for (const change of changes) {
    const { shape, values } = change
    // Postgres refuses an upsert that has a key twice.
    const key = shape.action === 'upsert' ? values.slice(0, shape.keys.length).join() : undefined
    const ownLength = values.reduce((sum, value) => sum + (value?.length ?? 0), 0)
    const fits = run[0]?.shape === shape && run.length < maxRowsOf(shape) && length + ownLength <= MAX_LENGTH
    if (run.length > 0 && (!fits || (key !== undefined && keys.has(key)))) {
      yield run
      run = []
      length = 0
      keys.clear()
    }
    run.push(change)
    length += ownLength
    if (key !== undefined) keys.add(key)
  }
  if (run.length > 0) yield run
}

function maxRowsOf({ action, keys, others, batchSize, unavailable }: Shape): number {
  if (action === 'update' || unavailable.length > 0) return 1
  return Math.min(
    batchSize,
    action === 'delete' ? MAX_CONDITIONS : MAX_PARAMETERS / (keys.length + others.length),
  )
}

export function statementOf(
  dialect: Dialect,
  {
    table,
    action,
    keys,
    others,
    hasIdentity,
  }: Pick<Shape, 'hasIdentity' | 'table' | 'action' | 'keys' | 'others'>,
  rows: readonly (readonly Parameter[])[],
): [sql: string, values: Parameter[]] {
  let position = 0
  const next = (): string => dialect.placeholder((position += 1))
  const equal = (names: readonly string[], separator: string): string =>
    names.map((name) => `${name} = ${next()}`).join(separator)
  const values = rows.flat()
  if (action === 'delete')
    return [`DELETE FROM ${table} WHERE ${rows.map(() => equal(keys, ' AND ')).join(' OR ')}`, values]
  if (action === 'update')
    return [
      `UPDATE ${table} SET ${equal(others, ', ')} WHERE ${equal(keys, ' AND ')}`,
      [...values.slice(keys.length), ...values.slice(0, keys.length)],
    ]
  const insert = `INSERT INTO ${table} (${[...keys, ...others].join()})${hasIdentity ? ' OVERRIDING SYSTEM VALUE' : ''} VALUES ${rows.map((row) => `(${row.map(next).join()})`).join()}`
  return [action === 'upsert' ? `${insert} ${dialect.onConflict(keys, others)}` : insert, values]
}
