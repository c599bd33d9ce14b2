/** Which steps have met. */
import { KINDS } from './steps.ts'

/** The steps of each line of one network. */
export type Met = readonly (readonly string[])[]

const LEGEND =
  'x: overlapped   +: one after the other in a network   -: one needs a validator, the other a ledger   ?: not met'

export function markOf(a: string, b: string, runs: readonly Met[]): 'x' | '+' | '-' | '?' {
  const hasBoth = (names: readonly string[]) => names.includes(a) && names.includes(b)
  if (runs.some((lines) => lines.some(hasBoth))) return 'x'
  if (runs.some((lines) => hasBoth(lines.flat()))) return '+'
  const modes = [a, b].map((name) => KINDS[name]!.only)
  return modes.includes('ledger') && modes.includes('validator') ? '-' : '?'
}

export function pairTable(runs: readonly Met[]): readonly string[] {
  const names = Object.keys(KINDS)
  const rows = names.map((name, at) => {
    const marks = names.slice(0, at).map((other) => markOf(name, other, runs))
    return [...marks, name].join(' ')
  })
  return [...rows, LEGEND]
}
