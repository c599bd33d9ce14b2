import { quoted } from '../../../platform/text/invisible.ts'
import type { Columns } from './columns.ts'
import { isBlank, type Row } from './row.ts'

const NOTES_MAX = 50

/** What `--preview` shows of a file, beside its actions. */
export class Survey {
  /** Null for a workbook. */
  encoding: string | null = null
  separator: string | null = null
  sheet: string | null = null
  /** Null when the file is no table. */
  header: { readonly columns: Columns; readonly line: number } | null = null
  readonly #notes = new Map<string, { count: number; readonly line: number }>()

  /** Something that is no error, but may be a mistake. */
  note(what: string, line: number): void {
    const text = this.#notes.has(what) || this.#notes.size < NOTES_MAX ? what : 'further notes'
    const known = this.#notes.get(text)
    if (known === undefined) this.#notes.set(text, { count: 1, line })
    else known.count += 1
  }

  noteHeader(columns: Columns, line: number): void {
    this.header = { columns, line }
    for (const at of columns.repeated) {
      this.note(`a column has the name of an earlier one, and is called ${quoted(columns.names[at]!)}`, line)
    }
  }

  noteRow(columns: Columns, { cells, line }: Row): void {
    for (const [at, cell] of cells.entries()) {
      const note = (what: string) => this.note(`${quoted(columns.names[at] ?? '')} ${what}`, line)
      if (columns.isUnnamed(at) && !isBlank(cell)) note('has cells, but no name in the header')
      if (cell !== cell.trim()) note('has spaces around its text, which are kept')
      if (cell.startsWith('=')) note('has formulas, which are kept as text')
    }
  }

  /** Each with how often it was noted, and the first line. */
  get notes(): readonly { readonly what: string; readonly count: number; readonly line: number }[] {
    return [...this.#notes].map(([what, { count, line }]) => ({ what, count, line }))
  }
}
