/** Gets decided blocks with their receipts from peers, for the history (LE20) and in place of damaged ones (HI3). */

import type { Pauses } from '@baton/shared/base/backoff'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, NodeId } from '@baton/shared/base/ids'
import { type CheckedPast, checkHistory, decodeHistoryPage } from '@baton/shared/core/chain/state/history-pages'
import { openHeader } from '../../../api/open-header.ts'
import type { Node } from '../../node.ts'
import { accepted } from './accepted.ts'
import type { StateQuestions } from './state-questions.ts'

export const PAST_BLOCK_PAUSES: Pauses = { firstMs: 1_000, mostMs: 60_000 }

/** At least the block `from`, verified from genesis. @throws Error with what is wrong with the peer's answer */
export async function fetchPastBlocks(
  { notices }: Node,
  questions: StateQuestions,
  peer: NodeId,
  from: Height,
): Promise<readonly CheckedPast[]> {
  const page = await questions.ask(peer, 'history', from)
  if (page.length === 0) throw new Error(`it does not give block ${from}`)
  const decoded = accepted(decodeHistoryPage(page))
  return accepted(checkHistory(sha256, decoded, await openHeader(notices.trust, decoded.proof), from))
}
