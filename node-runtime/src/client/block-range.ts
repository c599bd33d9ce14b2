/** Ranges of blocks, as a node shows them. */

import type { Hash, Height } from '@baton/shared/base/ids'
import type { AnyTransaction, Receipt } from '@baton/shared/core/chain/types'
import type { SeenVote } from '../api/availability.ts'

/** Both heights are included. */
export interface BlockRange {
  readonly from: number
  /** Default: the last block of the node. */
  readonly to?: number | undefined
}

export interface BlockPage<Block> {
  readonly blocks: readonly Block[]
  /** The height at which the next page begins; null at the end of the range. */
  readonly next: Height | null
}

/** The readable part of a block's JSON. */
export interface ShownBlock {
  readonly height: Height
  readonly hash: Hash
  readonly header: { readonly time: number; readonly proposer: string; readonly previous: Hash }
  readonly result: Hash
  readonly certificate: { readonly round: number; readonly votes: readonly { cluster: string; epoch: number }[] }
  readonly votes: readonly SeenVote[]
  readonly executed: readonly { readonly id: Hash; readonly transaction: AnyTransaction; readonly receipt: Receipt }[]
}

export function rangePath({ from, to }: BlockRange): string {
  return `/v1/blocks?from=${from}${to === undefined ? '' : `&to=${to}`}`
}
