/**
 * Lines of CSV after RFC 4180 that a spreadsheet shows and never executes. It takes a cell for a formula by its first character, and may drop spaces
 * and quotation marks before it. With another separator than the comma, it also begins cells inside of a text. So an apostrophe goes at each such
 * beginning, and before each apostrophe in these places: whoever removes them there has the exact text again.
 */
export type Cell = string | number | boolean | null

/** Excel reads UTF-8 only after a byte order mark. */
export const CSV_START = '\uFEFF'

const FORMULA = /(?<=^|[;|\t\r\n])(?=['\t\r]|(?:(?![\t\r\n])["\s\p{Cc}\p{DI}])*[=+\-@＝＋－＠])/gu

/** A missing value is empty, an empty text is `""`. */
export function csvLine(cells: readonly Cell[]): string {
  return `${cells.map(cellText).join(',')}\r\n`
}

function cellText(cell: Cell): string {
  if (cell === null) return ''
  if (typeof cell !== 'string') return String(cell)
  const text = cell.replace(FORMULA, "'")
  return text === '' || /[",;\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}
