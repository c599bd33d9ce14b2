/** RT6, RT7: what follows from the blocks that the nodes say they have. */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import type { Height } from '../../../base/ids.ts'
import type { Keeping } from '../../../formats/peer-messages.ts'
import { storedField } from '../state/stored-field.ts'
import type { ChainReader, LedgerWrite } from '../store.ts'
import { SYSTEM_PREFIX } from '../types.ts'
import { firstLacked } from './inventory.ts'

export const ARCHIVED_KEY = `${SYSTEM_PREFIX}archived`
const FOLDER_CHARACTERS = 4_096

/** Both heights are included. */
export interface Heights {
  readonly from: Height
  readonly to: Height
}

/** From where some nodes have the chain without a gap. */
export interface Reach {
  /** The first block that one of them serves. */
  readonly first: Height
  /** The same with their archives. */
  readonly withArchives: Height
  /** How many of them have that block, or have archived it. Those that have it only in the same archive count once. */
  readonly copies: number
}

/** The blocks that a node has written into this folder, or has found there. */
export function readArchived(reader: Pick<ChainReader, 'stateValue'>, folder: string): Heights | null {
  const stored = storedField(reader.stateValue(ARCHIVED_KEY), (fields) => ({
    folder: fields.text(FOLDER_CHARACTERS),
    heights: { from: fields.height(), to: fields.height() },
  }))
  return stored?.folder === folder ? stored.heights : null
}

export function writeArchived(folder: string, heights: Heights | null): LedgerWrite {
  return { kind: 'state', key: ARCHIVED_KEY, value: heights && encodeCanonical([folder, heights.from, heights.to]) }
}

/** AR1: the first block of a node that its archive lacks. */
export function firstUnarchived(first: Height, archived: Heights | null): Height {
  return (archived !== null && archived.from <= first ? Math.max(first, archived.to + 1) : first) as Height
}

/** Back from the highest block that one of them has. @param nodes at least one */
export function reachOf(nodes: readonly Keeping[]): Reach {
  const held = nodes.map(({ first, height }) => ({ from: first, to: height }))
  const top = held.reduce((a, b) => (b.to > a.to ? b : a))
  const first = extendBack(top.from, held)
  const from = extendBack(first, [...held, ...nodes.flatMap(({ archived }) => archived ?? [])])
  const has = (range: Heights | null) => range !== null && range.from <= from && range.to >= Math.min(from, top.to)
  const places = nodes.flatMap<number | string>(({ archived, archive }, at) =>
    has(held[at]!) ? at : has(archived) ? (archive ?? at) : [],
  )
  return { first, withArchives: from, copies: new Set(places).size }
}

function extendBack(first: Height, ranges: readonly Heights[]): Height {
  const sorted = ranges.toSorted((a, b) => b.to - a.to)
  return sorted.reduce((from, range) => (range.to + 1 >= from && range.from < from ? range.from : from), first)
}

/** RT6: the first block of this node that has no lasting copy; infinite if it keeps or archives its own. A node that has not told counts for nothing. */
export function firstWithoutCopy(own: Keeping, others: readonly Keeping[]): number {
  return own.lasts ? Number.POSITIVE_INFINITY : firstLacked(own.first, others.flatMap(lastingIn))
}

/** The blocks that do not get lost with the retention of this node. */
export function lastingIn({ first, height, lasts, archived }: Keeping): readonly Heights[] {
  return [
    ...(lasts ? [{ from: first, to: height }] : []),
    // Its archive outlasts its retention.
    ...(archived === null ? [] : [archived]),
  ]
}

/** RT6: whether the next block that this node drops has no lasting copy. Before the first block of the chain, a peer that will keep it is enough. */
export function dropsLastCopy(own: Keeping, others: readonly Keeping[]): boolean {
  return own.height === 0 ? ![own, ...others].some(({ lasts }) => lasts) : firstWithoutCopy(own, others) === own.first
}

/** RT7: whether a node can still send the block of this height. It has two blocks before its first one. */
export function canSend({ first }: Keeping, height: number): boolean {
  return first - 2 <= height
}

/**
 * RT7: a node that takes a state gives up its own blocks. Only to be faster, it does so if no peer relies on them, and it would get those again that it wants.
 * @param own `isNew`: it has begun without blocks, and not caught up since. `fetches`: it is configured to fetch the earlier ones.
 * @param others those that have told.
 */
export function mayGiveUpBlocks(
  own: Keeping & { readonly isNew: boolean; readonly fetches: boolean; readonly archives: boolean },
  others: readonly Keeping[],
): boolean {
  // It would never get the earlier blocks into its archive.
  if (own.archives && (own.drops || !own.fetches)) return false
  if (own.drops) return own.isNew || !own.fetches
  if (!own.isNew && others.some(({ drops }) => drops)) return false
  // A fetch begins with block 1. A peer that is not ahead may be about to take a state itself.
  const givesBack = ({ first, height, drops }: Keeping) => first === 1 && !drops && height > own.height
  return !own.fetches || others.length === 0 || others.some(givesBack)
}
