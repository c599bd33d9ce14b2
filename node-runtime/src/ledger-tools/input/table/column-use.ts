/** CLI14: Baton cannot know what a column means, in any language. So a mapping of payments says of each column that it is signed, checked or ignored. */
import { BatonError } from '@baton/shared/base/errors'
import { comparable, quoted } from '../../../platform/text/invisible.ts'
import type { Doubt } from '../doubt.ts'
import { type Header, rowsBelow } from './header.ts'
import type { Mapping } from './mapping.ts'
import { isBlank, type Row } from './row.ts'

const SHOWN = { columns: 10, cells: 5 }

/** Returns the check of each row. @throws BatonError BAD_REQUEST for a named column that the mapping passes over */
export function columnUse(header: Header, { pays, settled, expected }: Mapping): (row: Row) => Doubt[] {
  const { columns } = header
  const places = new Set(settled.map((name) => columns.find(name)))
  const open = pays ? columns.named.filter((at) => !places.has(at)) : []
  const ignoring = (more: readonly number[]) => `"ignore": ${JSON.stringify(more.map((at) => columns.names[at]))}`
  if (open.length > 0) {
    const shown = open.slice(0, SHOWN.columns).map((at) => {
      const cells = [...new Set(rowsBelow(header).map(({ cells }) => cells[at] ?? ''))]
      const more = cells.length > SHOWN.cells ? ', …' : ''
      return `${quoted(columns.names[at]!)} has ${cells.slice(0, SHOWN.cells).map(quoted).join(', ') || 'no cells'}${more}`
    })
    const what = `line ${header.line || 1} has columns that the mapping does not use, and they may change or cancel a payment`
    throw new BatonError('BAD_REQUEST', `${what}: ${shown.join('; ')}`, {
      remedy: `if no cell in them matters, add this to the mapping: ${ignoring(open)}. For a column that does, name the cells that are to be paid: "expect": {"Status": ["open"]}`,
    })
  }
  const checks = Object.entries(expected).map(([name, cells]) => [columns.find(name)!, cells.map(comparable)] as const)
  return ({ cells, line }) => {
    const doubt = (at: number, why: string): Doubt[] => [
      { kind: 'columns', why: `${quoted(columns.names[at]!)} is ${quoted(cells[at] ?? '')}, ${why}` },
    ]
    const [other] = checks.find(([at, allowed]) => !allowed.includes(comparable(cells[at] ?? ''))) ?? []
    if (other !== undefined)
      return doubt(other, `which the mapping does not expect: delete the row, or leave it out with --skip ${line}`)
    const stray = pays ? cells.findIndex((cell, at) => !places.has(at) && !isBlank(cell)) : -1
    return stray < 0
      ? []
      : doubt(stray, `and the mapping does not use it: if it does not matter, add ${ignoring([stray])}`)
  }
}
