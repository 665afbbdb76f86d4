/** Debezium's signals: new rows of the table in `signal.data.collection`, with an id, a type and JSON. */
import { patternOf } from '../../plugin/pattern.ts'
import { sqlName } from './names.ts'
import type { Row } from './pgoutput.ts'
import type { Session } from './session.ts'
import type { Context } from './settings.ts'
import type { TableStates } from './table-states.ts'
import type { TableWatch } from './table-watch.ts'

interface Data {
  readonly type?: string

  readonly 'data-collections'?: readonly string[]
  readonly 'additional-condition'?: string
  readonly 'additional-conditions'?: readonly {
    readonly 'data-collection': string
    readonly filter: string
  }[]
}

interface Parts {
  readonly session: Session
  readonly states: TableStates
  readonly watch: TableWatch
}

const EXAMPLE = '{"data-collections": ["public.orders"]}'

/** A wrong signal stays in the WAL, so it must not fail the task. Its warning ends with the next right signal. */
export async function followSignal(
  [id, type, json]: Row,
  { flag, log, reportLoss }: Context,
  { session, states, watch }: Parts,
): Promise<void> {
  const refuse = (why: string): void => flag('signal', `The signal ${id} has no effect. ${why}`)
  if (type?.startsWith('snapshot-window-')) return
  if (type === 'log') return log.info(`The signal ${id} says: ${json}`)
  if (type !== 'execute-snapshot' && type !== 'stop-snapshot')
    return refuse('Its type must be execute-snapshot, stop-snapshot or log.')
  await watch.look()
  let desired
  try {
    const captured = states.all().flatMap(([table, { oid }]) => (watch.listed(oid) ? table : []))
    desired = requestsOf(JSON.parse(json || '{}') as Data, captured, type === 'stop-snapshot' ? ['.*'] : [])
  } catch {
    return refuse(`Its data must look like ${EXAMPLE}.`)
  }
  if (desired.length === 0) return refuse(`It names no captured table. Its data must look like ${EXAMPLE}.`)
  for (const { table, filter } of desired.filter((request) => request.filter)) {
    // With a parameter and without brackets, Postgres takes only a filter that cannot break out of a later statement.
    const sql = `SELECT FROM ${sqlName(watch.listed(states.get(table)!.oid)!)} WHERE ${filter} LIMIT $1`
    const outcome = await session.attempt(0, () => session.query(sql, [0]))
    if (outcome instanceof Error) return refuse(`Its filter for ${table} is wrong: ${outcome.message}.`)
  }
  flag('signal', undefined)
  for (const { table, kind, filter } of desired)
    if (type === 'execute-snapshot') states.beginReading(table, kind, filter)
    else if (states.get(table)!.read === 'incremental') {
      states.endReading(table)
      states.update(table, { isWhole: false })
      reportLoss(table, `The signal ${id} has stopped the snapshot of ${table}. Its other rows are not read.`)
    }
  watch.show()
}

function requestsOf(data: Data, captured: readonly string[], usual: readonly string[]) {
  const matching = (given: string): string[] => {
    const name = given.replaceAll('"', '')
    if (captured.includes(name)) return [name]
    const pattern = patternOf(name, { ignoreCase: true })
    return captured.filter((table) => pattern.matches(table))
  }
  const names = data['data-collections']?.length ? data['data-collections'] : usual
  return [...new Set(names.flatMap(matching))].map((table) => {
    const own = data['additional-conditions']?.find((one) => matching(one['data-collection']).includes(table))
    const filter = (own?.filter ?? data['additional-condition'])?.trim()
    // The line end closes a comment.
    return {
      table,
      kind: data.type?.toLowerCase() === 'blocking' ? ('blocking' as const) : null,
      filter: filter ? `${filter}\n` : null,
    }
  })
}
