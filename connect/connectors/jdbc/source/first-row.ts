/**
 * Detects that a table's ids have restarted, as after a TRUNCATE or a swap. Maintenance gives a table new storage too, but keeps its
 * first row, or deletes it.
 */
import { hash } from 'node:crypto'

import type { Flat } from '../../../plugin/data.ts'
import type { Column, Row } from '../database/dialect.ts'

/** The row with the lowest id, as an offset. */
export type FirstRow = Readonly<Record<'storage' | 'columns' | 'id' | 'row', string>>

const digestOf = (value: unknown): string => hash('sha256', JSON.stringify(value)).slice(0, 16)

export function firstRowOf(storage: string, columns: readonly Column[], id: string, row: Row): FirstRow {
  return { storage, columns: digestOf(columns), id, row: digestOf(row) }
}

export function hasNewIds(former: Flat, now: FirstRow): boolean {
  if (former['id'] !== now.id) return BigInt(now.id) < BigInt(String(former['id']))
  return former['storage'] !== now.storage && former['columns'] === now.columns && former['row'] !== now.row
}
