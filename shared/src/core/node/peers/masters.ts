/** The masters of the other clusters, and messages to all of them. */
import type { NodeId } from '../../../ids.ts'
import type { WantHeight } from '../../../protocol/peer.ts'
import { sendTo, type Turn } from '../turn.ts'

/** The linked masters of the other clusters. */
export function foreignMasters(turn: Turn): readonly NodeId[] {
  const { masterships, links, config } = turn.state
  const masters: NodeId[] = []
  for (const [cluster, mastership] of masterships) {
    if (cluster !== config.election.cluster && links.has(mastership.node)) masters.push(mastership.node)
  }
  return masters
}

/** Asks the other masters for what they have of the current height: a claimant, and a new or waiting master, need it. */
export function wantCurrentHeight(turn: Turn): void {
  const message = wantedHeight(turn)
  for (const node of foreignMasters(turn)) sendTo(turn, node, message)
}

export function wantedHeight(turn: Turn): WantHeight {
  const { chain, consensus } = turn.state
  const round = consensus.kind === 'running' ? consensus.round : 0
  return { t: 'wantHeight', height: chain.tip.height + 1, round }
}

/** Sends this node's own grant to every linked node (NW2). */
export function informAll(turn: Turn): void {
  const own = turn.state.masterships.get(turn.state.config.election.cluster)
  if (own === undefined) return
  for (const peer of turn.state.links.keys()) sendTo(turn, peer, { t: 'inform', credentials: [own.credential] })
}
