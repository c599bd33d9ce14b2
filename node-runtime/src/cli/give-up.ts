/** RT10: the consent that gives up blocks. */

import { BatonError } from '@baton/shared/base/errors'
import type { Span } from '@baton/shared/core/chain/retention/inventory'

export const GIVE_UP = [
  '--give-up <heights>',
  'roll back these blocks although a copy may exist, such as 120-480, or 120- for all from 120 on',
  parseHeights,
] as const

/** @throws BatonError BAD_REQUEST */
export function parseHeights(text: string): Span {
  const [, from, to] = /^(\d{1,15})-(\d{0,15})$/.exec(text) ?? []
  const heights = { from: Number(from), to: to === '' ? Number.POSITIVE_INFINITY : Number(to) }
  if (heights.from >= 1 && heights.from <= heights.to) return heights
  throw new BatonError('BAD_REQUEST', `${JSON.stringify(text)} is no range of heights`, {
    remedy: 'give the first and the last block, such as 120-480, or 120- for all from 120 on',
  })
}

/** The range that covers all of these, as `parseHeights` reads it. */
export function heightsWord(spans: readonly Span[]): string {
  const to = Math.max(...spans.map((one) => one.to))
  return `${Math.min(...spans.map((one) => one.from))}-${Number.isFinite(to) ? to : ''}`
}
