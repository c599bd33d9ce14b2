/** Turns each row of a table into the JSON line of its action, so that everything else works as for JSON lines. */

import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { quoted, withoutInvisible } from '../../../platform/text/invisible.ts'
import { type Doubt, type DoubtKind, doubted } from '../doubt.ts'
import type { InputLine } from '../input-line.ts'
import { CellDoubts } from './cell-doubts.ts'
import { columnUse } from './column-use.ts'
import { oneLine } from './columns.ts'
import type { Header } from './header.ts'
import type { Mapping } from './mapping.ts'
import { isBlank, isEmpty, type Row } from './row.ts'
import { SummaryRows } from './summary-rows.ts'
import type { Survey } from './survey.ts'
import { type Layout, TableRow } from './table-row.ts'
import { WordDoubts } from './word-doubts.ts'

export interface TableOptions {
  /** How the rows of a table become actions. Null: the user gave no mapping, and a table is refused. Without it, everything is JSON. */
  readonly mapping?: Mapping | null
  /** Is told about the input. */
  readonly survey?: Survey
  readonly accept?: readonly DoubtKind[] | undefined
  /** The control total, which shows an amount that is cut off. */
  readonly total?: string | undefined
  /** The line with the names of the columns; 0 when there is none. */
  readonly headerLine?: number | undefined
  /** The name of a sheet of a workbook. */
  readonly sheet?: string | undefined
  /** Rows that the user leaves out. */
  readonly skips?: ((row: Row) => boolean) | undefined
  /** Removes spaces around cells, and invisible characters. */
  readonly trim?: boolean | undefined
  /** The decimals that an asset declares; null when it declares none. Without it, no node can be asked. */
  readonly decimalsOf?: (asset: string) => Promise<number | null>
  /** Is told the name of the sheet that is read. */
  readonly onSheet?: (name: string) => void
  /** Is told of each row with cells that makes no action. @param what `a row of totals` */
  readonly onLeftOut?: (line: number, what: string) => void
}

/** What only one kind of file has. */
export interface Source {
  readonly separator?: string
  readonly isColumnHidden?: (place: number) => boolean
  /** About the whole table. They are told with its first row. */
  readonly doubts?: readonly Doubt[]
}

const STRUCK: Doubt = {
  kind: 'void',
  why: 'a cell of the row is struck through: delete the row, or leave it out with --skip',
}

export class Table {
  readonly #mapping: Mapping
  readonly #options: TableOptions
  readonly #source: Source
  readonly #layout: Layout
  readonly #headerLine: number
  readonly #summaries: SummaryRows
  readonly #doubts: CellDoubts
  /** Null for records, which keep their words. */
  readonly #words: WordDoubts | null
  readonly #decimals = new Map<string, number | null>()
  /** The places of the columns that the mapping names. */
  readonly #named: readonly number[]
  readonly #columnDoubts: (row: Row) => Doubt[]
  #untold: readonly Doubt[]
  #rows = 0
  #followsGap = false
  #above: readonly string[] = []
  /** The number of cells in the row before. */
  #width = Number.POSITIVE_INFINITY

  /** @throws BatonError BAD_REQUEST */
  constructor(header: Header, source: Source, mapping: Mapping, options: TableOptions) {
    const { columns, line, head } = header
    this.#columnDoubts = columnUse(header, mapping)
    const formats = new Map(Object.entries(mapping.formats).map(([name, format]) => [columns.find(name)!, format]))
    this.#mapping = mapping
    this.#options = options
    this.#source = source
    this.#layout = { columns, formats }
    this.#headerLine = line
    this.#named = mapping.columns.map((name) => columns.find(name)!)
    this.#untold = source.doubts ?? []
    this.#summaries = new SummaryRows(columns)
    this.#doubts = new CellDoubts(this.#layout, mapping)
    const above = head.rows.filter((row) => row.line < line && options.skips?.(row) !== true)
    const amount = mapping.amount && columns.find(mapping.amount.column)
    this.#words = mapping.pays ? new WordDoubts(this.#layout, amount, above) : null
    if (mapping.isWhole && columns.given.join('":"",').length > LIMITS.recordValueBytes) {
      const why = `the names of the ${columns.named.length} columns in line ${line} alone are more than a record can have, ${LIMITS.recordValueBytes / 1024} KiB`
      throw new BatonError('BAD_REQUEST', why, { remedy: 'give --mapping, with a value that has only some columns' })
    }
    options.survey?.noteHeader(columns, line)
  }

  /** Takes all rows, in order. @throws BatonError BAD_REQUEST, and what `decimalsOf` throws */
  async take(rows: Iterable<Row>): Promise<InputLine[]> {
    const found: InputLine[] = []
    for (const written of rows) {
      if (written.line <= this.#headerLine) continue
      const row = this.#options.trim ? { ...written, cells: written.cells.map(trimmed) } : written
      const followsGap = this.#followsGap
      this.#followsGap = isEmpty(row)
      if (this.#followsGap) continue
      const asset = this.#assetOf(row)
      if (asset !== null && !this.#decimals.has(asset)) await this.#askFor(asset)
      const line = this.#line(row, asset, followsGap)
      if (line === null) continue
      found.push(row.isCut ? { ...line, isCut: true } : line)
      this.#above = row.cells
    }
    return found
  }

  /** A doubt about the whole table holds also if the table has no good row. */
  end(): InputLine[] {
    const line = Math.max(1, this.#headerLine)
    const doubt = this.#stopping(this.#untold, line)
    return doubt === undefined ? [] : [doubted({ number: line, item: null, order: line }, doubt)]
  }

  /** Null for a row that is left out. */
  #line(row: Row, asset: string | null, followsGap: boolean): InputLine | null {
    const { accept = [], skips, survey, onLeftOut } = this.#options
    const isNames = this.#layout.columns.written.every((name, at) => name === oneLine(row.cells[at] ?? ''))
    const isJudged = row.wrong === undefined && !isNames && !accept.includes('totals')
    // A hidden row that is left out is still part of a sum.
    const summary = isJudged ? this.#summaries.judge(row, followsGap) : null
    // The end of a row with wrong quotation marks is unknown, so it cannot be skipped.
    const isSkipped = row.wrong?.kind !== 'quotes' && skips?.(row) === true
    if (isSkipped || summary?.isCertain) {
      const doubt = isSkipped ? undefined : this.#stopping([...(this.#words?.inFooter(row) ?? [])], row.line)
      if (doubt !== undefined) return doubted({ number: row.line, item: null, order: row.line }, doubt)
      onLeftOut?.(row.line, isSkipped ? 'named by --skip' : summary!.what)
      return null
    }
    // Later numbers of a mapping follow from the number of rows.
    const place = { number: row.line, item: null, order: row.line, isNeeded: this.#mapping.isNumbered }
    const before = this.#rows
    this.#rows += 1
    if (summary !== null) {
      const why = `it looks like ${summary.what}: correct it, or leave it out with --skip ${row.line}`
      return doubted(place, { kind: 'totals', why })
    }
    const wrong = isNames ? 'it repeats the names of the columns' : this.#whyWrong(row)
    if (wrong !== null) return { ...place, text: '', wrong, isNeeded: place.isNeeded || row.wrong?.kind === 'quotes' }
    const decimals = asset === null ? null : (this.#decimals.get(asset) ?? null)
    const doubts = [
      ...this.#untold,
      ...this.#rowDoubts(row),
      ...this.#columnDoubts(row),
      ...this.#doubts.in(row, asset, decimals === null ? null : { asset: asset!, decimals }),
      ...(this.#words?.in(row, asset) ?? []),
      ...this.#cutDoubts(row, decimals),
      ...(row.view?.hasStruckCell ? [STRUCK] : []),
    ]
    this.#untold = []
    const doubt = this.#stopping(doubts, row.line)
    if (doubt !== undefined) return doubted(place, doubt)
    survey?.noteRow(this.#layout.columns, row)
    const action = this.#mapping.write(new TableRow(this.#layout, row, before, decimals ?? this.#whyNoDecimals(asset)))
    return action.ok ? { ...place, text: action.value } : { ...place, text: '', wrong: action.why }
  }

  /** The first doubt that the user has not accepted. */
  #stopping(doubts: readonly Doubt[], line: number): Doubt | undefined {
    const { accept = [], survey } = this.#options
    const doubt = doubts.find(({ kind }) => !accept.includes(kind))
    if (doubt !== undefined) return doubt
    for (const kind of new Set(doubts.map((one) => one.kind)))
      survey?.note(`a doubt that --accept ${kind} sets aside`, line)
    return undefined
  }

  /** Many programs write no last line end. So the last cell counts as whole if it has all its decimals, or the length of the cell above. */
  *#cutDoubts({ cells, mayGoOn }: Row, declared: number | null): Generator<Doubt> {
    const at = cells.length - 1
    const { pays, amount } = this.#mapping
    if (!mayGoOn || !pays || !this.#named.includes(at)) return
    const format = this.#layout.formats.get(at)
    const cell = cells[at]!
    const [, mark, decimals = ''] = /([.,])(\d+)$/.exec(cell) ?? []
    const hasDecimals =
      format?.kind === 'number' && mark === format.point && decimals.length >= (amount?.decimals ?? declared ?? 2)
    const isAmount = amount !== null && at === this.#layout.columns.find(amount.column)
    if (
      isAmount
        ? hasDecimals || this.#options.total !== undefined || !/[\d.,]$/.test(cell)
        : cell.length >= (this.#above[at]?.length ?? 0)
    )
      return
    const why = `the file ends with ${quoted(cell)} and no line end, so it may be cut off: if it is whole, add a line end${isAmount ? ', or give --total' : ''}`
    yield { kind: 'cut', why }
  }

  #whyWrong({ cells, wrong, isCut }: Row): string | null {
    const { names } = this.#layout.columns
    if (wrong?.kind === 'quotes') {
      const name = quoted(names[cells.length] ?? `column ${cells.length + 1}`)
      return `the quotation marks of ${name} are wrong: a text in quotation marks needs one at its end, and two for each one in it`
    }
    if (wrong !== undefined) return wrong.why
    if (!cells.slice(names.length).every(isBlank)) {
      const hint =
        this.#source.separator === undefined
          ? 'give its last column a name'
          : 'a text that contains the separator needs quotation marks'
      return `it has ${cells.length} cells for ${names.length} columns: ${hint}`
    }
    // Spreadsheets leave out empty cells at the end of a row, but never the line end.
    return isCut && cells.length < names.length ? 'its last cells are missing: the file may be incomplete' : null
  }

  *#rowDoubts({ cells, isHidden, line }: Row): Generator<Doubt> {
    const { separator, isColumnHidden } = this.#source
    const { names } = this.#layout.columns
    if (isHidden) yield { kind: 'hidden', why: 'the row is hidden or filtered out: show it, or give --skip hidden' }
    const { isWhole } = this.#mapping
    const used = isColumnHidden === undefined ? [] : isWhole ? [...cells.keys()] : this.#named
    const unseen = used.find((at) => !isBlank(cells[at] ?? '') && isColumnHidden!(at))
    if (unseen !== undefined) {
      const remedy = isWhole
        ? 'in the record: show it, delete it, or name the other columns in a mapping'
        : 'signed: show it'
      yield { kind: 'hidden', why: `the column ${quoted(names[unseen]!)} is hidden, and would be ${remedy}` }
    }
    if (separator === ',' && cells.length > Math.max(names.length, this.#width)) {
      const at = cells.findIndex(
        (cell, at) => /^-?[\d.]+$/.test(cell) && /^\d{2,3}(?:\.\d+)?$/.test(cells[at + 1] ?? ''),
      )
      const why = `it has a cell too many, and ${cells[at]},${cells[at + 1]} may be one number: put it in quotation marks`
      if (at >= 0) yield { kind: 'amounts', why }
    } else this.#width = cells.length
    if (separator !== undefined && cells.length < names.length) {
      this.#options.survey?.note('fewer cells than columns: the missing ones count as empty', line)
    }
  }

  #assetOf(row: Row): string | null {
    const template = this.#mapping.amount?.asset
    const asset = template === undefined ? null : new TableRow(this.#layout, row, 0, '').fill(template)
    return asset?.ok ? asset.value : null
  }

  async #askFor(asset: string): Promise<void> {
    if (this.#decimals.size >= LIMITS.tableAssets) {
      throw new BatonError('BAD_REQUEST', `the table names more than ${LIMITS.tableAssets} different assets`, {
        remedy: 'check the asset in the mapping, or split the file',
      })
    }
    this.#decimals.set(asset, (await this.#options.decimalsOf?.(asset)) ?? null)
  }

  #whyNoDecimals(asset: string | null): string {
    return this.#options.decimalsOf === undefined
      ? 'only a node knows the decimals of its asset: give --url'
      : `no node has reported the decimals of the asset ${quoted(asset ?? '')}: check its name, or give "minorUnits" as a number`
  }
}

function trimmed(cell: string): string {
  return withoutInvisible(cell).trim()
}
