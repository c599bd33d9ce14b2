/** The masters of the other clusters, and messages to all of them. */
import type { NodeId } from '../../../ids.ts'
import type { WantHeight } from '../../../protocol/peer.ts'
import { quorum } from '../../ledger/types.ts'
import type { Report } from '../../registry/messages.ts'
import { type CurrentStep, sendTo } from '../current-step.ts'
import type { NodeState } from '../state.ts'

/** The linked masters of the other clusters. */
export function foreignMasters(step: CurrentStep): readonly NodeId[] {
  const { masterships, links, config } = step.state
  const masters: NodeId[] = []
  for (const [cluster, mastership] of masterships) {
    if (cluster !== config.election.cluster && links.has(mastership.node)) masters.push(mastership.node)
  }
  return masters
}

/** SP2: a report names the links of this node only while one with a master, or with a node of its sync set, is missing. */
export function reportedLinks({ masterships, links, election, config }: NodeState): Pick<Report, 'links' | 'stranded'> {
  const isReached = (node: NodeId) => node === election.config.node || links.has(node)
  const masters = [...masterships.values()].map(({ node }) => node)
  if (masters.every(isReached) && (election.view?.syncSet ?? []).every(isReached)) return {}
  const stranded = election.role.kind === 'master' && masters.filter(isReached).length < quorum(config.clusters.length)
  return { links: [...links.keys()], ...(stranded ? { stranded } : {}) }
}

/** Asks the other masters for what they have of the current height: a claimant, and a new or waiting master, need it. */
export function wantCurrentHeight(step: CurrentStep): void {
  const message = wantedHeight(step)
  for (const node of foreignMasters(step)) sendTo(step, node, message)
}

export function wantedHeight(step: CurrentStep): WantHeight {
  const { chain, consensus } = step.state
  const round = consensus.kind === 'running' ? consensus.round : 0
  return { t: 'wantHeight', height: chain.tip.height + 1, round }
}

/** Sends this node's own grant to every linked node (NW2). */
export function informAll(step: CurrentStep): void {
  const own = step.state.masterships.get(step.state.config.election.cluster)
  if (own === undefined) return
  for (const peer of step.state.links.keys()) sendTo(step, peer, { t: 'inform', credentials: [own.credential] })
}
