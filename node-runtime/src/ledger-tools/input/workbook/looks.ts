/** How a workbook draws its cells, as far as that decides what a person sees of them. */
import { getFormatFromId } from 'numfmt'
import type { Archive } from './archive.ts'
import { child, type Element, Elements, isTrue, parse } from './xml.ts'

/** A later look lies over an earlier one, and leaves open what it does not say. Colors are 0xRRGGBB. */
export interface Look {
  readonly format?: string
  readonly color?: number
  readonly ground?: number
  /** In points. */
  readonly size?: number
  readonly isStruck?: boolean
  /** By a diagonal border. */
  readonly isCrossed?: boolean
  /** Superscript or subscript. */
  readonly isShifted?: boolean
}

export const [BLACK, WHITE] = [0, 0xffffff]
/** The indexed colors from 8 to 63. The first eight repeat those from 8 on. */
const INDEXED = colorsIn(
  '000000 FFFFFF FF0000 00FF00 0000FF FFFF00 FF00FF 00FFFF 800000 008000 000080 808000 800080 008080 C0C0C0 808080 9999FF 993366 FFFFCC',
  'CCFFFF 660066 FF8080 0066CC CCCCFF 000080 FF00FF FFFF00 00FFFF 800080 800000 008080 0000FF 00CCFF CCFFFF CCFFCC FFFF99 99CCFF FF99CC',
  'CC99FF FFCC99 3366FF 33CCCC 99CC00 FFCC00 FF9900 FF6600 666699 969696 003366 339966 003300 333300 993300 993366 333399 333333',
)
/** In the order in which styles count them. The colors are those of Office, for a workbook without a theme. */
const THEME_NAMES = ['lt1', 'dk1', 'lt2', 'dk2', ...[1, 2, 3, 4, 5, 6].map((at) => `accent${at}`), 'hlink', 'folHlink']
const THEME = colorsIn('FFFFFF 000000 E7E6E6 44546A 4472C4 ED7D31 A5A5A5 FFC000 5B9BD5 70AD47 0563C1 954F72')
const LISTS = ['numFmts', 'fonts', 'fills', 'borders', 'cellXfs', 'dxfs', 'indexedColors']

export class Looks {
  /** By the style of a cell. */
  readonly ofCells: readonly Look[]
  /** What conditional formats lay over a cell. */
  readonly ofRules: readonly Look[]
  /** Copying cells multiplies the rules of a sheet. Equal looks are one object, so that each is tried once. */
  readonly #ofRules = new Map<string, Look>()
  readonly #theme: readonly number[]
  readonly #indexed: readonly number[]
  readonly #formats: ReadonlyMap<number, string | undefined>

  /** @param lists of the styles, and the colors of the theme */
  constructor(lists: readonly Element[]) {
    const items = (name: string) => lists.find((list) => list.name === name)?.children ?? []
    this.#theme = THEME_NAMES.map((name, at) => {
      const { val, lastClr = val } = items('clrScheme').find((one) => one.name === name)?.children[0]?.attributes ?? {}
      return rgbOf(lastClr) ?? THEME[at]!
    })
    const own = items('indexedColors').map(({ attributes }) => rgbOf(attributes.rgb))
    this.#indexed = [...INDEXED.slice(0, 8), ...INDEXED, BLACK, WHITE].map((color, at) => own[at] ?? color)
    this.#formats = new Map(
      items('numFmts').map(({ attributes }) => [Number(attributes.numFmtId), attributes.formatCode]),
    )
    const fonts = items('fonts').map((font) => this.ofFont(font))
    const fills = items('fills').map((fill) => this.#ofFill(fill, false))
    const borders = items('borders').map(ofBorder)
    this.ofCells = items('cellXfs').map(({ attributes: { numFmtId = 0, fontId = 0, fillId = 0, borderId = 0 } }) => ({
      format: this.#format(Number(numFmtId)),
      ...fonts[Number(fontId)],
      ...fills[Number(fillId)],
      ...borders[Number(borderId)],
    }))
    this.ofRules = items('dxfs').map((rule) => this.ofRule(rule))
  }

  /** @throws Error when a part is damaged */
  static async of(archive: Archive, parts: readonly (string | undefined)[]): Promise<Looks> {
    const lists: Element[] = []
    const reader = new Elements([...LISTS, 'clrScheme'], (list) => {
      if (!lists.some(({ name }) => name === list.name)) lists.push(list)
    })
    for (const part of parts) if (part !== undefined) await parse(archive, part, reader)
    return new Looks(lists)
  }

  /** Also of a part of a text. */
  ofFont(font: Element | undefined): Look {
    const [strike, size, shift] = ['strike', 'sz', 'vertAlign'].map((name) => child(font, name)?.attributes)
    const color = this.#color(child(font, 'color'), BLACK)
    return {
      ...(color !== undefined && { color }),
      ...(size !== undefined && { size: Number(size.val) }),
      ...(strike !== undefined && { isStruck: isTrue(strike.val ?? '1') }),
      ...(shift !== undefined && { isShifted: shift.val !== 'baseline' }),
    }
  }

  ofRule(rule: Element): Look {
    const { numFmtId, formatCode } = child(rule, 'numFmt')?.attributes ?? {}
    const format = formatCode || (numFmtId && this.#format(Number(numFmtId)))
    const look = {
      ...this.ofFont(child(rule, 'font')),
      ...this.#ofFill(child(rule, 'fill'), true),
      ...(format && { format }),
    }
    const key = JSON.stringify(look)
    if (!this.#ofRules.has(key)) this.#ofRules.set(key, look)
    return this.#ofRules.get(key)!
  }

  /** `[Color 2]` in a number format. */
  numbered(color: number): number {
    return this.#indexed[color + 7] ?? BLACK
  }

  #format(id: number): string {
    return this.#formats.get(id) || getFormatFromId(id) || 'General'
  }

  /** A solid fill has its color in `fgColor`, but that of a rule in `bgColor`. */
  #ofFill(fill: Element | undefined, isOfRule: boolean): Look {
    const pattern = child(fill, 'patternFill')
    const { patternType = isOfRule ? 'solid' : 'none' } = pattern?.attributes ?? {}
    if (patternType === 'solid' && !isOfRule) return { ground: this.#color(child(pattern, 'fgColor'), BLACK) ?? BLACK }
    const stop = child(child(child(fill, 'gradientFill'), 'stop'), 'color')
    const ground = this.#color(patternType === 'none' ? stop : (child(pattern, 'bgColor') ?? stop), WHITE)
    return ground === undefined ? {} : { ground }
  }

  #color(color: Element | undefined, automatic: number): number | undefined {
    if (color === undefined) return undefined
    const { rgb, theme, indexed, tint = 0 } = color.attributes
    // Programs write 64 for "automatic".
    const listed = Number(indexed) === 64 ? undefined : this.#indexed[Number(indexed)]
    return tinted(this.#theme[Number(theme)] ?? rgbOf(rgb) ?? listed ?? automatic, Number(tint) || 0)
  }
}

export function channelsOf(color: number): readonly number[] {
  return [color >> 16, (color >> 8) & 255, color & 255]
}

/** Towards white or black. Spreadsheets do this in another color space, which gives nearly the same. */
function tinted(color: number, tint: number): number {
  const share = Math.min(1, Math.abs(tint))
  const mixed = channelsOf(color).map((channel) => Math.round(channel + ((tint > 0 ? 255 : 0) - channel) * share))
  return mixed.reduce((sum, channel) => sum * 256 + channel)
}

function ofBorder(border: Element): Look {
  const { diagonalUp, diagonalDown } = border.attributes
  const { style = 'none' } = child(border, 'diagonal')?.attributes ?? {}
  return style !== 'none' && (isTrue(diagonalUp) || isTrue(diagonalDown)) ? { isCrossed: true } : {}
}

/** Spreadsheets ignore the two digits before the last six. */
function rgbOf(text = ''): number | undefined {
  return /^(?:[\da-f]{2})?[\da-f]{6}$/i.test(text) ? Number.parseInt(text.slice(-6), 16) : undefined
}

function colorsIn(...lines: readonly string[]): readonly number[] {
  return lines.flatMap((line) => line.split(' ')).map((digits) => Number.parseInt(digits, 16))
}
