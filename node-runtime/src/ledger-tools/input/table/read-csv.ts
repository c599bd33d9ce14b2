/** Reads a table from text. */
import { BatonError } from '@baton/shared/base/errors'
import type { InputLine } from '../input-line.ts'
import { whyWrongEncoding } from '../wrong-encoding.ts'
import { CsvRows, headsOf } from './csv-rows.ts'
import { findHeader, guessHeader } from './header.ts'
import { unreadableNames, withoutMapping } from './suggest-mapping.ts'
import { Table, type TableOptions } from './table.ts'

export interface Text {
  /** What was read to tell what kind of input it is. */
  readonly start: string
  /** What follows; null when nothing does. */
  readonly rest: AsyncIterable<string> | null
  readonly encoding: string
}

/** For text that does not begin like JSON. Without a mapping, it is a table only if it looks like one. */
export function isTable(file: string, { start, encoding }: Text): boolean {
  if (/^[^\S\r\n]*[{[]/m.test(start) || start.trim() === '' || /\.(?:json|jsonl|ndjson)$/i.test(file)) return false
  if (/\.(?:csv|tsv|tab|txt)$/i.test(file)) return true
  return (guessHeader(headsOf(start, encoding, true))?.columns.names.length ?? 0) > 1
}

/** Whether the start of a text shows a header, so that a slow pipe need not be waited for. */
export function hasHeader(start: string, encoding: string, { mapping, headerLine, skips }: TableOptions): boolean {
  return findHeader(headsOf(start, encoding, false), mapping?.columns ?? [], headerLine, skips) !== null
}

/** @throws BatonError BAD_REQUEST when the table has no mapping that fits */
export async function* readCsv(file: string, text: Text, options: TableOptions): AsyncGenerator<readonly InputLine[]> {
  const { start, rest, encoding } = text
  const { mapping, headerLine, skips, survey } = options
  if (options.sheet !== undefined) {
    throw new BatonError('BAD_REQUEST', 'the input is text, which has no sheets', { remedy: 'leave out --sheet' })
  }
  const heads = headsOf(start, encoding, rest === null)
  const header = mapping ? findHeader(heads, mapping.columns, headerLine, skips) : null
  if (!mapping || header === null) {
    const why = mapping ? whyWrongEncoding(start, 1, encoding) : null
    throw why === null ? withoutMapping(file, heads, options) : unreadableNames(why)
  }
  const { separator, rows } = header.head
  const first = rows.find(({ line }) => line >= header.line)!
  if (header.line > 0 && first.wrong?.kind === 'other') throw unreadableNames(first.wrong.why)
  if (survey !== undefined) survey.separator = separator
  const table = new Table(header, { separator }, mapping, options)
  const reader = new CsvRows(separator, encoding, first.line)
  yield await table.take(reader.take(start.slice(first.at), false))
  for await (const more of rest ?? []) yield await table.take(reader.take(more, false))
  yield await table.take(reader.take('', true))
}
