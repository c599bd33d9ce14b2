/**
 * Reads one row of CSV: cells in quotation marks may contain separators, line ends and doubled quotation marks. Parsers from npm lose the line
 * number or the rest of the file when a quotation mark is missing.
 */

/** Exports write `="00123"` so that a spreadsheet shows the text and keeps its zeros. */
const TEXT_FORMULA = /^="([^"]*)"$/

interface Found {
  readonly cells: readonly string[]
  /** Where the next row begins. */
  readonly next: number
  /** In the cell after `cells`. The row then ends with its first line, because its real end is unknown. */
  readonly hasWrongQuotes?: boolean
}

/**
 * @param from less than the length of `text`
 * @param last true when no text follows
 * @param isOneLine no cell has a line end
 * @returns null when the row may continue after `text`
 */
export function readRow(
  text: string,
  from: number,
  separator: string,
  last: boolean,
  isOneLine: boolean,
): Found | null {
  const cells: string[] = []
  const limit = isOneLine ? firstLineEnd(text, from) : text.length
  for (let at = from; ;) {
    const { value, end, isWrong } = readCell(text, at, separator, limit)
    if (!last && mayGoOn(text, end)) return null
    if (isWrong) {
      const lineEnd = firstLineEnd(text, from)
      return !last && mayGoOn(text, lineEnd) ? null : { cells, next: afterLineEnd(text, lineEnd), hasWrongQuotes: true }
    }
    cells.push(value.startsWith('="') ? (TEXT_FORMULA.exec(value)?.[1] ?? value) : value)
    if (text[end] !== separator) return { cells, next: afterLineEnd(text, end) }
    at = end + 1
  }
}

/** A CR at the end may be the first half of a CRLF. */
function mayGoOn(text: string, at: number): boolean {
  return at === text.length || (text[at] === '\r' && at + 1 === text.length)
}

interface Cell {
  readonly value: string
  readonly end: number
  readonly isWrong: boolean
}

/** @param limit where a text in quotation marks must have ended */
function readCell(text: string, from: number, separator: string, limit: number): Cell {
  const start = afterAll(' ', text, from)
  if (text[start] !== '"') {
    let end = start
    while (end < text.length && !endsCell(text, end, separator)) end += 1
    return { value: text.slice(from, end), end, isWrong: false }
  }
  let value = ''
  for (let at = start + 1; ;) {
    const quote = text.indexOf('"', at)
    if (quote < 0 || quote > limit) return { value: '', end: limit, isWrong: true }
    value += text.slice(at, quote)
    if (text[quote + 1] !== '"') {
      // Exports add a tab, to keep a spreadsheet from taking the text for a number.
      const end = afterAll(separator === '\t' ? ' ' : ' \t', text, quote + 1)
      return { value, end, isWrong: end < text.length && !endsCell(text, end, separator) }
    }
    value += '"'
    at = quote + 2
  }
}

function endsCell(text: string, at: number, separator: string): boolean {
  const character = text[at]
  return character === separator || character === '\n' || character === '\r'
}

function afterAll(characters: string, text: string, from: number): number {
  let at = from
  while (at < text.length && characters.includes(text[at]!)) at += 1
  return at
}

function firstLineEnd(text: string, from: number): number {
  let at = from
  while (at < text.length && text[at] !== '\n' && text[at] !== '\r') at += 1
  return at
}

function afterLineEnd(text: string, at: number): number {
  return Math.min(text.length, at + (text.startsWith('\r\n', at) ? 2 : 1))
}
