import { inert } from './inert.ts'
/** Aligned columns; the first row is the heading. */
export function formatTable(cells: readonly (readonly string[])[]): string {
  const rows = inert(cells)
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => (row[column] ?? '').length)))
  return rows
    .map((row) =>
      row
        .map((cell, column) => cell.padEnd(widths[column]!))
        .join('  ')
        .trimEnd(),
    )
    .join('\n')
}
