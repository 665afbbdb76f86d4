/** A table of the sink. It fits records to its columns, and creates what is missing if the settings allow that. */
import { scaleOf } from '../../../convert/decimal.ts'
import { LOGICAL, type Schema, type SinkRecord, type Value } from '../../../plugin/data.ts'
import type { SinkContext } from '../../../plugin/plugins.ts'
import { placeholderOf, placeholderTest } from '../../unavailable-value.ts'
import type { Database } from '../database/database.ts'
import type { FieldKind, Parameter, SpecialKind, Table, TableColumn } from '../database/dialect.ts'
import { named } from '../database/names.ts'
import { debeziumTypeOf, hasComputedDefault } from './debezium-types.ts'
import { BadRecord, type Entries, entriesOf, type Entry } from './entries.ts'
import { parameterOf } from './parameters.ts'
import type { SETTINGS } from './settings.ts'
import type { Change, Shape } from './statements.ts'

/** Postgres would cut a longer name, and then not find it. */
const LONGEST_NAME_BYTES = 63

export class Destination {
  readonly #database: Database
  readonly #context: SinkContext<typeof SETTINGS>
  readonly #path: readonly string[]
  readonly #name: string
  readonly #isUnavailable: (value: Value) => boolean
  /** By the names of a record's fields. */
  readonly #layouts = new Map<string, { shape: Shape; columns: (TableColumn | undefined)[] }>()
  #table: Table | undefined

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
    // An insert overwrites nothing, and the placeholder tells more than null.
    this.#isUnavailable = ['upsert', 'update'].includes(settings['insert.mode'])
      ? placeholderTest(placeholderOf(settings))
      : () => false
  }

  /** Returns undefined if the record changes nothing. It must run outside of a transaction, because MySQL commits at a CREATE or ALTER. */
  async changeOf(record: SinkRecord): Promise<Change | undefined> {
    const { settings } = this.#context
    const entries = entriesOf(record, settings)
    const isDelete = record.value === null
    try {
      if (this.#table === undefined && !(await this.#describe())) {
        if (isDelete && settings['auto.create']) return undefined
        await this.#create(entries)
      }
    } catch (error) {
      if (error instanceof Error && !(error instanceof BadRecord))
        error.message += this.#adviceOnDots(record.topic)
      throw error
    }
    const unavailable = entries.others
      .filter(({ value }) => this.#isUnavailable(value))
      .map(({ name }) => name)
    const all = [...entries.keys, ...entries.others]
    const signature = JSON.stringify([
      isDelete,
      entries.keys.length,
      all.map(({ name }) => name),
      unavailable,
    ])
    if (!this.#layouts.has(signature))
      this.#layouts.set(signature, await this.#layoutOf(entries, isDelete, unavailable))
    const { shape, columns } = this.#layouts.get(signature)!
    if (shape.action === 'update' && shape.others.length === 0) return undefined
    const values: Parameter[] = []
    for (const [index, column] of columns.entries())
      if (column) values.push(this.#parameterOf(all[index]!, column))
    return { record, shape, values }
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
    const names = columns.flatMap((column) => (column ? this.#database.quote(column.name) : []))
    if (names.length === 0)
      throw new BadRecord(`The record has only fields that ${this.#name} computes itself.`)
    const { 'insert.mode': mode, 'batch.size': batchSize } = this.#context.settings
    const action = isDelete ? 'delete' : mode === 'multi' ? 'insert' : mode
    const shape: Shape = {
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

  #parameterOf(entry: Entry, column: Pick<TableColumn, 'kind' | 'isArray'>): Parameter {
    try {
      return parameterOf(entry, column, this.#context.settings)
    } catch (error) {
      throw new BadRecord(
        `The field ${entry.name} does not fit its ${column.kind} column in ${this.#name}: ${(error as Error).message}.`,
      )
    }
  }

  async #describe(): Promise<boolean> {
    this.#table = await this.#database.call(
      `find the table ${this.#name} (from table.name.format)`,
      (session) => session.table(this.#path),
    )
    if (this.#table?.canRollBack === false && this.#context.settings['exactly.once'])
      throw new Error(
        `exactly.once needs a table with transactions. Run: ALTER TABLE ${this.#name} ENGINE=InnoDB`,
      )
    return this.#table !== undefined
  }

  async #create({ keys, others }: Entries): Promise<void> {
    const missing = `The table ${this.#name} is missing, or the user may not see it.`
    if (!this.#context.settings['auto.create'])
      throw new Error(`${missing} Create it, correct table.name.format, or set auto.create=true.`)
    if ([...keys, ...others].some(({ schema }) => !schema))
      throw new Error(`${missing} Create it yourself, because auto.create needs records with a schema.`)
    const parts = [
      ...keys.map((entry) => `${this.#definitionOf(entry, true)} NOT NULL`),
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

  /** The new column may be null, because the older rows have no value for it. */
  async #add(entry: Entry, isKey: boolean): Promise<TableColumn> {
    const missing = `The table ${this.#name} has no column ${entry.name}.`
    if (isKey) throw new BadRecord(`${missing} Add it, or correct pk.fields.`)
    if (!this.#context.settings['auto.evolve'] || !entry.schema)
      throw new BadRecord(
        `${missing} Add it, or leave the field out with fields.whitelist. For records with a schema, auto.evolve=true adds it.`,
      )
    await this.#alter(
      `add the column ${entry.name} to ${this.#name}`,
      `ALTER TABLE ${this.#name} ADD ${this.#definitionOf(entry)}`,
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

  #definitionOf({ name, schema }: Entry, isKey = false): string {
    const { dialect } = this.#database
    if (name === '' || name.includes('\0') || Buffer.byteLength(name) > LONGEST_NAME_BYTES)
      throw new BadRecord(
        `The field ${JSON.stringify(name)} cannot name a column, which takes 1 to ${LONGEST_NAME_BYTES} bytes of text. Rename it with the transform ReplaceField.`,
      )
    const isArray = schema!.type === 'array'
    const item = schema?.type === 'array' ? schema.items : schema!
    const kind = this.#context.settings['timestamp.fields.list'].includes(name) ? 'timestamp' : kindOf(item)
    const quoted = dialect.quote(this.#fold(name))
    if (kind === undefined) return `${quoted} JSON`
    const scale = item.name === LOGICAL.decimal ? scaleOf(item) : Infinity
    const type = dialect.typeOf(kind, { isKey, isArray, scale })
    const usual =
      isArray || hasComputedDefault(item)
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

function kindOf(schema: Schema): FieldKind | SpecialKind | undefined {
  const { type, name } = schema
  const special = debeziumTypeOf(schema)
  if (special) return special.kind
  if (type === 'array' || type === 'map' || type === 'struct') return undefined
  return (['decimal', 'date', 'time', 'timestamp'] as const).find((kind) => LOGICAL[kind] === name) ?? type
}
