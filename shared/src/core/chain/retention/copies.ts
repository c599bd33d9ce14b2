/** RT6, RT7: what follows from the blocks that the nodes say they have. */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import type { Height } from '../../../base/ids.ts'
import type { Keeping } from '../../../formats/peer-messages.ts'
import { storedField } from '../state/stored-field.ts'
import type { ChainReader, LedgerWrite } from '../store.ts'
import { SYSTEM_PREFIX } from '../types.ts'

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
  /** How many of them have that block, or have archived it. */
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

export function writeArchived(folder: string, { from, to }: Heights): LedgerWrite {
  return { kind: 'state', key: ARCHIVED_KEY, value: encodeCanonical([folder, from, to]) }
}

/** AR1: the first block of a node that its archive lacks. */
export function firstUnarchived(first: Height, archived: Heights | null): Height {
  return (archived !== null && archived.from <= first ? Math.max(first, archived.to + 1) : first) as Height
}

/** AR1: the first block from which on a node has archived all blocks, or still can. */
export function firstArchivable(first: Height, archived: Heights | null): Height {
  return (archived !== null && archived.to + 1 >= first ? Math.min(first, archived.from) : first) as Height
}

/** @param nodes at least one */
export function reachOf(nodes: readonly Keeping[]): Reach {
  const first = Math.min(...nodes.map((node) => node.first)) as Height
  const archives = nodes.flatMap(({ archived }) => archived ?? []).sort((a, b) => b.to - a.to)
  let from = first
  for (const archive of archives) if (archive.to + 1 >= from && archive.from < from) from = archive.from
  const has = (node: Keeping) => node.first <= from || (node.archived?.from === from && node.archived.to >= from)
  return { first, withArchives: from, copies: nodes.filter(has).length }
}

/** RT6: whether the next block that this node drops has no lasting copy. A node that has not said what it keeps counts for nothing. */
export function dropsLastCopy(own: Keeping, others: readonly Keeping[]): boolean {
  const keeps = (node: Keeping) => node.lasts && node.first <= own.first
  const hasArchived = ({ archived }: Keeping) =>
    archived !== null && archived.from <= own.first && archived.to >= own.first
  return !own.lasts && !others.some((node) => keeps(node) || hasArchived(node))
}

/** RT7: whether a node can still send the block of this height. It has two blocks before its first one. */
export function canSend({ first }: Keeping, height: number): boolean {
  return first - 2 <= height
}

/**
 * RT7: a node that takes a state gives up its own blocks. Only to be faster, it does so if it would get them again. A fetch begins with block 1.
 * @param own `isNew`: it has begun without blocks. `fetches`: it is configured to fetch the earlier ones.
 * @param others those that have told. Nodes of earlier versions do not, and drop nothing.
 */
export function mayGiveUpBlocks(
  own: Keeping & { readonly isNew: boolean; readonly fetches: boolean; readonly archives: boolean },
  others: readonly Keeping[],
): boolean {
  // It would never get the earlier blocks into its archive.
  if (own.archives && (own.drops || !own.fetches)) return false
  if (!own.fetches) return true
  if (own.drops) return own.isNew
  return others.length === 0 || others.some(({ first, drops }) => first === 1 && !drops)
}
