/** A table of the sink. It fits records to its columns, and creates or widens them if the settings allow that. */
import { scaleOf } from '../../../convert/decimal.ts'
import { LOGICAL, type Schema, type SinkRecord, type Value } from '../../../plugin/data.ts'
import { withConfidential } from '../../../plugin/confidential.ts'
import type { SinkContext } from '../../../plugin/plugins.ts'
import { placeholderOf, placeholderTest } from '../../unavailable-value.ts'
import type { Database } from '../database/database.ts'
import type { ColumnChange, Parameter, Table, TableColumn } from '../database/dialect.ts'
import { named } from '../database/names.ts'
import { sessionZone } from '../server-zone.ts'
import { ColumnUnits, getsCount } from './column-units.ts'
import { hasComputedDefault } from './debezium-types.ts'
import { BadRecord, type Entries, entriesOf, type Entry, WrongTable } from './entries.ts'
import {
  familyOf,
  itemOf,
  kindOf,
  type Misfit,
  misfitOf,
  outgrows,
  widerType,
  withLongNumbersQuoted,
} from './fit.ts'
import { parameterOf } from './parameters.ts'
import { AT_LEAST_ONCE, isExactlyOnce, isCopy, type SETTINGS, type SinkSettings } from './settings.ts'
import type { Change, Shape } from './statements.ts'

type KeyColumn = { readonly isKey: true; readonly length: number | undefined }

/** Postgres would cut a longer name, and then not find it. */
const LONGEST_NAME_BYTES = 63
const READ_AGAIN = 'let the source read the table again (POST /connectors/SOURCE/snapshot?table=SCHEMA.TABLE)'
const REBUILD = `accept the loss of data that only the copy has, run this, and then ${READ_AGAIN}`

/** The most characters for each text of a key. MySQL has 3,072 bytes for a key, and counts 4 for a character. */
const keyLength = (texts: number): number => Math.floor(750 / Math.max(1, texts))

const overwrites = (settings: SinkSettings): boolean => ['upsert', 'update'].includes(settings['insert.mode'])

export const isTolerant = ({ properties }: SinkContext<typeof SETTINGS>): boolean =>
  properties['errors.tolerance']?.trim().toLowerCase() === 'all'

export class Destination {
  /** The topic in Kafka whose record has made the task create the table. */
  createdFor: string | undefined
  readonly #database: Database
  readonly #context: SinkContext<typeof SETTINGS>
  readonly #path: readonly string[]
  readonly #name: string
  readonly #units: ColumnUnits
  readonly #isUnavailable: (value: Value) => boolean
  /** By the names of a record's fields. */
  readonly #layouts = new Map<string, { shape: Shape; columns: (TableColumn | undefined)[] }>()
  #table: Table | undefined
  /** The settings for the columns in the session's zone. */
  #inSessionZone: SinkSettings | undefined
  #comparedSchema: Schema | undefined

  constructor(database: Database, topic: string, context: SinkContext<typeof SETTINGS>) {
    const { settings } = context
    this.#database = database
    this.#context = context
    const part = settings['table.name.normalize'] ? topic.replaceAll(/\W/g, '_') : topic
    const name =
      settings['topics.to.tables.mapping'].get(topic) ??
      settings['table.name.format'].replaceAll('${topic}', () => part)
    this.#path = (name.match(/"[^"]+"(?=\.|$)|`[^`]+`(?=\.|$)|[^.]+/g) ?? [name]).map(
      (one) => /^(["`])(.+)\1$/.exec(one)?.[2] ?? this.#fold(one),
    )
    this.#name = database.quote(...this.#path)
    this.#units = new ColumnUnits(database, this.#path, context)
    // An insert overwrites nothing, and the placeholder tells more than null.
    this.#isUnavailable = overwrites(settings) ? placeholderTest(placeholderOf(settings)) : () => false
  }

  /** Returns undefined if the record changes nothing. It must run outside of a transaction, because MySQL commits at a CREATE or ALTER. */
  async changeOf(record: SinkRecord): Promise<Change | undefined> {
    const { settings } = this.#context
    let entries = entriesOf(record, settings)
    const isDelete = record.value === null
    try {
      if (this.#table === undefined && !(await this.#describe())) {
        if (isDelete && settings['auto.create']) return undefined
        await this.#create(entries)
        this.createdFor = record.origin.topic
      }
    } catch (error) {
      if (error instanceof Error && !(error instanceof BadRecord))
        error.message += this.#adviceOnDots(record.topic)
      throw error
    }
    const mayOmit = !isDelete && record.valueSchema?.type !== 'struct' && overwrites(settings)
    const onMissing = mayOmit ? settings['missing.fields'] : 'keep'
    if (onMissing === 'null') {
      const nulls = this.#omittedColumns(entries).map(({ name }) => ({ name, value: null }))
      entries = {
        ...entries,
        others: [...entries.others, ...nulls].sort((a, b) => (a.name < b.name ? -1 : 1)),
      }
    }
    const unavailable = entries.others
      .filter(({ value }) => this.#isUnavailable(value))
      .map(({ name }) => name)
    const all = [...entries.keys, ...entries.others]
    const signature = JSON.stringify([
      isDelete,
      mayOmit,
      entries.keys.length,
      all.map(({ name }) => name),
      unavailable,
    ])
    if (!this.#layouts.has(signature)) {
      const { shape, columns } = await this.#layoutOf(entries, isDelete, unavailable)
      const omitted = onMissing === undefined ? this.#omittedColumns(entries) : undefined
      this.#layouts.set(signature, { shape: { ...shape, omitted }, columns })
    }
    const { shape, columns } = this.#layouts.get(signature)!
    if (shape.action === 'update' && shape.others.length === 0) return undefined
    if (record.valueSchema && record.valueSchema !== this.#comparedSchema) this.#flagOtherTypes(all)
    this.#comparedSchema = record.valueSchema
    const isMysql = settings['connection.url'].system === 'mysql'
    const values: Parameter[] = []
    for (const [index, column] of columns.entries()) {
      if (!column) continue
      const given = all[index]!
      const entry = getsCount(given, column) ? await this.#units.fitted(given, column) : given
      const value = this.#parameterOf(entry, column)
      const trouble = this.#troubleOf(entry, column, value)
      if (trouble) {
        await this.#makeRoom(entry, column, trouble)
        return this.changeOf(record)
      }
      values.push(isMysql ? this.#forMysql(value, column, index < entries.keys.length) : value)
    }
    return { record, shape, values }
  }

  #omittedColumns({ keys, others }: Entries): TableColumn[] {
    const { columns } = this.#table!
    const wanted = this.#context.settings['fields.whitelist']
    const given = new Set([...keys, ...others].map((entry) => this.#columnOf(entry)))
    return (wanted.length > 0 ? wanted.flatMap((name) => named(columns, name) ?? []) : columns).filter(
      (column) => !given.has(column) && !column.isGenerated && !column.isIdentity,
    )
  }

  #forMysql(value: Parameter, { kind }: TableColumn, isKey: boolean): Parameter {
    if (typeof value !== 'string') return value
    // MySQL compares a FLOAT as a DOUBLE, so 0.1 would find no row.
    if (isKey && kind === 'float32') return String(Math.fround(Number(value)))
    return kind === 'json' && !this.#context.settings['allow.rounding'] ? withLongNumbersQuoted(value) : value
  }

  /** After the database has refused the record: says what to do if a field has another kind of type than its column. */
  adviceOnTypes(record: SinkRecord): string | undefined {
    const { keys, others } = entriesOf(record, this.#context.settings)
    const odd = [...keys, ...others].filter((entry) => entry.value !== null && this.#hasOtherType(entry))
    // A text column takes nearly everything.
    return this.#adviceOn(odd.filter((entry) => this.#columnOf(entry)!.kind !== 'string'))
  }

  /** A column may also take a value of another type, as a time that becomes a number. In a table of the sink's own, nobody means that. */
  #flagOtherTypes(entries: readonly Entry[]): void {
    const { settings, flag } = this.#context
    if (!settings['auto.create'] || !settings['auto.evolve'] || settings['allow.rounding']) return
    const advice = this.#adviceOn(entries.filter((entry) => this.#hasOtherType(entry)))
    flag(
      this.#name,
      advice && `${this.#name} converts values. If you mean that, set allow.rounding=true. ${advice}`,
    )
  }

  #hasOtherType(entry: Entry): boolean {
    const [column, kind] = [this.#columnOf(entry), entry.schema && this.#kindOf(entry)]
    if (
      !column ||
      !kind ||
      column.kind === 'json' ||
      column.kind === 'hstore' ||
      this.#typeOf(entry) === 'JSON'
    )
      return false
    if (kind === 'boolean' && column.kind === 'int8') return false
    if (kind === 'string' && (column.kind === 'bitString' || column.kind === 'zonedTime')) return false
    if (this.#database.dialect.storedAs(kind) === 'instant' && column.kind === 'timestamp') return true
    return (
      familyOf(this.#database.dialect.storedAs(kind)) !== familyOf(column.kind) ||
      column.isArray !== (entry.schema!.type === 'array')
    )
  }

  #adviceOn(odd: readonly Entry[]): string | undefined {
    const facts = odd.map(
      (entry) =>
        `The field ${entry.name} is ${this.#typeOf(entry)}, but its column is ${this.#columnOf(entry)!.type}.`,
    )
    return odd[0] && `${facts.join(' ')} ${this.#howToReplace(odd[0])}`
  }

  /** After the database has refused the record: finds the NOT NULL column that got no value. */
  emptyColumnOf(record: SinkRecord, refusal: string): TableColumn | undefined {
    const { keys, others } = entriesOf(record, this.#context.settings)
    if (record.valueSchema?.type !== 'struct') return undefined
    return this.#table!.columns.find(({ name, isRequired, hasDefault, isGenerated }) => {
      if (!isRequired || isGenerated || !(refusal.includes(`"${name}"`) || refusal.includes(`'${name}'`)))
        return false
      const entry = named([...keys, ...others], name)
      return !entry || this.#isUnavailable(entry.value) ? !hasDefault : entry.value === null
    })
  }

  #troubleOf(entry: Entry, column: TableColumn, value: Parameter): Misfit | undefined {
    const { schema } = entry
    const { settings } = this.#context

    const field = schema && kindOf(itemOf(schema))
    const isCut = column.kind === 'date' && (field === 'timestamp' || field === 'instant')
    const misfit = misfitOf(
      isCut ? this.#parameterOf(entry, { ...column, kind: 'timestamp' }) : value,
      column,
      field,
    )
    if (misfit === 'rounds' && settings['allow.rounding']) return undefined
    return (
      misfit ??
      (settings['auto.evolve'] &&
      outgrows(value, column, field) &&
      widerType(column, schema!, this.#database.dialect)
        ? 'overflows'
        : undefined)
    )
  }

  /** Changes the column, or throws. */
  async #makeRoom(entry: Entry, column: TableColumn, trouble: Misfit): Promise<void> {
    const { schema } = entry
    // A tolerant sink keeps the length of a text as a rule, and makes a dead letter.
    const keepsLength = column.kind === 'string' && isTolerant(this.#context)
    const type = schema && !keepsLength ? this.#widerType(column, schema) : undefined
    const isWider = type !== undefined && type.toLowerCase() !== column.type.toLowerCase()
    if (isWider && this.#context.settings['auto.evolve']) return this.#change({ column, type })
    const subject = `The column ${column.name} of ${this.#name} is ${column.type}`
    const isOtherType = schema && column.kind !== 'string' && type === undefined
    const advice = isWider
      ? `Run: ${await this.#statementOf({ column, type })}`
      : isOtherType
        ? this.#howToReplace(entry)
        : 'Give the column a type that keeps the value.'
    // Postgres itself refuses a fraction for an integer.
    const isRefused =
      trouble === 'overflows' ||
      (this.#context.settings['connection.url'].system === 'postgres' &&
        /^int\d/.test(column.kind) &&
        schema?.type !== 'string')
    if (!isRefused)
      throw new WrongTable(`${subject}, and would change a value. allow.rounding=true allows that. ${advice}`)
    throw new (isTolerant(this.#context) ? BadRecord : WrongTable)(
      `${subject}, which is too small for a value. ${advice}`,
    )
  }

  /** MySQL's keys have a limit, which their texts share. */
  #widerType(column: TableColumn, schema: Schema): string | undefined {
    const { columns, keys } = this.#table!
    const key = keys?.find((names) => names.includes(column.name))
    if (!key || column.kind !== 'string' || this.#context.settings['connection.url'].system !== 'mysql')
      return widerType(column, schema, this.#database.dialect)
    const length = keyLength(
      columns.filter(({ name, kind }) => key.includes(name) && kind === 'string').length,
    )
    return length > (column.length ?? Infinity) ? `VARCHAR(${length})` : undefined
  }

  #howToReplace(entry: Entry): string {
    const { name } = this.#columnOf(entry)!
    const alter = `ALTER TABLE ${this.#name}`
    const sql = this.#table!.keys?.some((key) => key.includes(name))
      ? `DROP TABLE ${this.#name}`
      : `${alter} DROP COLUMN ${this.#database.quote(name)}; ${alter} ADD ${this.#database.quote(name)} ${this.#typeOf(entry)}`
    return `If the source has changed the type of ${name}, change it here too. Or ${REBUILD}: ${sql}`
  }

  async dropNotNull(column: TableColumn): Promise<void> {
    if (this.#context.settings['auto.evolve']) return this.#change({ column })
    throw new WrongTable(
      `The column ${column.name} of ${this.#name} is NOT NULL, but a record has no value for it. Run: ${await this.#statementOf({ column })}`,
    )
  }

  async #change(change: ColumnChange): Promise<void> {
    const { name, type, isRequired } = change.column
    const isDone = (): boolean => {
      const now = named(this.#table!.columns, name)
      return now?.type !== type || now.isRequired !== isRequired
    }
    const sql = await this.#statementOf(change)
    await this.#alter(`run ${sql}`, sql, isDone)
    if (!isDone())
      throw new WrongTable(
        `The column ${name} of ${this.#name} is ${type}, and cannot keep a value. Give it another type.`,
      )
  }

  #statementOf(change: ColumnChange): Promise<string> {
    return this.#database.call(`read the definition of ${this.#name}`, (session) =>
      session.alterStatement(this.#name, change),
    )
  }

  /** MySQL would insert each version of a row, and Postgres would not say which key it lacks. */
  #checkKey(columns: readonly TableColumn[]): void {
    const names = columns.map(({ name }) => name)
    const { keys } = this.#table!
    const needsAll = this.#context.settings['connection.url'].system === 'postgres'
    if (
      !keys ||
      keys.some(
        (key) => key.every((name) => names.includes(name)) && (!needsAll || key.length === names.length),
      )
    )
      return
    throw new WrongTable(
      `An upsert needs a unique key on (${names.join(', ')}), and ${this.#name} has none. Add it, or correct pk.fields. If the source has changed its key, ${REBUILD}: DROP TABLE ${this.#name}`,
    )
  }

  #adviceOnDots(topic: string): string {
    if (this.#path.length === 1 || !topic.includes('.') || !this.#path.join('.').includes(topic)) return ''
    return ` A dot in the topic ${topic} ends the name of a schema. If you do not mean that, set table.name.format=${topic.split('.').at(-1)}, or table.name.normalize=true for several topics.`
  }

  /** A field has no column if its value is unavailable, if the database computes it, or if it repeats a field of the key. */
  async #layoutOf(
    { keys, others }: Entries,
    isDelete: boolean,
    unavailable: readonly string[],
  ): Promise<{ shape: Shape; columns: (TableColumn | undefined)[] }> {
    const columns: (TableColumn | undefined)[] = []
    for (const entry of [...keys, ...others]) {
      const column = this.#columnOf(entry) ?? (await this.#add(entry, keys.includes(entry)))
      const isLeftOut =
        !keys.includes(entry) &&
        (column.isGenerated ||
          unavailable.includes(entry.name) ||
          keys.some((key) => this.#columnOf(key) === column))
      if (!isLeftOut && columns.some((one) => one?.name === column.name))
        throw new BadRecord(
          `Two fields belong in the column ${column.name} of ${this.#name}. Choose one with fields.whitelist.`,
        )
      columns.push(isLeftOut ? undefined : column)
    }
    const { settings } = this.#context
    if (columns.some((column) => column?.isInSessionZone))
      this.#inSessionZone ??= { ...settings, 'db.timezone': await sessionZone(this.#database, this.#context) }
    const names = columns.flatMap((column) => (column ? this.#database.quote(column.name) : []))
    if (names.length === 0)
      throw new BadRecord(`The record has only fields that ${this.#name} computes itself.`)
    const { 'insert.mode': mode, 'batch.size': batchSize } = settings
    const action = isDelete ? 'delete' : mode === 'multi' ? 'insert' : mode
    if (mode === 'upsert') this.#checkKey(columns.slice(0, keys.length) as TableColumn[])
    const counted = columns.slice(keys.length).find((column) => column?.isIdentity)
    if (counted && action !== 'insert')
      throw new WrongTable(
        `Postgres does not let an update set ${counted.name} of ${this.#name}. Run: ALTER TABLE ${this.#name} ALTER ${this.#database.quote(counted.name)} SET GENERATED BY DEFAULT`,
      )
    const shape: Shape = {
      hasIdentity: columns.some((column) => column?.isIdentity),
      table: this.#name,
      action,
      keys: names.slice(0, keys.length),
      others: names.slice(keys.length),
      batchSize,
      canRollBack: this.#table!.canRollBack,
      unavailable,
    }
    return { shape, columns }
  }

  #columnOf({ name }: Entry): TableColumn | undefined {
    return named(this.#table!.columns, name)
  }

  #parameterOf(entry: Entry, column: Pick<TableColumn, 'kind' | 'isArray' | 'isInSessionZone'>): Parameter {
    try {
      return parameterOf(
        entry,
        column,
        column.isInSessionZone ? this.#inSessionZone! : this.#context.settings,
      )
    } catch (error) {
      const problem = `The field ${entry.name} does not fit its ${column.kind} column in ${this.#name}`
      const { name, message } = error as Error
      // JavaScript's own errors quote the value.
      throw name === 'Error'
        ? new BadRecord(`${problem}: ${message}.`)
        : withConfidential(new BadRecord(`${problem}.`), message)
    }
  }

  async #describe(): Promise<boolean> {
    this.#table = await this.#database.call(
      `find the table ${this.#name} (from table.name.format)`,
      (session) => session.table(this.#path),
    )
    this.#layouts.clear()
    const { settings, flag } = this.#context
    const trigger = isCopy(settings) ? this.#table?.trigger : undefined
    flag(
      `trigger ${this.#name}`,
      trigger &&
        `The trigger ${trigger} of ${this.#name} may change the rows of the copy. If you want the trigger, set auto.create=false. Otherwise drop it, and ${READ_AGAIN}.`,
    )
    if (this.#table?.canRollBack === false && isExactlyOnce(settings))
      throw new Error(
        `Writing exactly once needs a table with transactions. ${AT_LEAST_ONCE} Otherwise run: ALTER TABLE ${this.#name} ENGINE=InnoDB`,
      )
    return this.#table !== undefined
  }

  async #create({ keys, others }: Entries): Promise<void> {
    const missing = `The table ${this.#name} is missing, or the user may not see it.`
    if (!this.#context.settings['auto.create'])
      throw new Error(`${missing} Create it, correct table.name.format, or set auto.create=true.`)
    if ([...keys, ...others].some(({ schema }) => !schema))
      throw new Error(`${missing} Create it yourself, because auto.create needs records with a schema.`)
    const texts = keys.filter((entry) => this.#kindOf(entry) === 'string').length
    const length = texts > 3 ? keyLength(texts) : undefined
    const parts = [
      ...keys.map((entry) => `${this.#definitionOf(entry, { isKey: true, length })} NOT NULL`),
      ...others
        .filter(({ name }) => !named(keys, name))
        .map((entry) => this.#definitionOf(entry) + (entry.schema!.optional ? '' : ' NOT NULL')),
    ]
    if (keys.length > 0)
      parts.push(`PRIMARY KEY (${keys.map(({ name }) => this.#database.quote(this.#fold(name))).join()})`)
    await this.#alter(
      `create the table ${this.#name}`,
      `CREATE TABLE ${this.#name} (${parts.join(', ')})`,
      () => true,
    )
  }

  /** The older rows get null. The schema's default is only what new rows get in the source. */
  async #add(entry: Entry, isKey: boolean): Promise<TableColumn> {
    const missing = `The table ${this.#name} has no column ${entry.name}.`
    if (isKey)
      throw new (isTolerant(this.#context) ? BadRecord : WrongTable)(
        `${missing} Add it, or correct pk.fields. If the source has renamed it, rename it here too. If the source has changed its key, ${REBUILD}: DROP TABLE ${this.#name}`,
      )
    if (!this.#context.settings['auto.evolve'] || !entry.schema)
      throw new BadRecord(
        `${missing} Add it, or leave the field out with fields.whitelist. For records with a schema, auto.evolve=true adds it.`,
      )
    await this.#alter(
      `add the column ${entry.name} to ${this.#name}`,
      `ALTER TABLE ${this.#name} ADD ${this.#definitionOf({ ...entry, schema: { ...entry.schema, default: undefined } })}`,
      () => this.#columnOf(entry) !== undefined,
    )
    return this.#columnOf(entry)!
  }

  async #alter(purpose: string, sql: string, isDone: () => boolean): Promise<void> {
    try {
      await this.#database.query(purpose, sql)
      this.#context.log.info(`The task ran: ${sql}`)
      await this.#describe()
    } catch (error) {
      // Another task may have been faster.
      if (!(await this.#describe()) || !isDone()) throw error
    }
  }

  #kindOf({ name, schema }: Entry) {
    return this.#context.settings['timestamp.fields.list'].includes(name)
      ? 'timestamp'
      : kindOf(itemOf(schema!))
  }

  #typeOf(entry: Entry, key?: KeyColumn): string {
    const [kind, item] = [this.#kindOf(entry), itemOf(entry.schema!)]
    const scale = item.name === LOGICAL.decimal ? scaleOf(item) : Infinity
    return kind
      ? this.#database.dialect.typeOf(kind, { ...key, isArray: entry.schema!.type === 'array', scale })
      : 'JSON'
  }

  #definitionOf(entry: Entry, key?: KeyColumn): string {
    const { name, schema } = entry
    const { dialect } = this.#database
    if (name === '' || name.includes('\0') || Buffer.byteLength(name) > LONGEST_NAME_BYTES)
      throw new BadRecord(
        `The field ${JSON.stringify(name)} cannot name a column, which takes 1 to ${LONGEST_NAME_BYTES} bytes of text. Rename it with the transform ReplaceField.`,
      )
    const isArray = schema!.type === 'array'
    const [item, kind, type] = [itemOf(schema!), this.#kindOf(entry), this.#typeOf(entry, key)]
    const quoted = dialect.quote(this.#fold(name))
    const usual =
      !kind || isArray || hasComputedDefault(item)
        ? null
        : this.#parameterOf(
            { name, schema, value: item.default ?? null },
            { kind: dialect.storedAs(kind), isArray },
          )
    return `${quoted} ${type}${usual === null ? '' : ` DEFAULT ${dialect.literal(usual as string | Buffer)}`}`
  }

  #fold(name: string): string {
    return ['never', 'false'].includes(this.#context.settings['quote.sql.identifiers'])
      ? this.#database.dialect.fold(name)
      : name
  }
}
