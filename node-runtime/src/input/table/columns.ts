/** The names of a table's columns, as mappings and records use them. */
import { parseTemplate } from './template.ts'

export class Columns {
  /** One for each cell of the header, all different. */
  readonly names: readonly string[]
  readonly #places: ReadonlyMap<string, number>
  readonly #given: readonly string[]

  constructor(header: readonly string[]) {
    const given = header.map(oneLine)
    this.#given = given
    const taken = new Set(given)
    const places = new Map<string, number>()
    this.names = given.map((name, at) => {
      let unique = name === '' ? numbered(at) : name
      for (let count = 2; places.has(unique) || (unique !== name && taken.has(unique)); count += 1) {
        unique = `${name === '' ? numbered(at) : name} (${count})`
      }
      places.set(unique, at)
      return unique
    })
    this.#places = places
  }

  /** The place of a column, from 0. `column 3` names the third one, whatever its name. */
  find(name: string): number | null {
    const place = this.#places.get(oneLine(name)) ?? Number(/^column ([1-9]\d{0,4})$/.exec(name)?.[1]) - 1
    return place < this.names.length ? place : null
  }

  /** True when the header has no name for it, as for the empty columns that spreadsheets add. */
  isUnnamed(at: number): boolean {
    return this.#given[at] === ''
  }

  /** The names that the header gives, each made unique. */
  get given(): readonly string[] {
    return this.names.filter((_, at) => !this.isUnnamed(at))
  }

  /** The places of columns whose names an earlier column has too. */
  get repeated(): readonly number[] {
    return [...this.names.keys()].filter((at) => !this.isUnnamed(at) && this.names[at] !== this.#given[at])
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
function oneLine(name: string): string {
  return name.normalize('NFC').replace(/\s+/gu, ' ').trim()
}

function numbered(at: number): string {
  return `column ${at + 1}`
}
