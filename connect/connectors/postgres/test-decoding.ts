/** Reads the WAL that the slot holds with Postgres' plugin test_decoding. Unlike pgoutput, it also sends tables that were not published. */
import { randomBytes } from 'node:crypto'

import type { TableName } from './names.ts'
import { statusMessage } from './pgoutput.ts'
import { lsnText } from './progress.ts'
import { Session, TICK_MS } from './session.ts'
import type { Context } from './settings.ts'

interface Line {
  /** Where the record of a change begins, and where that of a COMMIT ends. */
  readonly lsn: number
  /** Empty for a keepalive. */
  readonly text: string
}

interface Place extends Pick<Line, 'lsn'> {
  readonly txId: number
  /** Counts the changes of all tables, up to and with this entry. */
  readonly number: number
}

export interface Commit extends Place {
  readonly kind: 'COMMIT'
  readonly timeUs: number
}

export interface TableEntry extends Place {
  readonly kind: 'ROW' | 'TRUNCATE'
  /** Only a TRUNCATE has several tables. */
  readonly names: readonly string[]
  /** What follows the names. */
  readonly text: string
}

export type Entry = (Place & { readonly kind: 'BEGIN' }) | Commit | TableEntry

export interface Cell {
  readonly type: string
  /** As in a Row. */
  readonly text: string | null | undefined
}

export interface DecodedChange {
  readonly kind: 'INSERT' | 'UPDATE' | 'DELETE'
  /** The cells by column name. An old row has no nulls. */
  readonly before: ReadonlyMap<string, Cell> | undefined
  readonly after: ReadonlyMap<string, Cell> | undefined
}

const QUOTED = '"(?:[^"]|"")*"'
const CELL_HEAD = new RegExp(
  ` (?:(old-key:)|(new-tuple:)|(${QUOTED}|\\w+)\\[((?:${QUOTED}|[^"])+?)\\]:(B?')?)`,
  'y',
)
const NAME = new RegExp(`${QUOTED}|[^".]+`, 'g')
const TABLE = new RegExp(`(?:${QUOTED}|[^":, ])+`, 'g')
const TABLES = new RegExp(`^table ((?:${QUOTED}|[^":])+): `)
const WORDS: ReadonlyMap<string, Cell['text']> = new Map([
  ['null', null],
  ['unchanged-toast-datum', undefined],
  ['true', 't'],
  ['false', 'f'],
])

/** Postgres keeps the text of a query's changes in a temporary file. */
const QUERY_WAL_BYTES = 128 * 2 ** 20
/** A pattern for each change would double the time. So it groups them first, by their text before the first value. */
const LAST_CHANGES = `
  SELECT parts[1] AS schema, parts[2] AS name, max(lsn)::float8 AS lsn
  FROM (SELECT split_part(left(data, 500), ']:', 1) AS head, max(lsn - '0/0') AS lsn
    FROM pg_logical_slot_get_changes($1, $2, NULL) WHERE data LIKE 'table %' GROUP BY 1) heads,
    parse_ident(substring(head FROM '^table ((?:"[^"]*"|[^":])+): [IUD]')) parts
  WHERE parts IS NOT NULL GROUP BY parts`
const ADVANCE = `SELECT pg_replication_slot_advance(slot_name, greatest(confirmed_flush_lsn, $2)) FROM pg_replication_slots WHERE slot_name = $1`

/** Yields the tables that have changed in each piece of the WAL, with their last change there. No row leaves the server. */
export async function* lastChangesOf(
  context: Context,
  start: number,
  end: number,
): AsyncGenerator<(TableName & { readonly lsn: number })[]> {
  using session = await Session.open(context, 'sql')
  const copy = await copySlot(session, context)
  await session.query(ADVANCE, [copy, lsnText(start)])
  for (let lsn = start; lsn < end; lsn += QUERY_WAL_BYTES)
    yield await session.query(LAST_CHANGES, [copy, lsnText(Math.min(lsn + QUERY_WAL_BYTES, end))])
}

/** Yields the transactions that commit from `start` on, at least up to `end`. */
export async function* entriesOf(context: Context, start: number, end: number): AsyncGenerator<Entry> {
  let [txId, number] = [0, 0]
  for await (const { lsn, text } of linesOf(context, start, end)) {
    const [head, list = ''] = TABLES.exec(text) ?? []
    if (head) {
      const kind = text.startsWith('TRUNCATE', head.length) ? 'TRUNCATE' : 'ROW'
      yield {
        kind,
        lsn,
        txId,
        number: (number += 1),
        names: list.match(TABLE)!,
        text: text.slice(head.length),
      }
    } else if (text.startsWith('BEGIN '))
      yield { kind: 'BEGIN', lsn, txId: (txId = Number(text.slice(6))), number }
    else if (text.startsWith('COMMIT ')) yield { kind: 'COMMIT', lsn, txId, number, timeUs: timeUsOf(text) }
  }
}

/** The copy ends with the session. Returns its name. */
async function copySlot(session: Session, { settings }: Context): Promise<string> {
  const copy = `brokerkit_early_${randomBytes(8).toString('hex')}`
  await session.query(
    `SELECT pg_copy_logical_replication_slot('${settings['slot.name']}', '${copy}', true, 'test_decoding')`,
  )
  return copy
}

async function* linesOf(context: Context, start: number, end: number): AsyncGenerator<Line> {
  using session = await Session.open(context, 'replication')
  const copy = await copySlot(session, context)
  const reports = setInterval(() => session.send(statusMessage(0, 0, !session.isPaused)), TICK_MS)
  try {
    const sql = `START_REPLICATION SLOT ${copy} LOGICAL ${lsnText(start)} ("include-timestamp" 'on')`
    for await (const lines of session.copy(sql, lineOf))
      for (const line of lines) {
        yield line
        if (line.lsn >= end && (line.text === '' || line.text.startsWith('COMMIT '))) return
      }
  } finally {
    clearInterval(reports)
  }
}

function lineOf(frame: Buffer): Line {
  const isKeepalive = frame.toString('latin1', 0, 1) === 'k'
  return { lsn: Number(frame.readBigUInt64BE(1)), text: isKeepalive ? '' : frame.toString('utf8', 25) }
}

/** Takes a line such as `COMMIT 731 (at 2026-03-01 10:20:00.5+00)`. The session's zone is UTC. */
function timeUsOf(commit: string): number {
  const [, day, time, fraction = ''] = /at (\S+) ([\d:]+)\.?(\d*)/.exec(commit)!
  return Date.parse(`${day}T${time}Z`) * 1000 + Number(fraction.padEnd(6, '0'))
}

/** Takes what follows the table's name, such as `UPDATE: old-key: id[integer]:1 new-tuple: id[integer]:2 name[text]:'Ann'`. */
export function changeOf(text: string): DecodedChange | undefined {
  const kind = /^(INSERT|UPDATE|DELETE):/.exec(text)?.[1] as DecodedChange['kind'] | undefined
  if (kind === undefined) return undefined
  let cells = new Map<string, Cell>()
  let before: DecodedChange['before']
  for (let at = kind.length + 1; at < text.length;) {
    CELL_HEAD.lastIndex = at
    const [head, isOld, isNew, name = '', type = '', quote] = CELL_HEAD.exec(text) ?? []
    // A delete without a replica identity has "(no-tuple-data)".
    if (head === undefined) return undefined
    at += head.length
    if (isNew) [before, cells] = [cells, new Map()]
    if (isOld ?? isNew) continue
    const end = quote ? closingQuote(text, at) : text.indexOf(' ', at)
    const word = text.slice(at, end < 0 ? undefined : end)
    cells.set(unquoted(name), {
      type,
      text: quote ? word.replaceAll("''", "'") : WORDS.has(word) ? WORDS.get(word) : word,
    })
    at += word.length + (quote ? 1 : 0)
  }
  return kind === 'DELETE' ? { kind, before: cells, after: undefined } : { kind, before, after: cells }
}

/** Takes one of an entry's names. */
export function tableNameOf(text: string): TableName {
  const [schema, name] = text.match(NAME)!.map(unquoted)
  return { schema: schema!, name: name! }
}

const unquoted = (name: string): string => name.replace(/^"(.*)"$/s, '$1').replaceAll('""', '"')

/** A pattern would overflow the stack with a large value. */
function closingQuote(text: string, from: number): number {
  let at = text.indexOf("'", from)
  while (at >= 0 && text[at + 1] === "'") at = text.indexOf("'", at + 2)
  return at
}
