/** What a sheet says about its cells outside its rows: merges, conditional formats, and hidden columns. */
import { type Area, areaOf, COLUMNS_MAX } from './address.ts'
import type { Formula } from './formula.ts'
import type { Look, Looks } from './looks.ts'
import type { Sheet, Workbook } from './workbook.ts'
import { type Attributes, child, type Element, Elements, isTrue, parse } from './xml.ts'

/** A conditional format, for one of its areas. */
export interface Rule extends Area {
  readonly look: Look
  /** Null: it depends on other rows, such as "the ten highest". */
  readonly condition: Formula | null
  /** The lowest lies on top. */
  readonly priority: number
  /** Where it applies, the rules below it do not. */
  readonly stops: boolean
}

export interface Frame {
  readonly merges: readonly Area[]
  readonly rules: readonly Rule[]
  /** Of rows that name none, in points. */
  readonly rowHeight: number
  isColumnHidden(place: number): boolean
}

const AREAS_MAX = 1_000_000
/** In characters. A narrower column shows none. */
const WIDTH_MIN = 1
const COMPARISONS: Readonly<Record<string, string>> = {
  equal: '@=(1)',
  notEqual: '@<>(1)',
  lessThan: '@<(1)',
  lessThanOrEqual: '@<=(1)',
  greaterThan: '@>(1)',
  greaterThanOrEqual: '@>=(1)',
  between: '(@-(1))*(@-(2))<=0',
  notBetween: '(@-(1))*(@-(2))>0',
}
/** Their formula is their whole condition. */
const WITH_FORMULA = /^(?:expression|(?:notC|c)ontains\w+|beginsWith|endsWith|timePeriod)$/

/** Most of this stands behind the rows, so the part is read twice. This also checks it whole before a row is used. @throws Error */
export async function frameOf({ archive, looks }: Workbook, { part }: Sheet): Promise<Frame> {
  const [merges, rules]: [Area[], Rule[]] = [[], []]
  const columns: Attributes[] = []
  let defaults: Attributes = {}
  const reader = new Elements(['mergeCell', 'conditionalFormatting', 'col', 'sheetFormatPr'], (element) => {
    const { name, attributes } = element
    if (name === 'mergeCell') merges.push(areaOf(attributes.ref ?? ''))
    else if (name === 'sheetFormatPr') defaults = attributes
    else if (name === 'col') columns.push(attributes)
    else for (const rule of rulesIn(element, looks)) add(rules, rule)
    if (columns.length > COLUMNS_MAX) throw new Error(`it has more than ${COLUMNS_MAX} columns`)
    if (merges.length > AREAS_MAX) throw new Error(`it has more than ${AREAS_MAX} merged cells`)
  })
  await parse(archive, part, reader)
  const known = new Map<number, boolean>()
  const isHidden = (place: number) => {
    const own = columns.filter(({ min, max }) => Number(min) <= place + 1 && place + 1 <= Number(max))
    return (own.length === 0 ? [{}] : own).some(
      ({ hidden, width = defaults.defaultColWidth }: Attributes) => isTrue(hidden) || Number(width) < WIDTH_MIN,
    )
  }
  return {
    merges,
    rules,
    // Without `customHeight`, rows grow with their text.
    rowHeight: isTrue(defaults.customHeight) ? Number(defaults.defaultRowHeight) : Number.NaN,
    isColumnHidden: (place) => known.get(place) ?? known.set(place, isHidden(place)).get(place)!,
  }
}

function add(rules: Rule[], rule: Rule): void {
  if (rules.push(rule) > AREAS_MAX) throw new Error(`it has more than ${AREAS_MAX} conditional formats`)
}

/** Reads the older form, and that of Excel 2010 with its areas, formulas and looks as elements. */
function* rulesIn(group: Element, looks: Looks): Generator<Rule> {
  const written = (group.attributes.sqref ?? child(group, 'sqref')?.text ?? '').split(/\s+/).filter(Boolean)
  const areas = written.map(areaOf)
  const [first] = areas
  if (first === undefined) return
  const origin = { line: first.top, place: first.left }
  for (const rule of group.children.filter(({ name }) => name === 'cfRule')) {
    const { dxfId, priority = 0, stopIfTrue } = rule.attributes
    const own = child(rule, 'dxf')
    const hides = rule.children.some(({ attributes }) => !isTrue(attributes.showValue ?? '1'))
    const look = hides
      ? { format: ';;;' }
      : own === undefined
        ? (looks.ofRules[Number(dxfId)] ?? {})
        : looks.ofRule(own)
    const text = hides ? 'TRUE' : conditionOf(rule, /^[A-Z]+\d+/i.exec(written[0]!.replaceAll('$', ''))?.[0])
    const condition = text === null ? null : { text, ...origin }
    for (const area of areas) yield { ...area, look, condition, priority: Number(priority), stops: isTrue(stopIfTrue) }
  }
}

/** @param cell the first one of the rule */
function conditionOf({ attributes, children }: Element, cell: string | undefined): string | null {
  const { type = '', operator = '' } = attributes
  const formulas = children.filter(({ name }) => name === 'formula' || name === 'f').map(({ text }) => text)
  if (WITH_FORMULA.test(type)) return formulas[0] ?? null
  if (type !== 'cellIs' || cell === undefined || !Object.hasOwn(COMPARISONS, operator)) return null
  return COMPARISONS[operator]!.replace(/[@12]/g, (mark) => (mark === '@' ? cell : (formulas[Number(mark) - 1] ?? '')))
}
