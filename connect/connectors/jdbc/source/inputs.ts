/** Finds the tables or the query that a task reads. */
import { createHash } from 'node:crypto'

import type { Flat } from '../../../plugin/data.ts'
import { OFFSETS_TABLE } from '../connection-settings.ts'
import type { Database } from '../database/database.ts'
import { queryOf, type SourceSettings } from './settings.ts'

export interface Input {
  /** `schema.table`, or 'the query'. */
  readonly name: string
  /** A query has none. */
  readonly path?: readonly string[]
  /** The SQL after FROM. */
  readonly from: string
  readonly topic: string
  /** The partition of the offsets, and then that of older Java connectors. */
  readonly partitions: readonly [Flat, ...Flat[]]
}

export async function findInputs(
  database: Database,
  settings: SourceSettings,
  warn: (message: string) => void,
): Promise<Input[]> {
  const { 'topic.prefix': prefix, 'table.whitelist': wanted, 'table.include.list': included } = settings
  const query = queryOf(settings)
  if (query !== undefined)
    return [{ name: 'the query', from: `(${query}\n) AS q`, topic: prefix, partitions: [{ query: 'query' }] }]
  const rows = await database.query(
    'list the tables',
    ...database.dialect.listTables(settings['catalog.pattern'], settings['schema.pattern']),
  )
  const inputs = rows
    .filter(([, , type]) => settings['table.types'].some((one) => one.toUpperCase() === type))
    .map(([schema, table]): Input => ({
      name: `${schema}.${table}`,
      path: [schema!, table!],
      from: database.quote(schema!, table!),
      topic: prefix + table!.replaceAll(/[^\w.-]/g, '_'),
      partitions: [
        { protocol: '1', table: `${schema}.${table}` },
        { protocol: '1', table: `${settings['connection.url'].database}.${schema}.${table}` },
        { table: table! },
      ],
    }))
    .filter(
      (input) =>
        (wanted.length === 0
          ? !isCalled(input, OFFSETS_TABLE)
          : wanted.some((name) => isCalled(input, name))) &&
        (included.length === 0 || included.some((pattern) => pattern.matches(input.name))) &&
        !settings['table.blacklist'].some((name) => isCalled(input, name)) &&
        !settings['table.exclude.list'].some((pattern) => pattern.matches(input.name)),
    )
  const advice =
    "The task keeps looking. Check the names and their letter case, table.types and the user's permissions."
  const missing = wanted.filter((name) => !inputs.some((input) => isCalled(input, name)))
  if (missing.length > 0) warn(`The database shows no table ${missing.join(', ')}. ${advice}`)
  else if (inputs.length === 0) warn(`The database shows no table to read. ${advice}`)
  for (const [topic, sharing] of Map.groupBy(inputs, (input) => input.topic))
    if (sharing.length > 1)
      throw new Error(
        `The tables ${sharing.map(({ name }) => name).join(' and ')} would share the topic ${topic}. Name one of them with its schema in table.whitelist.`,
      )
  return inputs
}

function isCalled({ name, from, path }: Input, given: string): boolean {
  return [name, from, path?.at(-1)].includes(given)
}

/** The answer does not depend on the other tables. So the tasks agree, although they see a new table at different times. */
export function taskOf(input: Input, settings: SourceSettings, taskCount: number): number {
  const place = settings['table.whitelist'].findIndex((name) => isCalled(input, name))
  return (place >= 0 ? place : createHash('sha256').update(input.name).digest().readUInt32BE()) % taskCount
}
