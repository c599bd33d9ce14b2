/** What a person sees of a cell, under its style, the fonts of its text and the conditional formats. */
import { format, formatColor } from 'numfmt'
import { isBlank, type Sight } from '../table/row.ts'
import { type Cell, infoOf } from './cell.ts'
import { computed, type Surroundings, UNKNOWN } from './formula.ts'
import { BLACK, channelsOf, type Look, type Looks, WHITE } from './looks.ts'
import type { Rule } from './sheet-frame.ts'

/** Colors are one to the eye if no channel differs by more. */
const SAME_COLOR = 32
/** In points. */
const SIZE_MIN = 3
/** Of more rules on one cell, none is computed, and each may apply. */
const COMPUTED_RULES = 32
const NAMED: Readonly<Record<string, number>> = {
  ...{ black: BLACK, white: WHITE, red: 0xff0000, green: 0xff00, blue: 0xff },
  ...{ yellow: 0xffff00, magenta: 0xff00ff, cyan: 0xffff },
}
/** Quoted and escaped text, which stays; a digit that fills the cell; a currency or language such as `[$€-407]`. */
const PATTERN_PART = /"[^"]*"|[\\_].|\*(.)|\[\$([^\]-]*)-[^\]]*\]/gs

/** The sure sight first, then one for each conditional format that may apply. @param rules those of the cell */
export function sightsOf(cell: Cell, rules: readonly Rule[], at: Surroundings, looks: Looks): readonly Sight[] {
  const sure: Look[] = []
  const unsure: Look[] = []
  for (const { condition, look, stops } of rules.toSorted((a, b) => a.priority - b.priority)) {
    const holds = condition === null || rules.length > COMPUTED_RULES ? UNKNOWN : computed(condition, at)
    if (holds === UNKNOWN) unsure.push(look)
    else if (holds && typeof holds !== 'string') {
      sure.unshift(look)
      if (stops) break
    }
  }
  const over: Look = Object.assign({}, ...sure)
  const sights = [over, ...[...new Set(unsure)].map((look) => ({ ...over, ...look }))].map((top, index) =>
    (cell.runs ?? [{}]).map((run) => ({ ...sightOf(cell, run, top, looks), isUnsure: index > 0 })),
  )
  return sights.flat()
}

/** @param run the font of a part of its text @param top what conditional formats lay over it */
function sightOf({ value, look: own }: Cell, run: Look, top: Look, looks: Looks): Omit<Sight, 'isUnsure'> {
  const look = { ...own, ...run, ...top }
  const { format: written = 'General', ground = WHITE, size = SIZE_MIN } = look
  const pattern = infoOf(written) === null ? null : asDrawn(written)
  const shown = pattern === null ? null : format(pattern, value, { throws: false })
  const named = pattern === null ? undefined : formatColor(pattern, value, { throws: false, indexColors: false })
  const color = (typeof named === 'number' ? looks.numbered(named) : NAMED[named ?? '']) ?? look.color ?? BLACK
  const [front, back] = [channelsOf(color), channelsOf(ground)]
  const marks = [
    [look.isStruck || look.isCrossed, 'struck'],
    [shown !== null && isBlank(shown), 'blank'],
    [front.every((channel, at) => Math.abs(channel - back[at]!) <= SAME_COLOR), 'camouflaged'],
    [size < SIZE_MIN, 'tiny'],
    [run.isShifted, 'shifted'],
  ] as const
  const mark = marks.find(([has]) => has)?.[1] ?? null
  return {
    shown,
    mark,
    isGeneral: /^(?:General|@)$/i.test(written),
    hasOwnColor: named !== undefined || 'color' in top,
  }
}

/** A spreadsheet takes its separators from the system, not from the format. And it repeats a fill, which numfmt leaves out. */
function asDrawn(pattern: string): string {
  return pattern.replace(PATTERN_PART, (part, fill?: string, currency?: string) => {
    if (currency !== undefined) return currency === '' ? '' : `[$${currency}]`
    return fill !== undefined && /\d/.test(fill) ? `"${fill.repeat(3)}"` : part
  })
}
