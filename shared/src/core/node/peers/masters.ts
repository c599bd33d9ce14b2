/** The masters of the other clusters, and messages to all of them. */

import type { ClusterId, Height, Instant, NodeId, Round } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { WantHeight } from '../../../formats/peer-messages.ts'
import type { Mastership } from '../../../formats/statements/types.ts'
import { allProposals } from '../../chain/consensus/proposal-book.ts'
import { proposer } from '../../chain/consensus/proposer.ts'
import { allVotes } from '../../chain/consensus/vote-keeper.ts'
import { type CurrentStep, sendTo, setPeers } from '../current-step.ts'
import type { NodeState } from '../state.ts'
import { isQuorumWith, votersNow } from '../voters.ts'
import { extensionMs, lastMoved } from './extension.ts'

/** The other cluster whose master this linked node is; null if it is none. */
export function clusterLedBy({ peers: { links, masterships }, config }: NodeState, node: NodeId): ClusterId | null {
  const cluster = links.get(node)
  if (cluster === undefined || cluster === config.election.cluster) return null
  return masterships.get(cluster)?.node === node ? cluster : null
}

/** The linked masters of the other clusters. */
export function foreignMasters(state: NodeState): readonly NodeId[] {
  return [...state.peers.masterships.values()]
    .map(({ node }) => node)
    .filter((node) => clusterLedBy(state, node) !== null)
}

/** The masters of the other voters, linked or not. */
export function votingMasters(state: NodeState): readonly Mastership[] {
  const voters = votersNow(state)
  const own = state.config.election.cluster
  return [...state.peers.masterships.values()].filter(({ cluster }) => cluster !== own && voters.includes(cluster))
}

/** Those of them with which this node has a link. */
export function linkedMasters(state: NodeState): readonly Mastership[] {
  return votingMasters(state).filter(({ node }) => clusterLedBy(state, node) !== null)
}

/** Whether this master and those that it is linked with are more than two thirds of the voters. */
export function reachesQuorum(state: NodeState): boolean {
  return isQuorumWith(state, new Set(linkedMasters(state).map(({ cluster }) => cluster)))
}

/** Asks the other masters for what they have of the current height: a claimant, and a new or waiting master, need it. */
export function wantCurrentHeight(step: CurrentStep): void {
  const message = wantedHeight(step)
  const relay = nextRelay(step, message)
  for (const node of foreignMasters(step.state))
    sendTo(step, node, node === relay ? { ...message, relay: true } : message)
}

export function wantedHeight(step: CurrentStep): WantHeight {
  const { chain, consensus } = step.state
  const height = chain.tip.height + 1
  if (consensus.kind !== 'running' || consensus.height !== height) {
    return { t: 'wantHeight', height, round: 0, has: [], relay: false }
  }
  const acts = [...allVotes(consensus.votes), ...allProposals(consensus.proposals)].slice(-LIMITS.actsNamed)
  const has = acts.map(({ signature }) => step.context.hash(signature))
  return { t: 'wantHeight', height, round: consensus.round, has, relay: false }
}

/** FL2: the master that is asked for the proposals of others. They take turns, and none is asked while the proposer's own copy is on its way. */
function nextRelay(step: CurrentStep, { height, round }: WantHeight): NodeId | undefined {
  const { state } = step
  const turn = proposer(votersNow(state), height as Height, round as Round)
  const movedAt = Math.max(state.peers.delays.arrivingAt, lastMoved(state, [turn])) as Instant
  if (extensionMs(step, state.peers.delays.since, movedAt) > 0) return undefined
  const others = foreignMasters(step.state).filter((node) => state.peers.links.get(node) !== turn)
  const relays = state.peers.relays + 1
  setPeers(step, { relays })
  return others[relays % others.length]
}

/** Sends this node's own grant to every linked node (NW2). */
export function informAll(step: CurrentStep): void {
  const own = step.state.peers.masterships.get(step.state.config.election.cluster)
  if (own === undefined) return
  for (const peer of step.state.peers.links.keys()) sendTo(step, peer, { t: 'inform', credentials: [own.credential] })
}
