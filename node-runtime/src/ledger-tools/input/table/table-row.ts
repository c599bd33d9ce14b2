import { failure, type Result, success } from '@baton/shared/base/result'
import { quoted } from '../../../platform/text/invisible.ts'
import type { Columns } from './columns.ts'
import { type Format, inMinorUnits, plain } from './format.ts'
import { isBlank, type Row } from './row.ts'
import type { Template } from './template.ts'

/** The columns of a table, and their formats by place. */
export interface Layout {
  readonly columns: Columns
  readonly formats: ReadonlyMap<number, Format>
}

/** The cells of a row, by column. Cells of columns with a format are read with it everywhere; all others are text as they are written. */
export class TableRow {
  readonly #layout: Layout
  readonly #row: Row
  /** How many rows come before it. */
  readonly before: number
  /** What the asset of the row declares, or why that is unknown. */
  readonly decimals: number | string

  constructor(layout: Layout, row: Row, before: number, decimals: number | string) {
    this.#layout = layout
    this.#row = row
    this.before = before
    this.decimals = decimals
  }

  /** A cell as JSON. Fails with BAD_REQUEST. */
  json(column: string): Result<string> {
    const place = this.#layout.columns.find(column)
    return place === null ? failure('BAD_REQUEST', `there is no column "${column}"`) : this.#at(place)
  }

  /** Puts cells into a text, once: braces in a cell mean nothing. Fails with BAD_REQUEST. */
  fill(template: Template): Result<string> {
    let text = ''
    for (const part of template) {
      if ('text' in part) text += part.text
      else {
        const cell = this.json(part.column)
        if (!cell.ok) return cell
        text += cell.value.startsWith('"') ? (JSON.parse(cell.value) as string) : cell.value.replace('null', '')
      }
    }
    return success(text)
  }

  /** All cells as one JSON object, in the order of the columns. Fails with BAD_REQUEST. */
  whole(): Result<string> {
    const { columns } = this.#layout
    const { cells } = this.#row
    const unnamed = [...cells.keys()].filter((place) => columns.isUnnamed(place) && !isBlank(cells[place]!))
    const fields: string[] = []
    for (const place of unnamed.length === 0 ? columns.named : [...columns.named, ...unnamed].sort((a, b) => a - b)) {
      const cell = this.#at(place)
      if (!cell.ok) return cell
      fields.push(`${JSON.stringify(columns.names[place])}:${cell.value}`)
    }
    return success(`{${fields.join(',')}}`)
  }

  #at(place: number): Result<string> {
    const cell = this.#row.cells[place] ?? ''
    const format = this.#layout.formats.get(place)
    if (format === undefined) return success(JSON.stringify(cell))
    const formatted = isBlank(cell) ? success('null') : this.#formatted(place, format)
    if (formatted.ok) return formatted
    return failure(formatted.code, `${quoted(this.#layout.columns.names[place]!)} is ${quoted(cell)}: ${formatted.why}`)
  }

  #formatted(place: number, format: Format): Result<string> {
    const value = valueIn(this.#row, place, format)
    if (!value.ok) return value
    if (format.kind === 'date') return success(`"${value.value}"`)
    if (format.minorUnits === undefined || format.minorUnits === 'written') return value
    const decimals = format.minorUnits === 'asset' ? this.decimals : format.minorUnits
    return typeof decimals === 'number' ? inMinorUnits(value.value, decimals) : failure('BAD_REQUEST', decimals)
  }
}

/** Numbers and dates of a workbook have no written form, so every form fits them. Fails with BAD_REQUEST. */
export function valueIn({ cells, facts }: Row, place: number, format: Format): Result<string> {
  const { number, isDate } = facts?.get(place) ?? {}
  const text = plain(cells[place] ?? '')
  if (format.kind === 'number') return number === undefined ? format.read(text) : success(number)
  if (!isDate) return format.read(text)
  const [day = '', time = '00:00:00'] = text.split(' ')
  return time === '00:00:00' ? success(day) : failure('BAD_REQUEST', 'it has a time of day, which would be lost')
}
