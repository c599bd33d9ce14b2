import { basename, extname } from 'node:path'
import { BatonError } from '@baton/shared/errors'
import { LIMITS } from '@baton/shared/limits'
import { shellWord } from '../../text/shell-word.ts'
import { guessHeader, type Header } from './header.ts'
import { readRow } from './read-row.ts'

const NAMED_MAX = 30

/**
 * Refuses a table of which nothing says what a row writes, with a command that does.
 * @param start the first characters of the table
 * @param missing columns that the mapping names and the table does not have
 */
export function withoutMapping(file: string, start: string, missing: readonly string[] = []): BatonError {
  const header = guessHeader(start)
  const name = file === '-' ? 'standard input' : basename(file)
  if (header === null)
    return new BatonError('BAD_REQUEST', `${name} has no row with the names of columns`, { remedy: REMEDY })
  const names = header.columns.given.slice(0, NAMED_MAX).map((column) => `"${column}"`)
  const more = header.columns.given.length - names.length
  const columns = `its columns are ${names.join(', ')}${more > 0 ? ` and ${more} more` : ''} (line ${header.line})`
  const key = `${extname(name) === '' ? 'record' : basename(name, extname(name))}/${header.columns.placeholder(identifying(start, header))}`
  const command = `baton submit ${shellWord(file)} --record ${shellWord(key)} --preview`
  const why =
    missing.length === 0
      ? `${name} is a table, and nothing says what its rows write`
      : `none of the first ${LIMITS.headerRows} rows of ${name} has ${missing.map((column) => `"${column}"`).join(' and ')}`
  return new BatonError('BAD_REQUEST', `${why}; ${columns}`, {
    remedy: `say which record a row writes, and look at the result before it is signed: ${command}`,
  })
}

const REMEDY = 'give a table whose first row names the columns, or one JSON action a line'

/** The first column whose cells differ in the first rows. */
function identifying(start: string, { separator, columns, next }: Header): number {
  const rows: (readonly string[])[] = []
  for (let at = next; at < start.length && rows.length < LIMITS.headerRows; ) {
    const row = readRow(start, at, separator, true)!
    if (row.cells.some((cell) => cell.trim() !== '')) rows.push(row.cells)
    at = row.next
  }
  const found = columns.names.findIndex((_, place) => {
    const cells = new Set(rows.map((row) => (row[place] ?? '').trim()))
    return cells.size === rows.length && !cells.has('')
  })
  return Math.max(0, found)
}
