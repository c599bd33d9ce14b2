/**
 * CometBFT asks for each vote only once. If a standby refuses a request just before it takes over, that vote is lost,
 * and a chain that needs it stalls. So the standby of a dead master lets a request wait. The rules SG1 to SG3 apply
 * after the wait.
 */
import type { Instant } from '../../../base/ids.ts'
import { heardAsMasterAt } from '../../mastership/election/detection.ts'
import { isLeading, type NodeState } from '../state.ts'

/**
 * How long a standby may hold back a sign request of its engine in order to answer it as master, counted from the old
 * master's last heartbeat. CometBFT processes no blocks while it waits. So the standby holds a request only after the
 * master's link has closed, when the takeover is quick. A silent master takes longer to replace, and may still be alive.
 */
const TAKEOVER_MS = 1_000

export function isTakingOver(state: NodeState, now: Instant): boolean {
  const { own, view, peers, config } = state.election
  const heardAt = heardAsMasterAt(state.election)
  if (own === null || heardAt === null || isLeading(state) || view?.syncSet.includes(config.node) !== true) return false
  return peers.get(own.node)?.linkUp === false && now - heardAt < TAKEOVER_MS
}
