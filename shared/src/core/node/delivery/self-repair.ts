/** GU8: whether a node with a wrong result copies the certified state. The copy keeps its log and its promises, which a rebuild would not. */

import type { DatedMoment } from '../../../base/step.ts'
import { hearsMaster } from '../../mastership/election/detection.ts'
import type { NodeState } from '../state.ts'
import { votersNow } from '../voters.ts'
import { holdsOnly } from './told.ts'

/** Long enough for the other nodes to show whether they have the same fault. */
const WAIT_MS = 20_000
/** The copy skips the disputed block, so a wrong program becomes electable again this often. */
const ONCE_IN_MS = 86_400_000

/** After a repair the node restarts, and follows again only on the word of its arbiter (RG2). Until then, a master that needs it does not vote. */
export function couldFollowAgain({ election }: NodeState): boolean {
  return election.authority.linkUp && election.view?.frozen === null
}

/** @param repairedAt when this node last did so, by the wall clock */
export function selfRepair(
  state: NodeState,
  { now, wallClock }: DatedMoment,
  repairedAt: () => number,
): 'no' | 'soon' | 'now' {
  const { results, election, config } = state
  const { differing } = results
  if (differing?.ofResultSince === undefined) return 'no'
  if (election.own === null || !couldFollowAgain(state) || !hearsMaster(election, now)) return 'no'
  const masterHeight = election.peers.get(election.own.node)?.heartbeat?.height ?? 0
  // The node's own hashes show that its disk is at fault, and no program. It needs a later state, and a block that certifies it.
  if (results.damage !== null) return masterHeight > differing.at ? 'now' : 'soon'
  if (wallClock - repairedAt() < ONCE_IN_MS) return 'no'
  // A member adopts no result that none of its own nodes has computed.
  if (masterHeight < differing.at) return 'no'
  // Alone, a member's certificate is only the word of its master.
  if (votersNow(state).every((voter) => voter === config.election.cluster)) return 'no'
  if ([...election.peers.keys()].some((node) => holdsOnly(state, node, now))) return 'no'
  return now - differing.ofResultSince < WAIT_MS ? 'soon' : 'now'
}
