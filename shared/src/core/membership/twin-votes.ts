/**
 * ID9: decides whether a process that was refused because of a twin must end. A voter that has a link with the other process refuses this one, so the
 * voters that have this one are counted against those that refuse it. The authority has one vote, each node of this cluster has one, and each other
 * cluster has one, however many nodes it has. So a single liar cannot end a process that others know.
 */
import type { ClusterId, NodeId } from '../../base/ids.ts'

export interface VotingNode {
  readonly node: NodeId
  readonly cluster: ClusterId
}
export type Voter = VotingNode | 'authority'

/** True also when the votes are equal. */
export function outvoted(own: ClusterId, having: readonly Voter[], refusing: readonly Voter[]): boolean {
  const inFavour = new Set(having.map((voter) => voiceOf(own, voter)))
  const against = new Set(refusing.map((voter) => voiceOf(own, voter)))
  const only = [...against].filter((voice) => !inFavour.has(voice))
  return only.length >= inFavour.size
}

function voiceOf(own: ClusterId, voter: Voter): string {
  if (voter === 'authority') return voter
  return voter.cluster === own ? `node ${voter.node}` : `cluster ${voter.cluster}`
}
