/** Drift is a change of a table that no event shows. This decides whether the task repairs it, warns of it, or fails. */
import { shellWord } from '../../../common/runtime/words.ts'
import { CaptureError, compactionAdvice } from './advice.ts'
import { topicOf } from './names.ts'
import { type Context, isInSnapshots, ON_DRIFT } from './settings.ts'
import type { Shape } from './shapes.ts'
import type { TableState, TableStates } from './table-states.ts'

const MAX_NAMED_TABLES = 10
/** Between the reasons why a table is stale. */
export const AND = ', and '
export const WAS_TRUNCATED = 'was truncated'
export const OTHER_KEY = 'has another key now'
/** Capture that went on would write a row's later changes to another partition, and a sink could apply them first. */
export const MORE_PARTITIONS = 'has a topic that got more partitions, which moves its keys'
/** Each dropped partition adds a reason, and a long text would lose its advice. */
const MAX_DOUBTS = 5

export class Drift {
  readonly #context: Context
  readonly #states: TableStates
  readonly #mode
  #flagged: string[] = []
  #others: readonly string[] = []
  #logged = ''

  constructor(context: Context, states: TableStates) {
    this.#context = context
    this.#states = states
    this.#mode = context.settings[ON_DRIFT]
    // The mode may have changed.
    for (const [table, { lacks, stale, doubt }] of states.all())
      if (this.#mode === 'ignore' && (lacks ?? stale ?? doubt))
        states.update(table, { lacks: null, stale: null, doubt: null })
      else if (lacks && this.#mode === 'repair') states.beginReading(table)
      else if (lacks && this.rereads(table)) states.repeatReading(table)
  }

  /** Whether the task reads the table again by itself. Without a key, no reader could tell the repeated rows from new ones. */
  rereads(table: string): boolean {
    if (this.#mode !== 'reread') return this.#mode === 'repair'
    return this.#hasKey(table) && isInSnapshots(this.#context.settings, table)
  }

  /** Whether another snapshot would add the table's rows to its copies, instead of replacing them. */
  wouldDouble(table: string): boolean {
    return this.#mode === 'reread' && !this.#hasKey(table) && isInSnapshots(this.#context.settings, table)
  }

  #hasKey(table: string): boolean {
    return Boolean((JSON.parse(this.#states.get(table)?.shape || '{}') as Partial<Shape>).key)
  }

  /** A copy lacks values or rows. `why` follows the name of the table. */
  lacks(table: string, why: string, lsn: number): void {
    const { read, filter } = this.#note(table, why, lsn)
    if (this.wouldDouble(table)) {
      // A snapshot that is under way notices by itself if its sent rows have changed.
      if (!read || filter) this.doubt(table, why, lsn)
    } else if (this.rereads(table) || (read && !filter)) this.#states.repeatReading(table)
    else if (this.#mode !== 'ignore') this.#states.update(table, { lacks: why })
  }

  /** A copy may have rows that the table no longer has. */
  stale(table: string, why: string, lsn: number): void {
    const stale = reasonsOf(why, this.#note(table, why, lsn).stale).join(AND)
    if (this.#mode !== 'ignore') this.#states.update(table, { stale })
  }

  /** Like `stale`, but the task goes on. */
  doubt(table: string, why: string, lsn: number): void {
    const reasons = reasonsOf(why, this.#note(table, why, lsn).doubt)
    if (reasons.length > MAX_DOUBTS) reasons.splice(MAX_DOUBTS, Infinity, 'has had earlier such changes')
    if (this.#mode !== 'ignore') this.#states.update(table, { doubt: reasons.join(AND) })
  }

  /** Shows the drift of all tables in the task's status. `others` are problems that last until the user changes something. */
  show(others = this.#others): void {
    this.#others = others
    if (this.#mode === 'ignore') return
    const shown = this.#states.all().filter(([, { oid, stale }]) => oid && !this.#fails(stale))
    const texts = this.#staleTexts(shown)
    for (const [table, { lacks, stale }] of shown)
      if (lacks && !stale)
        texts.push(`${table} ${lacks}, and no event shows that. To read it again, ${this.command([table])}`)
    texts.push(...others)
    for (const text of new Set(this.#flagged).difference(new Set(texts))) this.#context.flag(text, undefined)
    for (const text of (this.#flagged = texts)) this.#context.flag(text, text)
  }

  /** It fails only when the earlier changes are written. They would otherwise fill the emptied copy again. */
  failIfStale(boundary: number): void {
    const [text] = this.#staleTexts(this.dueAt(boundary))
    if (text) throw new CaptureError(text)
  }

  /** The tables that fail the task at this place in the WAL. */
  dueAt(boundary: number): (readonly [table: string, state: TableState])[] {
    return this.#states
      .open()
      .filter(([, { stale, lsn }]) => this.#fails(stale) && lsn <= boundary)
      .toArray()
  }

  #fails(stale: string | null): boolean {
    if (stale === null) return false
    return this.#mode === 'repair' || (this.#mode === 'reread' && stale.includes(MORE_PARTITIONS))
  }

  #note(table: string, why: string, lsn: number) {
    if (this.#logged !== table + why) this.#context.log.info(`${table} ${why}.`)
    this.#logged = table + why
    const state = this.#states.get(table)!
    this.#states.update(table, { lsn: Math.max(lsn, state.lsn) })
    return state
  }

  /** Tables with the same reasons share a text. A user must see each reason that they confirm. */
  #staleTexts(states: readonly (readonly [table: string, state: TableState])[]): string[] {
    const groups = Map.groupBy(states, ([, { stale, doubt }]) => reasonsOf(stale, doubt).join(AND))
    groups.delete('')
    return Array.from(groups, ([why, group]) => {
      const tables = group.map(([table]) => table)
      // `*` would also confirm or empty the tables that have another reason, or none.
      const areAll = tables.length === this.#states.all().filter(([, { oid }]) => oid).length
      const named = areAll ? tables : tables.slice(0, MAX_NAMED_TABLES)
      const rest =
        named.length < tables.length
          ? ` These are ${named.length} of ${tables.length} such tables. The others follow.`
          : ''
      return this.#staleText(named, why) + rest
    })
  }

  #staleText(tables: readonly string[], why: string): string {
    const areMany = tables.length > MAX_NAMED_TABLES
    const subject =
      tables.length === 1 ? tables[0] : `Each of ${areMany ? `${tables.length} tables` : tables.join(', ')}`
    const named = areMany ? ['*'] : tables
    if (why === MORE_PARTITIONS && this.#mode === 'reread')
      return `${subject} ${why}. A reader with lag could then apply a row's changes in the wrong order. Wait until the topic's readers have no lag, and ${this.confirmAdvice(named)}`
    const [harm, condition] = why.includes(OTHER_KEY)
      ? [
          "A row's later events may be in another partition. So a reader with lag, or one that starts at the topic's beginning, can apply them in the wrong order.",
          "If no key has got another value, the readers had no lag, and no new reader needs the topic's older events,",
        ]
      : [
          tables.every((table) => this.#hasKey(table))
            ? ''
            : 'Without a key, they may also lack rows, and a plain snapshot would add each row a second time.',
          'If no row or key has changed without an event, or the copies may stay as they are,',
        ]
    return [
      `${subject} ${why}, so its copies may have rows that it no longer has.`,
      harm,
      `${condition} ${this.confirmAdvice(named)} Otherwise ${this.rebuildAdvice(named)}`,
    ]
      .filter(Boolean)
      .join(' ')
  }

  /** Like the next two, it ends a sentence. */
  confirmAdvice(tables: readonly string[]): string {
    return `${this.#call('confirm', tables)} to confirm that (with cluster.yaml: npm run provision -- connector confirm ${shellWord(this.#context.connector)} --table ${tables.map(shellWord).join(' ')}). It deletes nothing.`
  }

  rebuildAdvice(tables: readonly string[]): string {
    const table = tables.length === 1 && tables[0] !== '*' ? tables[0] : undefined
    const topic = table ? topicOf(this.#context.settings, table) : 'TOPIC'
    // A compacted topic refuses the events of a table without a key, which would stop the task.
    const conversion =
      table && !this.#hasKey(table)
        ? ''
        : ` If ${table ? '' : 'its table has a key, and '}a Streams table or a later sink reads it, first convert it: ${compactionAdvice(topic)}`
    const ofLogs =
      this.#mode === 'repair' ? '' : ` A topic without compaction keeps the removed rows.${conversion}`
    return `wait until all sinks run without lag, empty the copies, and ${this.command(tables, true)} That deletes all records of a compacted topic, and each Streams application that reads it needs a reset. With ACLs, first grant the connector's Kafka user DescribeConfigs and Delete on ${table ? `the topic ${topic}` : 'each topic'}.${ofLogs}`
  }

  /** How to ask for a snapshot. */
  command(tables: readonly string[], areEmptied = false): string {
    return `${this.#call('snapshot', tables)}${areEmptied ? '&emptied=true' : ''} (with cluster.yaml: npm run provision -- connector snapshot ${shellWord(this.#context.connector)} --table ${tables.map(shellWord).join(' ')}${areEmptied ? ' --emptied' : ''}).`
  }

  #call(action: string, tables: readonly string[]): string {
    const query = tables.map((table) => `table=${encodeURIComponent(table)}`).join('&')
    return `call POST /connectors/${encodeURIComponent(this.#context.connector)}/${action}?${query}`
  }
}

const reasonsOf = (...texts: (string | null)[]): string[] => [
  ...new Set(texts.flatMap((text) => text?.split(AND) ?? [])),
]
