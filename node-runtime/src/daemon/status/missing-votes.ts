/** Which members do not vote, and why, as far as one node can see it. */

import type { ClusterId } from '@baton/shared/base/ids'
import { faultsTolerated, quorum } from '@baton/shared/base/quorum'
import type { RunningState } from '@baton/shared/core/chain/consensus/types'
import { awaited } from '@baton/shared/core/mastership/guard/returning'
import { isLeading, type NodeState } from '@baton/shared/core/node/state'
import { votersNow } from '@baton/shared/core/node/voters'
import type { MissingVote } from '../../api/node-service.ts'
import { needsEveryNode } from './wait.ts'

/**
 * A master sees the votes of the running height. Other nodes see only links and grants, so they name a recovering member only if the silent ones do
 * not explain why the chain has stalled: its recovery may have ended.
 */
export function missingVotes(state: NodeState): readonly MissingVote[] {
  const { consensus } = state
  const voters = votersNow(state)
  const missing = (whyOf: (cluster: ClusterId) => string | null): readonly MissingVote[] =>
    voters.flatMap((cluster) => {
      const why = whyOf(cluster)
      return why === null ? [] : [{ cluster, why }]
    })
  if (consensus.kind === 'running') return missing((cluster) => silence(state, consensus, cluster))
  const gone = missing((cluster) => absence(state, cluster))
  if (gone.length > faultsTolerated(voters.length)) return gone
  return missing((cluster) => absence(state, cluster) ?? recovery(state, cluster))
}

/** `3 of 4 votes are needed, c2 and c3 do not vote: c2 has no master; c3 recovers` */
export function explainMissing(clusters: number, missing: readonly MissingVote[]): string {
  const needed = `${quorum(clusters)} of ${clusters} votes are needed`
  if (missing.length === 0) return `${needed}, and this node does not see which are missing`
  const names = missing.map(({ cluster }) => cluster)
  const who = names.length === 1 ? `${names[0]} does` : `${names.slice(0, -1).join(', ')} and ${names.at(-1)} do`
  const more = missing.length > faultsTolerated(clusters) ? '' : '. This node does not see which others are missing'
  return `${needed}, ${who} not vote: ${missing.map(({ cluster, why }) => `${cluster} ${why}`).join('; ')}${more}`
}

/** Null if the cluster has voted in the running round and its master is still connected. */
function silence(state: NodeState, { votes, round }: RunningState, cluster: ClusterId): string | null {
  const gone = absence(state, cluster) ?? ownTrouble(state, cluster)
  if (gone !== null) return gone
  const heard = votes.heard[votes.roster.positions.get(cluster) ?? -1]
  if (heard !== undefined && heard >= round) return null
  return (
    recovery(state, cluster) ??
    `has the master ${state.peers.masterships.get(cluster)?.node}, which is connected but silent`
  )
}

/** Why the cluster has no master that this node reaches, or null. */
function absence(state: NodeState, cluster: ClusterId): string | null {
  const { config } = state
  const { masterships, links } = state.peers
  const master = masterships.get(cluster)?.node
  if (master === undefined) return 'has no master yet'
  if (master === config.election.node) return isLeading(state) ? null : ownTrouble(state, cluster)
  if (links.has(master)) return null
  return [...links.values()].includes(cluster) || cluster === config.election.cluster
    ? `has no master (${master} is out of reach)`
    : 'has no node in reach'
}

function ownTrouble(state: NodeState, cluster: ClusterId): string | null {
  const { config, guard, recovery } = state
  if (cluster !== config.election.cluster) return null
  if (recovery !== null) return 'recovers'
  if (guard.role.kind === 'returning') {
    const logs = awaited(guard).join(', ')
    return `has a restarted master, which waits for ${logs === '' ? 'other clusters' : `the log of ${logs}`}`
  }
  if (guard.role.kind !== 'leading' || guard.role.unheldSince === null) return null
  return needsEveryNode(state)
    ? 'has a restarted master, which waits for every node of its cluster'
    : 'waits for its standby, which does not acknowledge log entries'
}

function recovery({ peers: { masterships } }: NodeState, cluster: ClusterId): string | null {
  return masterships.get(cluster)?.recovering === true ? 'recovers' : null
}
