/** The peers whose link is up. */

import { type CurrentStep, setPeers } from '../current-step.ts'
import type { NodeInput } from '../io.ts'

export function noteLink(step: CurrentStep, input: Extract<NodeInput, { kind: 'link' }>): void {
  const { peers, config } = step.state
  const { peer, cluster } = input
  const [links, near] = [new Map(peers.links), new Set(peers.near)]
  if (input.up) {
    links.set(peer, cluster)
    if (input.site === config.election.site) near.add(peer)
  } else for (const known of [links, near]) known.delete(peer)
  const fitness = new Map([...peers.fitness].filter(([node]) => node !== peer))
  setPeers(step, { links, near, fitness })
}
