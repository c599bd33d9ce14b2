/** The names of a table's columns, as mappings and records use them. */
import { comparable, normalized, withoutInvisible } from '../../../platform/text/invisible.ts'
import { parseTemplate } from './template.ts'

/** `column 3` names the third column, whatever its name. */
export const NUMBERED = /^column ([1-9]\d{0,4})$/

export class Columns {
  /** One for each cell of the header, all different. */
  readonly names: readonly string[]
  /** The places of the columns that have a name in the header. */
  readonly named: readonly number[]
  #alike: ReadonlyMap<string, readonly number[]> | undefined
  readonly #places: ReadonlyMap<string, number>
  /** As the header has them: they may be empty, or equal. */
  readonly written: readonly string[]

  constructor(header: readonly string[]) {
    const given = header.map(oneLine)
    this.written = given
    const taken = new Set(given)
    const places = new Map<string, number>()
    const counts = new Map<string, number>()
    this.names = given.map((name, at) => {
      const base = name === '' ? numbered(at) : name
      let unique = base
      while (places.has(unique) || (unique !== name && taken.has(unique))) {
        counts.set(base, (counts.get(base) ?? 1) + 1)
        unique = `${base} (${counts.get(base)})`
      }
      places.set(unique, at)
      return unique
    })
    this.#places = places
    this.named = [...given.keys()].filter((at) => given[at] !== '')
  }

  /** The place of a column, from 0. Its name may be in other case or width, if only one column is then meant. */
  find(name: string): number | null {
    const exact = this.findExactly(name)
    if (exact !== null) return exact
    this.#alike ??= Map.groupBy(this.named, (at) => comparable(this.names[at]!))
    const places = this.#alike.get(comparable(name))
    return places?.length === 1 ? places[0]! : null
  }

  findExactly(name: string): number | null {
    const place = this.#places.get(name) ?? this.#places.get(oneLine(name)) ?? Number(NUMBERED.exec(name)?.[1]) - 1
    return place < this.names.length ? place : null
  }

  /** True when the header has no name for it, as for the empty columns that spreadsheets add. */
  isUnnamed(at: number): boolean {
    return this.written[at] === ''
  }

  /** The names that the header gives, each made unique. */
  get given(): readonly string[] {
    return this.named.map((at) => this.names[at]!)
  }

  /** The places of columns whose names an earlier column has too. */
  get repeated(): readonly number[] {
    return this.named.filter((at) => this.names[at] !== this.written[at])
  }

  /** The other columns that a mapping may have meant by this name. None if it says `Amount (2)` or `column 4`. */
  twinsOf(name: string): readonly number[] {
    const place = this.find(name)
    if (place === null || NUMBERED.test(name) || this.names[place] !== this.written[place]) return []
    return this.repeated.filter((at) => this.written[at] === this.written[place])
  }

  /** How a mapping refers to the column: `{Invoice no.}`. */
  placeholder(at: number): string {
    const text = `{${this.names[at]}}`
    const parsed = parseTemplate(text)
    const [part, ...more] = parsed.ok ? parsed.value : []
    const isUsual = part !== undefined && 'column' in part && more.length === 0 && this.find(part.column) === at
    return isUsual ? text : `{${numbered(at)}}`
  }
}

/** Spreadsheets break long names into lines, and some systems pad them. */
export function oneLine(name: string): string {
  return normalized(withoutInvisible(name), 'NFC').replace(/\s+/gu, ' ').trim()
}

export function numbered(at: number): string {
  return `column ${at + 1}`
}
