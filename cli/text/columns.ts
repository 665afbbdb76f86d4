/** Tables as Kafka's tools print them. */

/** A missing value prints as `-`. */
export type Cell = string | number | boolean | null

export interface Column<Row> {
  readonly title: string
  readonly cell: (row: Row) => Cell
  /** Cells are padded to this width. A longer cell pushes the rest of its line to the right. Default: no padding. */
  readonly width?: number
  /** The column grows to its longest cell instead. */
  readonly grows?: boolean
}

/** Returns the line of titles, and a line for each row. */
export function tableLines<Row>(columns: readonly Column<Row>[], rows: readonly Row[], gap = ' '): string[] {
  const padded = columns.map(({ title, cell, width = 0, grows }) => {
    const texts = [title, ...rows.map((row) => String(cell(row) ?? '-'))]
    const widest = grows ? texts.reduce((most, text) => Math.max(most, text.length), width) : width
    return texts.map((text) => text.padEnd(widest))
  })
  return padded[0]!.map((_, line) => padded.map((texts) => texts[line]).join(gap))
}

/** A table whose columns are as wide as their cells. A tab follows each cell. The keys of `cells` are the titles. */
export function tabbedTable<Row>(
  cells: Readonly<Record<string, (row: Row) => Cell>>,
  rows: readonly Row[],
): string {
  const columns = Object.entries(cells).map(([title, cell]) => ({ title, cell, grows: true }))
  return `${tableLines(columns, rows, '\t').join('\t\n')}\t`
}
