/**
 * CometBFT asks for each vote once. If a standby refuses it just before it takes over, the vote is lost, and a chain that needs it stalls. So the
 * standby of a dead master lets a request wait. The rules of SG1 to SG3 apply after the wait.
 */
import type { Instant } from '../../../base/ids.ts'
import { heardAsMasterAt } from '../../mastership/election/detection.ts'
import { isLeading, type NodeState } from '../state.ts'

/** From the master's last heartbeat. CometBFT follows no blocks while it waits, so a master that is only silent is not waited for. */
const TAKEOVER_MS = 1_000

export function isTakingOver(state: NodeState, now: Instant): boolean {
  const { own, view, peers, config } = state.election
  const heardAt = heardAsMasterAt(state.election)
  if (own === null || heardAt === null || isLeading(state) || view?.syncSet.includes(config.node) !== true) return false
  return peers.get(own.node)?.linkUp === false && now - heardAt < TAKEOVER_MS
}
