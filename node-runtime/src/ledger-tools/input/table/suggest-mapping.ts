import { basename, extname } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { quoted } from '../../../platform/text/invisible.ts'
import { shellWord } from '../../../platform/text/shell-word.ts'
import type { Columns } from './columns.ts'
import { guessHeader, type Header, rowsBelow } from './header.ts'
import type { Head } from './row.ts'
import type { TableOptions } from './table.ts'

const NAMED_MAX = 30

/** Refuses a table for which there is no mapping that fits, with a command that has one. */
export function withoutMapping(file: string, heads: readonly Head[], options: TableOptions): BatonError {
  const { mapping, headerLine } = options
  const header = guessHeader(heads)
  const name = file === '-' ? 'standard input' : basename(file)
  if (header === null) {
    return new BatonError('BAD_REQUEST', `${name} has no row with the names of columns`, { remedy: REMEDY })
  }
  const { wrong } = header.head.rows.find(({ line }) => line === header.line)!
  if (wrong?.kind === 'other') return unreadableNames(wrong.why)
  const sheet = heads.length > 1 || options.sheet !== undefined ? header.head.sheet?.name : undefined
  const key = `${extname(name) === '' ? 'record' : basename(name, extname(name))}/${header.columns.placeholder(identifying(header))}`
  const command = `baton submit ${shellWord(file)}${sheet === undefined ? '' : ` --sheet ${shellWord(sheet)}`} --record ${shellWord(key)} --preview`
  const lacking = mapping?.columns.filter((column) => header.columns.find(column) === null) ?? []
  const missing = (lacking.length > 0 ? lacking : (mapping?.columns ?? [])).map(quoted).join(' and ')
  const where =
    headerLine === undefined
      ? `none of the first ${LIMITS.headerRows} rows of ${name} has ${missing}`
      : `line ${headerLine} of ${name} does not have ${missing}, or is not among its first ${LIMITS.headerRows} rows`
  const why = mapping ? where : `${name} is a table, and nothing says what its rows write`
  const columns = sheet === undefined ? 'its columns' : `the columns of its sheet ${quoted(sheet)}`
  return new BatonError('BAD_REQUEST', `${why}; ${columns} are ${namesOf(header.columns)} (line ${header.line})`, {
    remedy: mapping?.pays
      ? 'correct the names of the columns in the mapping'
      : `say which record a row writes, and look at the result before it is signed: ${command}`,
  })
}

export function unreadableNames(why: string): BatonError {
  return new BatonError('BAD_REQUEST', `the names of the columns cannot be read: ${why}`)
}

/** `"No", "Name" and 3 more` */
export function namesOf({ given }: Columns): string {
  const more = given.length - NAMED_MAX
  return `${given.slice(0, NAMED_MAX).map(quoted).join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}

const REMEDY = 'give a table whose first row names the columns, or one JSON action a line'

/** The first column whose cells differ in the first rows. */
function identifying(header: Header): number {
  const rows = rowsBelow(header)
  const found = header.columns.names.findIndex((_, place) => {
    const cells = new Set(rows.map((row) => (row.cells[place] ?? '').trim()))
    return cells.size === rows.length && !cells.has('')
  })
  return Math.max(0, found)
}
