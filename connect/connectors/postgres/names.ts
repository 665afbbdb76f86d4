/** The names of tables, and the topics, schemas and fields that follow from them. */
import { escapeIdentifier } from 'pg'

import { isIncluded, type Settings } from './settings.ts'

export interface TableName {
  readonly schema: string
  readonly name: string
}

export const fullName = ({ schema, name }: TableName): string => `${schema}.${name}`

export const sqlName = ({ schema, name }: TableName): string =>
  `${escapeIdentifier(schema)}.${escapeIdentifier(name)}`

export function isCaptured(settings: Settings, table: TableName): boolean {
  // These tables belong to PostGIS and to pg_repack.
  if (table.name === 'spatial_ref_sys' || /^repack\.(log|table)_\d+$/.test(fullName(table))) return false
  return isIncluded(settings, 'schema', table.schema) && isIncluded(settings, 'table', fullName(table))
}

export function isSignalTable(settings: Settings, table: TableName): boolean {
  return fullName(table) === settings['signal.data.collection']?.replaceAll('"', '')
}

export function topicOf(settings: Settings, ...parts: string[]): string {
  return [settings['topic.prefix'], ...parts].join(settings['topic.delimiter']).replaceAll(/[^\w.-]/g, '_')
}

export function adjusted(name: string, mode: Settings['field.name.adjustment.mode']): string {
  if (mode === 'none') return name
  if (mode === 'avro') return name.replaceAll(/^(?=\d)|\W/g, '_')
  return name.replaceAll(/^\d|[\W_]/g, (odd) => `_u${odd.charCodeAt(0).toString(16).padStart(4, '0')}`)
}
