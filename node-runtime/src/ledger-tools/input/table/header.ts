/** Finds the row with the names of a table's columns, which may be below a title or a preamble. */
import { BatonError } from '@baton/shared/base/errors'
import { Columns, NUMBERED, numbered, oneLine } from './columns.ts'
import { isValue, looseNumber } from './loose-number.ts'
import { type Head, isBlank, isEmpty, type Row } from './row.ts'

export interface Header<Of extends Head = Head> {
  readonly head: Of
  readonly columns: Columns
  /** From 1; 0 when the table has no names. */
  readonly line: number
}

/**
 * The header that has all of the columns; null when there is none.
 * @param line where the user says it is
 * @param skips rows that the user leaves out
 * @throws BatonError BAD_REQUEST when another row may be the header too
 */
export function findHeader<Of extends Head>(
  heads: readonly Of[],
  wanted: readonly string[],
  line: number | undefined,
  skips: (row: Row) => boolean = () => false,
): Header<Of> | null {
  const found = heads
    .flatMap((head) => withColumns(head, wanted, line))
    .filter((header) => !header.head.rows.some((row) => row.line === header.line && skips(row)))
    .sort((a, b) => a.line - b.line || b.columns.names.length - a.columns.names.length)
  const exact = found.filter(({ columns }) => wanted.every((name) => columns.findExactly(name) !== null))
  const [first = null, ...later] = exact.length > 0 ? exact : found
  if (first === null || line !== undefined) return first
  const isNamed = wanted.some((name) => !NUMBERED.test(name))
  const header = isNamed ? later.reduce(better, first) : first
  checkNeighbors({ ...header, head: { rows: header.head.rows.filter((row) => !skips(row)) } }, isNamed)
  return header
}

export function hasColumns(head: Head, wanted: readonly string[], line: number | undefined): boolean {
  return withColumns(head, wanted, line).length > 0
}

/** Without knowing any column. Rows of the table have the same number of cells, and a title above them has few names. */
export function guessHeader<Of extends Head>(heads: readonly Of[]): Header<Of> | null {
  const groups = heads.flatMap((head) => [
    ...Map.groupBy(headersIn(head), (each) => each.columns.names.length).values(),
  ])
  const cells = (rows: readonly Header[]) => rows.length * (rows[0]!.columns.names.length - 1)
  const [rows = []] = groups.sort((a, b) => cells(b) - cells(a))
  const names = ({ columns }: Header) => columns.given.filter((name) => !isValue(name)).length
  return rows.sort((a, b) => names(b) - names(a) || a.line - b.line)[0] ?? null
}

/** The rows of the head below the header that are not empty. */
export function rowsBelow({ head, line }: Header): readonly Row[] {
  return head.rows.filter((row) => row.line > line && !isEmpty(row))
}

function withColumns<Of extends Head>(head: Of, wanted: readonly string[], line: number | undefined): Header<Of>[] {
  return (line === 0 && head.rows.length > 0 ? [withoutNames(head)] : headersIn(head)).filter(
    (header) => (line ?? header.line) === header.line && wanted.every((name) => header.columns.find(name) !== null),
  )
}

function headersIn<Of extends Head>(head: Of): Header<Of>[] {
  return head.rows
    .filter((row) => row.wrong?.kind !== 'quotes' && !isEmpty(row))
    .map(({ cells, line }) => ({ head, columns: new Columns(cells), line }))
}

function withoutNames<Of extends Head>(head: Of): Header<Of> {
  const length = Math.max(0, ...head.rows.map(({ cells }) => cells.length))
  return { head, columns: new Columns(Array.from({ length }, (_, at) => numbered(at))), line: 0 }
}

/** A preamble can have the name of a column, as in `Account;DE00 0000`. So can a second table, and a cell of the table. */
function better<Of extends Head>(first: Header<Of>, later: Header<Of>): Header<Of> {
  const [above, below] = [first.columns.given, later.columns.given]
  if (later.line === first.line || above.join('\n') === below.join('\n')) return first
  // Names in two rows, of which some are merged over both.
  const { facts } = later.head.rows.find(({ line }) => line === later.line)!
  const isSecondRow = later.line === first.line + 1 && [...(facts?.values() ?? [])].some(({ isMerged }) => isMerged)
  const isTitle = above.length === 1 && below.length > 1
  const isPreamble = above.some((name) => isValue(name) || /[:：]$/.test(name))
  if (!below.some(isValue) && below.length > 1 && (isSecondRow || isTitle || isPreamble)) return later
  const [next, ...others] = rowsBelow(later)
  const valuesBegin = next?.cells.some(isValue) && others.every(({ cells }) => cells.some(isValue))
  const startsTable = followsGap(later.head, later.line) || valuesBegin
  const isOwnTable = later.head === first.head && startsTable && !below.some(isValue)
  if (below.length <= above.length && !isOwnTable) return first
  throw unsure(`lines ${first.line} and ${later.line} both look like the names of the columns`, later.line)
}

/** Refuses a header that looks like a row, or whose neighbors look like names or rows on the wrong side. */
function checkNeighbors(header: Header, isNamed: boolean): void {
  const { head, columns, line } = header
  const rows = rowsBelow(header).filter((row) => row.wrong === undefined)
  const hasValues = columns.given.some(isValue)
  let widest = columns.named.length
  for (const [at, row] of rows.entries()) {
    const width = filled(row).length
    const [isWider, isApart] = [width > widest, followsGap(head, row.line)]
    const standsOut = width > widest + 1 || [isWider, isApart, hasValues || !isNamed].filter(Boolean).length > 1
    if (standsOut && width > 1 && !row.cells.some(isValue) && rows[at + 1]?.cells.some(isValue)) {
      throw unsure(`line ${line} looks like a title, and line ${row.line} like the names of the columns`, row.line)
    }
    widest = Math.max(widest, width)
  }
  const [first, ...others] = rows
  if (!isNamed && hasValues && (first === undefined || shapeOf(columns.given) === shapeOf(filled(first)))) {
    throw unsure(`line ${line} looks like a row, and not like the names of the columns`, 0)
  }
  if (first === undefined) return
  if (others.length > 0 && isMoreNames(first, others, columns)) {
    throw new BatonError('BAD_REQUEST', `line ${first.line} looks like a second row of names, and not like a row`, {
      remedy: `leave it out with --skip ${first.line}; if it is a row, give --header-line ${line}`,
    })
  }
  const shape = shapeOf(filled(first))
  const above = head.rows.find((row) => row.line < line && shapeOf(filled(row)) === shape)
  if (above !== undefined && shape.includes('9') && shape.replaceAll('a', '').length > 1) {
    throw unsure(`line ${above.line} looks like a row, but is above the names of the columns in line ${line}`, line)
  }
}

/** Names in a second language, or units: different words, above columns in which every cell has digits. */
function isMoreNames(row: Row, below: readonly Row[], columns: Columns): boolean {
  const names = filled(row).map(oneLine)
  if (names.some((name) => /\p{Nd}/u.test(name)) || new Set(names).size < names.length) return false
  if (names.join('\n') === columns.given.join('\n')) return false
  const under = (at: number) => below.map(({ cells }) => cells[at] ?? '')
  const places = [...row.cells.keys()].filter((at) => !isBlank(row.cells[at]!))
  const withDigits = places.filter((at) => under(at).every((cell) => /\p{Nd}/u.test(cell)))
  return withDigits.length > 1 && withDigits.some((at) => under(at).every((cell) => looseNumber(cell) !== null))
}

/** For each cell: `9` a number, `#` text with digits, `a` other text. */
function shapeOf(cells: readonly string[]): string {
  return cells.map((cell) => (looseNumber(cell) !== null ? '9' : /\p{Nd}/u.test(cell) ? '#' : 'a')).join('')
}

function filled({ cells }: Row): readonly string[] {
  return cells.filter((cell) => !isBlank(cell))
}

function followsGap({ rows }: Head, line: number): boolean {
  const before = rows.findLast((row) => row.line < line)
  return before !== undefined && isEmpty(before)
}

function unsure(why: string, line: number): BatonError {
  return new BatonError('BAD_REQUEST', why, {
    remedy: `say which line has the names, such as --header-line ${line}${line === 0 ? ' for none' : ''}; the lines above it are left out`,
  })
}
