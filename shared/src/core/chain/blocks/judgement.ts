/** Why a block is refused: the fault, an error code and a reason. */
import type { ErrorCode } from '../../../base/errors.ts'

/**
 * What is wrong with a block. Six faults need not be the proposer's:
 * `height` and `previous`: this node may be at another height of the chain.
 * `result`: this node and the proposer have computed different results (GU4).
 * `recovering`: the proposer does not know of a recovering master yet (NW3).
 * `clock`: the proposer's clock is far ahead, or this node's is behind (NW6).
 * `work`: the trial of the block has failed, which this node's application or disk can cause too (LE36).
 */
export type BlockFault =
  | 'network'
  | 'height'
  | 'previous'
  | 'result'
  | 'time'
  | 'proposer'
  | 'tokens'
  | 'commit'
  | 'transactions'
  | 'recovering'
  | 'clock'
  | 'work'

const NOBODYS: ReadonlySet<BlockFault> = new Set(['height', 'previous', 'result', 'recovering', 'clock', 'work'])

/** Whether only a faulty proposer can make such a block (NW5). */
export function isProposersFault(fault: BlockFault): boolean {
  return !NOBODYS.has(fault)
}

export interface BlockRefusal {
  readonly ok: false
  readonly fault: BlockFault
  readonly code: ErrorCode
  readonly why: string
}

export function refuse(fault: BlockFault, why: string, code: ErrorCode = 'PEER_MALFORMED'): BlockRefusal {
  return { ok: false, fault, code, why }
}
