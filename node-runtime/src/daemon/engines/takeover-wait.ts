/**
 * CometBFT asks for each vote once. If a standby refuses it just before it takes over, the vote is lost, and a chain that needs it stalls. So the
 * standby of a dead master lets a request wait. The rules of SG1 to SG3 apply after the wait.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Instant } from '@baton/shared/base/ids'
import { heardAsMasterAt } from '@baton/shared/core/mastership/election/detection'
import { isLeading, type NodeState } from '@baton/shared/core/node/state'

/** From the master's last heartbeat. CometBFT follows no blocks while it waits, so a master that is only silent is not waited for. */
const TAKEOVER_MS = 1_000
const LOOK_MS = 10

export async function awaitTakeover(state: () => NodeState, now: () => Instant): Promise<void> {
  while (isTakingOver(state(), now())) await sleep(LOOK_MS)
}

export function isTakingOver(state: NodeState, now: Instant): boolean {
  const { own, view, peers, config } = state.election
  const heardAt = heardAsMasterAt(state.election)
  if (own === null || heardAt === null || isLeading(state) || view?.syncSet.includes(config.node) !== true) return false
  return peers.get(own.node)?.linkUp === false && now - heardAt < TAKEOVER_MS
}
