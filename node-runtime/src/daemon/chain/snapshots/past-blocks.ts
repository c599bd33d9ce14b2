/** Gets decided blocks with their receipts from peers, for the history (LE20) and in place of damaged ones (HI3). */

import type { Pauses } from '@baton/shared/base/backoff'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { type CheckedPast, checkHistory, decodeHistoryPage } from '@baton/shared/core/chain/state/history-pages'
import { openHeader } from '../../../api/open-header.ts'
import type { Node } from '../../node.ts'
import { accepted } from './accepted.ts'
import type { StateQuestions } from './state-questions.ts'

export const PAST_BLOCK_PAUSES: Pauses = { firstMs: 1_000, mostMs: LIMITS.stuckAfterMs }
/** LM7: why a fetch of earlier blocks waits, for `history-stuck`. */
export const NO_ROOM = 'they would leave its disk too little room for new blocks. Free space, or use a larger disk'

/** At least the block `from`, verified from genesis. @throws Error with what is wrong with the peer's answer */
export async function fetchPastBlocks(
  node: Node,
  questions: StateQuestions,
  peer: NodeId,
  from: Height,
): Promise<readonly CheckedPast[]> {
  return (await fetchPastPage(node, questions, peer, from)).blocks
}

/** With the hash of the block after them, and the token table after that one. @param upTo asks that this is that block */
export async function fetchPastPage(
  { notices }: Node,
  questions: StateQuestions,
  peer: NodeId,
  from: Height,
  upTo?: number,
) {
  const page = await questions.ask(peer, 'history', from, `${upTo ?? ''}`)
  if (page.length === 0) throw new Error(`it does not give block ${from}`)
  const decoded = accepted(decodeHistoryPage(page))
  const proof = await openHeader(notices.trust, decoded.proof)
  return {
    blocks: accepted(checkHistory(sha256, decoded, proof, from)),
    last: proof.hash,
    credentials: decoded.proof.credentials,
  }
}
