import { failure, type Result, success } from '@baton/shared/result'
import type { Columns } from './columns.ts'
import type { Format } from './format.ts'
import type { Template } from './template.ts'

/** The cells of a row, by column. Cells of columns with a format are read with it everywhere; all others are text as they are written. */
export class TableRow {
  readonly #columns: Columns
  readonly #formats: ReadonlyMap<number, Format>
  readonly #cells: readonly string[]
  /** How many rows come before it. */
  readonly before: number

  /** @param formats by the place of the column */
  constructor(columns: Columns, formats: ReadonlyMap<number, Format>, cells: readonly string[], before: number) {
    this.#columns = columns
    this.#formats = formats
    this.#cells = cells
    this.before = before
  }

  /** A cell as JSON. Fails with BAD_REQUEST. */
  json(column: string): Result<string> {
    const place = this.#columns.find(column)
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
    const fields: string[] = []
    for (const [place, name] of this.#columns.names.entries()) {
      if (this.#columns.isUnnamed(place) && (this.#cells[place] ?? '').trim() === '') continue
      const cell = this.#at(place)
      if (!cell.ok) return cell
      fields.push(`${JSON.stringify(name)}:${cell.value}`)
    }
    return success(`{${fields.join(',')}}`)
  }

  #at(place: number): Result<string> {
    const cell = this.#cells[place] ?? ''
    const format = this.#formats.get(place)
    if (format === undefined) return success(JSON.stringify(cell))
    const formatted = format(cell)
    if (formatted.ok) return formatted
    return failure(formatted.code, `"${this.#columns.names[place]}" is ${JSON.stringify(cell)}: ${formatted.why}`)
  }
}
