import { asPrinted } from './as-printed.ts'

/** Formats rows of text as lines with aligned columns. Commands in them are written as the reader types them. */
export function formatTable(cells: readonly (readonly string[])[]): string {
  const rows = cells.map((row) => row.map((cell) => asPrinted(cell)))
  const widths = rows[0]!.map((_title, column) => Math.max(...rows.map((row) => row[column]!.length)))
  return rows
    .map((row) =>
      row
        .map((cell, column) => cell.padEnd(widths[column]!))
        .join('  ')
        .trimEnd(),
    )
    .join('\n')
}
