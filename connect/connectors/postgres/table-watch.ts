/** Compares the catalog with the stored states: at the start, by the clock, and when the slot names an unknown table or column. */
import { CaptureError } from './advice.ts'
import { addsGenerated, allTables, type ListedTable, withoutDoubles } from './catalog.ts'
import { AND, type Drift, OTHER_KEY } from './drift.ts'
import { HiddenColumns } from './hidden-columns.ts'
import { fullName, isCaptured, isSignalTable, topicOf } from './names.ts'
import type { Relation } from './pgoutput.ts'
import {
  extendPublication,
  howToPublish,
  isKeptUp,
  missingPublication,
  NO_TABLE,
  type Publication,
  publicationOf,
} from './publication.ts'
import type { Session } from './session.ts'
import {
  type Context,
  isIncluded,
  isInSnapshots,
  ON_DRIFT,
  readsUnsent,
  REPEATS_ROW,
  type Settings,
  takesSnapshots,
} from './settings.ts'
import {
  afterUpgrade,
  changedColumns,
  doubtfulKeys,
  hasOtherKeyFields,
  rewritten,
  type Shape,
  shapesOf,
  whyDoubtful,
  whyStale,
  withFormerColumns,
} from './shapes.ts'
import { ONE_ROW, type TableStates } from './table-states.ts'

/** Longer than Postgres' deadlock_timeout, after which an autovacuum gives way. */
const LOCK_MS = 1500
/** With very many tables, the looks take at most this share of the time. */
const MAX_SHARE = 0.05
/** A lock or a concurrent DROP spoils a look now and then. */
const QUIET_FAILURES = 6
/** A partition that has joined in a later transaction than its own may have brought rows. */
const PARTITIONS = `
  SELECT string_agg('(' || coalesce(pg_get_partition_constraintdef(inhrelid), 'true') || ')', ' OR ') AS filter,
    bool_or(i.xmin::text <> t.xmin::text) AS "isAttached"
  FROM pg_inherits i JOIN pg_type t ON typrelid = inhrelid WHERE inhrelid = ANY($1)`

export interface Look {
  readonly publication: Publication
  readonly all: readonly ListedTable[]
  /** Of the captured tables. */
  readonly shapes: ReadonlyMap<ListedTable, Shape>
  readonly lsn: number
}

export async function lookAtTables(session: Session, settings: Settings): Promise<Look> {
  const publication = await publicationOf(session, settings)
  if (!publication) throw new CaptureError(missingPublication(settings))
  const all = await allTables(session, settings)
  const captured = withoutDoubles(all.filter((table) => isCaptured(settings, table)))
  checkTopics(
    captured.filter(({ published }) => published),
    settings,
  )
  const shapes = await shapesOf(session, captured, publication, settings)
  if (settings[ON_DRIFT] === 'repair' && !publication.hasGenerated)
    for (const [table, { key, columns }] of shapes) {
      const generated = columns.find(({ name, formula }) => formula && key?.includes(name))
      if (generated)
        throw new CaptureError(
          `The key of ${fullName(table)} has the generated column ${generated.name}, which Postgres does not send. Give the table another primary key, or leave it out of the lists.`,
        )
    }
  return { publication, all, shapes, lsn: await session.walEnd() }
}

export function checkTopics(tables: readonly ListedTable[], settings: Settings): void {
  for (const [topic, sharing] of Map.groupBy(tables, ({ schema, name }) => topicOf(settings, schema, name)))
    if (sharing.length > 1)
      throw new CaptureError(
        `The tables ${sharing.map(fullName).join(' and ')} would share the topic ${topic}. Leave only one of them in the lists, and capture each other one with a connector that has its own topic.prefix.`,
      )
}

export class TableWatch {
  readonly #session: Session
  readonly #context: Context
  readonly #states: TableStates
  readonly #drift: Drift
  readonly #hidden: HiddenColumns
  #last!: Look
  /** Each table that existed at this place in the WAL has had its chance to be published. */
  #coveredLsn: number | undefined
  #listed = new Map<number, ListedTable>()
  #names = new Set<string>()
  /** Also those that are gone. Their changes may have come under the name of their parent. */
  readonly #partitions = new Set<string>()
  #hasEachListedName = false
  #dueMs = 0
  #failures = 0

  constructor(session: Session, context: Context, states: TableStates, drift: Drift) {
    this.#session = session
    this.#context = context
    this.#states = states
    this.#drift = drift
    this.#hidden = new HiddenColumns(session, context, states)
  }

  /** Where the WAL ended at the last look. */
  get lsn(): number {
    return this.#last.lsn
  }

  get publication(): Publication {
    return this.#last.publication
  }

  get coveredLsn(): number | undefined {
    return this.#coveredLsn
  }

  /** Whether new tables get the events of their early rows. */
  get readsEarlyRows(): boolean {
    const [{ settings }, { publication }] = [this.#context, this.#last]
    return readsUnsent(settings) && isKeptUp(publication, settings)
  }

  /** Whether table.include.list only names tables that the last look has seen, so that no other name can be captured. */
  get hasEachListedName(): boolean {
    return this.#hasEachListedName
  }

  /** Whether the last look has seen a table with this name, or any look a partition. */
  hasName(table: string): boolean {
    return this.#names.has(table) || this.#partitions.has(table)
  }

  /** The captured tables, as of the last look. */
  get tables(): Iterable<ListedTable> {
    return this.#listed.values()
  }

  /** The captured table, as of the last look. */
  listed(oid: number): ListedTable | undefined {
    return this.#listed.get(oid)
  }

  /** Takes a table as it is now, without asking what its copies have. */
  adopt(table: ListedTable, { shapes, lsn }: Look): void {
    this.#states.update(fullName(table), {
      oid: table.oid,
      shape: JSON.stringify(shapes.get(table)),
      lsn,
      since: lsn,
      early: null,
      earlyEnd: null,
    })
  }

  adoptPublished(look: Look): void {
    for (const table of look.shapes.keys()) if (table.published) this.adopt(table, look)
    this.#passOids(look)
  }

  async start(look: Look): Promise<void> {
    const { settings, log } = this.#context
    if (look.shapes.size === 0) log.warn(NO_TABLE)
    if (!this.minds(look)) for (const text of this.#unpublished(look)) log.warn(text)
    await this.#compare(look)
    this.#dueMs = performance.now() + settings['table.poll.interval.ms']
  }

  async lookIfDue(): Promise<void> {
    if (performance.now() >= this.#dueMs) await this.look()
  }

  async look(): Promise<void> {
    const [session, { settings, flag }] = [this.#session, this.#context]
    if (session.isInSnapshot) return
    const fromLsn = await session.walEnd()
    // The publication's change must be committed before the look takes its place in the WAL.
    const refusal = await extendPublication(session, this.#context, LOCK_MS)
    const startedMs = performance.now()
    const failure =
      refusal ??
      (await session.attempt(LOCK_MS, async () => this.#compare(await lookAtTables(session, settings))))
    const nowMs = performance.now()
    this.#dueMs =
      nowMs +
      Math.max(settings['table.poll.interval.ms'], failure ? LOCK_MS : (nowMs - startedMs) / MAX_SHARE)
    this.#failures = failure ? this.#failures + 1 : 0
    // Looks that keep failing must not let the WAL grow.
    if (!failure || this.#failures > QUIET_FAILURES) this.#coveredLsn = fromLsn
    flag(
      'look',
      failure && this.#failures > QUIET_FAILURES
        ? `The task cannot look for new and altered tables: ${failure.message}. Look for locks in pg_stat_activity.`
        : undefined,
    )
  }

  /** The slot describes a table as it was at `lsn`. That shows names which came and went between two looks. */
  async notice(relation: Relation, lsn: number): Promise<void> {
    const states = this.#states
    const isYoung = relation.oid > states.highestOid && isCaptured(this.#context.settings, relation)
    if (isYoung || this.#unknownColumns(relation, lsn).length > 0) await this.look()
    states.highestOid = Math.max(states.highestOid, relation.oid)
    await this.#noticeName(relation, lsn)
    const listed = this.listed(relation.oid)
    const state = listed && states.get(fullName(listed))
    if (!listed || !state?.shape) return
    const [table, shape] = [fullName(listed), JSON.parse(state.shape) as Shape]
    const unknown = this.#unknownColumns(relation, lsn)
    if (relation.columns.some(({ name }) => name === state.newColumn)) {
      if (state.filter === ONE_ROW) states.endReading(table)
      states.update(table, { newColumn: null })
      this.show()
    }
    // Until the last look, more changes may have the other name.
    const passed = Math.max(lsn + 1, this.lsn)
    if (table !== fullName(relation)) {
      if (lsn >= state.since)
        this.#drift.stale(table, `had the name ${fullName(relation)} for a while`, passed)
      this.#readByItself(table, 'has had changes under another name', lsn)
    } else if (unknown.length > 0) {
      const columns = [
        ...shape.columns.filter(({ name }) => !unknown.includes(name)),
        ...unknown.map((name) => ({ name, number: 0, until: passed })),
      ]
      states.update(table, { shape: JSON.stringify({ ...shape, columns }) })
      this.#drift.lacks(table, `had the column ${unknown.join(', ')} for a while`, passed)
    } else return
    this.show()
  }

  /** Brings the task's warnings up to date. */
  show(): void {
    const { settings } = this.#context
    const { all, shapes, publication } = this.#last
    const repairs = settings[ON_DRIFT] === 'repair'
    // A table that was dropped and created again has left its publication.
    const isMissed = (table: ListedTable): boolean =>
      this.minds(this.#last) || this.#states.get(fullName(table))?.oid === 0
    const texts = this.#unpublished(this.#last, isMissed)
    if (repairs && publication.omits)
      texts.push(
        `The publication leaves out each ${publication.omits}. Run: ALTER PUBLICATION "${settings['publication.name']}" SET (publish = 'insert, update, delete, truncate')`,
      )
    if (
      repairs &&
      (settings['decimal.handling.mode'] === 'double' || settings['time.precision.mode'] === 'connect')
    )
      texts.push(
        'decimal.handling.mode=double and time.precision.mode=connect round values. Remove the key, and ask for a snapshot.',
      )
    const signals = settings['signal.data.collection']
    if (signals && !all.some((table) => table.published && isSignalTable(settings, table)))
      texts.push(
        `No signal can arrive, because the publication lacks ${signals}. Create that table with a primary key, and publish it.`,
      )
    for (const [table, { columns, key }] of shapes) {
      const { newColumn, read, lacks } = this.#states.get(fullName(table)) ?? {}
      if (repairs && newColumn && !read && !lacks)
        texts.push(this.#newColumnText(fullName(table), newColumn, key !== null))
      const generated = columns.filter(({ formula }) => formula).map(({ name }) => name)
      if (
        generated.length > 0 &&
        table.published &&
        !table.hasColumnList &&
        !publication.hasGenerated &&
        !addsGenerated(table, settings)
      )
        texts.push(
          `Changes of ${fullName(table)} lack the generated column ${generated.join(', ')}. Add it to column.exclude.list. Or ${readsUnsent(settings) ? 'give the table a primary key without a generated column' : `remove ${ON_DRIFT}`}, so that the task reads it.`,
        )
    }
    this.#drift.show(texts)
  }

  #newColumnText(table: string, column: string, hasKey: boolean): string {
    const fix = hasKey
      ? ` To bring each new column into its topic at once, set ${REPEATS_ROW}=true. That writes one row again. stream(topic, captured()) leaves it out, but any other reader that counts events counts it twice.`
      : ''
    return `${table} has the new column ${column}, and no event has it yet. Until the next change of a row, copies lack the column, and captured() reads it as undefined instead of null. If nothing uses it before then, no action is needed: ${this.#drift.confirmAdvice([table])}${fix}`
  }

  /** Whether an unpublished table is a problem. Without a list of tables, people choose the tables with their publication. */
  minds({ publication }: Look): boolean {
    const { settings } = this.#context
    const isChosen = settings['table.include.list'] !== undefined || isKeptUp(publication, settings)
    return settings[ON_DRIFT] === 'repair' || (settings[ON_DRIFT] !== 'ignore' && isChosen)
  }

  #unpublished(
    { shapes, publication }: Look,
    isWanted: (table: ListedTable) => boolean = () => true,
  ): string[] {
    return [...shapes]
      .filter(([table, { files }]) => !table.published && isWanted(table) && Object.keys(files).length > 0)
      .map(([table]) => howToPublish(table, publication, this.#context.settings))
  }

  /** The relation's events go to the topic of its name, also if no look ever sees it under that name. */
  async #noticeName(relation: Relation, lsn: number): Promise<void> {
    const [states, table, { oid }] = [this.#states, fullName(relation), relation]
    if (!isCaptured(this.#context.settings, relation) || states.get(table)?.oid === oid) return
    // The slot also describes a partition whose changes come under its parent.
    if (this.#last.publication.isViaRoot && this.#last.all.some((one) => one.oid === oid && one.root !== oid))
      return
    if (lsn >= this.lsn) await this.look()
    const state = states.get(table)
    if (!state) states.update(table, { oid })
    else if (state.oid !== 0 && state.oid !== oid && !state.stale?.includes('was replaced')) {
      this.#drift.stale(table, 'was replaced by another table', Math.max(lsn + 1, this.lsn))
      this.show()
    }
  }

  #unknownColumns(relation: Relation, lsn: number): string[] {
    const state = this.#states.get(fullName(relation))
    if (state?.oid !== relation.oid || !state.shape) return []
    const known = new Set(
      (JSON.parse(state.shape) as Shape).columns
        .filter(({ until = Infinity }) => lsn < until)
        .map(({ name }) => name),
    )
    return relation.columns
      .map(({ name }) => name)
      .filter(
        (name) =>
          !known.has(name) && isIncluded(this.#context.settings, 'column', `${fullName(relation)}.${name}`),
      )
  }

  async #compare(look: Look): Promise<void> {
    const states = this.#states
    await this.#hidden.look([...look.shapes.keys()].map(({ oid }) => oid))
    this.#last = look
    this.#listed = new Map(look.shapes.keys().map((table) => [table.oid, table]))
    this.#noteNames(look)
    for (const [listed, shape] of look.shapes) {
      const [table, state] = [fullName(listed), states.get(fullName(listed))]
      if (state?.oid === listed.oid && state.shape) await this.#compareShapes(table, shape, look.lsn)
      else if (listed.published) this.#takeNew(listed, shape, look)
      // Readers learn of a new column from the newest event. It takes a setting, because readers other than Streams count the row twice.
      const { newColumn, read } = states.get(table) ?? {}
      if (newColumn && !read && shape.key && this.#context.settings[REPEATS_ROW])
        states.update(table, { read: 'incremental', isRepeat: true, filter: ONE_ROW, lsn: look.lsn })
    }
    for (const [table, { oid, early }] of states.all()) {
      const listed = this.listed(oid)
      if (oid === 0 || (listed && fullName(listed) === table)) continue
      const { settings, log, reportLoss } = this.#context
      const text = `${table} is gone, or is no longer captured. Its topic and its copies keep their rows until you remove them.`
      if (settings[ON_DRIFT] === 'repair') reportLoss(table, text)
      else log.warn(text)
      // Its changes up to `lsn` have their events.
      states.update(table, {
        oid: 0,
        shape: '',
        lsn: early === null ? look.lsn : 0,
        early: null,
        earlyEnd: null,
      })
    }
    this.#passOids(look)
    this.show()
  }

  #noteNames({ all }: Look): void {
    this.#names = new Set(all.map(fullName))
    for (const table of all) if (table.root !== table.oid) this.#partitions.add(fullName(table))
    const parts = this.#context.settings['table.include.list']?.parts
    this.#hasEachListedName = parts?.every((part) => this.#names.has(part.replaceAll('\\', ''))) ?? false
  }

  /** For a table that the last look did not have under this name. */
  #takeNew(listed: ListedTable, shape: Shape, look: Look): void {
    const table = fullName(listed)
    const [state, stale] = [this.#states.get(table), this.#whyTopicIsStale(listed, shape)]
    const isYoung = listed.oid > this.#states.highestOid
    const isKnown = this.#states.all().some(([, { oid }]) => oid === listed.oid)
    this.adopt(listed, look)
    if (stale) this.#drift.stale(table, stale, look.lsn)
    const hasOnlyEvents =
      look.publication.hasAll &&
      isYoung &&
      shape.files[listed.oid] === String(listed.oid) &&
      !shape.columns.some(({ isFilled }) => isFilled)
    const { settings } = this.#context
    // Its first rows are changes that the slot lacks only because the task has published the table late.
    const isLate = isYoung && !state && isKeptUp(look.publication, settings)
    // Only the stream applies the publication's filters, and follows signals.
    const needsStream = listed.hasColumnList || listed.published?.rowfilter || isSignalTable(settings, listed)
    if (this.readsEarlyRows && !isKnown && !needsStream) this.#states.update(table, { early: 0 })
    if (isLate) this.#states.beginReading(table)
    else if (state || (!hasOnlyEvents && (isYoung || takesSnapshots(settings))))
      this.#readByItself(table, 'had rows before it was captured', look.lsn, state === undefined)
  }

  /** Says why the topic of a new table may have rows that the table lacks. */
  #whyTopicIsStale(listed: ListedTable, now: Shape): string | undefined {
    const topicFor = (table: string): string => topicOf(this.#context.settings, table)
    const [own, all] = [fullName(listed), this.#states.all()]
    const oid = this.#states.get(own)?.oid ?? listed.oid
    if (oid !== listed.oid)
      return oid ? 'was replaced by another table' : 'was gone or not captured for a while'
    const former = all.find(([table]) => table !== own && topicFor(table) === topicFor(own))
    if (former) return `has the topic that ${former[0]} had`
    // A renamed table may have had events under its new name, and then a gap.
    const renamed = all.find(([, state]) => state.oid === oid && state.shape)
    const before = renamed && (JSON.parse(renamed[1].shape) as Shape)
    return (
      before && ([whyStale(before, now), whyDoubtful(before, now)].filter(Boolean).join(AND) || undefined)
    )
  }

  #passOids({ all }: Look): void {
    for (const { oid } of all) this.#states.highestOid = Math.max(this.#states.highestOid, oid)
  }

  async #compareShapes(table: string, now: Shape, lsn: number): Promise<void> {
    const { settings, log } = this.#context
    const { shape: stored, stale: wasStale, keyColumns } = this.#states.get(table)!
    const before = afterUpgrade(JSON.parse(stored) as Shape, now)
    const shape = JSON.stringify(withFormerColumns(before, now, lsn))
    if (shape === stored) return
    const joined = Object.keys(now.files).filter((oid) => !before.files[oid])
    const [partitions] =
      joined.length > 0
        ? await this.#session.query<{ filter: string; isAttached: boolean }>(PARTITIONS, [joined])
        : []
    this.#states.update(table, { shape })
    if (!now.membership) return
    const [stale, doubt, keys] = [whyStale(before, now), whyDoubtful(before, now), doubtfulKeys(before, now)]
    const columns = changedColumns(before, now).filter((name) => !keys.includes(name))
    if (columns.length === 0 || !this.#drift.rereads(table)) this.#noteNewColumn(table, before, now)
    if (doubt) this.#drift.doubt(table, doubt, lsn)
    if (stale) this.#drift.stale(table, stale, lsn)
    // An earlier release has not stored the format of the keys, so the next record cannot show that it has changed.
    else if (keyColumns === null && this.#states.isInherited(table) && hasOtherKeyFields(before, now))
      this.#drift.stale(table, OTHER_KEY, lsn)
    // Any other publication keeps a table from becoming unlogged.
    const mayHaveBeenUnlogged =
      this.#last.publication.hasAll && columns.length === 0 && rewritten(before, now).length > 0
    if (mayHaveBeenUnlogged && !stale && !wasStale && !doubt) {
      const why = 'was UNLOGGED for a while, or rewritten as by VACUUM FULL or pg_repack'
      if (settings[ON_DRIFT] === 'repair') this.#drift.doubt(table, why, lsn)
      else if (settings[ON_DRIFT] !== 'ignore')
        log.warn(
          `${table} ${why}. Only if rows changed while it was UNLOGGED, ${this.#drift.rebuildAdvice([table])}`,
        )
    }
    // The task continues only after the user has confirmed that no row is missing, or has asked for a snapshot.
    if (before.membership !== now.membership && settings[ON_DRIFT] === 'repair')
      this.#states.repeatReading(table)
    else if (before.membership !== now.membership)
      this.#readByItself(table, 'has changed while it was not published', lsn)
    if (columns.length > 0)
      this.#drift.lacks(table, `has other values in ${columns.join(', ')} after a migration`, lsn)
    if (
      partitions &&
      (settings[ON_DRIFT] === 'repair' || (partitions.isAttached && this.#drift.rereads(table)))
    )
      this.#states.beginReading(table, null, partitions.filter)
    else if (partitions?.isAttached)
      this.#drift.lacks(table, 'has got the rows of an attached partition', lsn)
  }

  #noteNewColumn(table: string, before: Shape, now: Shape): void {
    const { newColumn, read, filter, hasOwnTopic } = this.#states.get(table)!
    const hasNoRecords = now.key && hasOwnTopic === null && !this.#states.isInherited(table)
    const newest = now.columns.findLast(({ name, number }) => number > before.width || name === newColumn)
    if (hasNoRecords || (read && !filter)) return
    this.#states.update(table, { newColumn: newest?.name ?? null })
    // An ordinary migration raises an alert only for those who have asked for exact copies.
    if (newest && newest.name !== newColumn && ['reread', 'warn'].includes(this.#context.settings[ON_DRIFT]))
      this.#context.log.warn(this.#newColumnText(table, newest.name, now.key !== null))
  }

  /** If the settings keep snapshots from the table, or one would double its rows, it has drift instead. */
  #readByItself(table: string, why: string, lsn: number, isFirst = false): void {
    const { settings } = this.#context
    if (!isFirst && this.#drift.wouldDouble(table)) {
      if (!this.#states.get(table)!.stale) this.#drift.lacks(table, why, lsn)
      return
    }
    const mayRead = isInSnapshots(settings, table)
    if (!mayRead) this.#drift.lacks(table, why, lsn)
    if (mayRead || settings[ON_DRIFT] === 'repair') this.#states.beginReading(table)
  }
}
