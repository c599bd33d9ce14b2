/** The peers whose link is up. */

import type { NodeId } from '../../../base/ids.ts'
import { type CurrentStep, setPeers } from '../current-step.ts'
import type { NodeInput } from '../io.ts'

export function noteLink(step: CurrentStep, input: Extract<NodeInput, { kind: 'link' }>): void {
  const { peers, config } = step.state
  const { peer, cluster } = input
  const [links, near, far, old] = [new Map(peers.links), new Set(peers.near), new Map(peers.far), new Set(peers.old)]
  const answers = new Map(peers.knocks.answers)
  for (const known of [links, near, far, old, answers]) known.delete(peer)
  if (input.up) {
    links.set(peer, cluster)
    if (input.isOld) old.add(peer)
    if (input.site === config.election.site) near.add(peer)
    else if (input.site !== undefined) far.set(peer, input.site)
  }
  const fitness = new Map([...peers.fitness].filter(([node]) => node !== peer))
  setPeers(step, { links, near, far, old, fitness, knocks: { ...peers.knocks, answers, hasNewLinks: true } })
}

export function noteRoundTrips(step: CurrentStep, measured: ReadonlyMap<NodeId, number>): void {
  setPeers(step, { roundTripsMs: new Map([...step.state.peers.roundTripsMs, ...measured]) })
}

/** FL10: a master whose link stays closed is no longer asked whether it takes its turn, because its proposals may come the longer way (FL8). Nor is a successor without a link. */
export function forgetUnlinkedTrips(step: CurrentStep): void {
  const { links, roundTripsMs } = step.state.peers
  setPeers(step, { roundTripsMs: new Map([...roundTripsMs].filter(([node]) => links.has(node))) })
}
