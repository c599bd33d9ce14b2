/** RG2: the nodes that a restarted process must ask if it reaches no arbiter. */

import { compareTokens, type NodeId } from '../../../ids.ts'
import type { StoredNode } from '../../../ports/node-store.ts'
import type { RequiredSet } from '../../guard/types.ts'
import { type CurrentStep, setRestart } from '../current-step.ts'
import type { NodeState } from '../state.ts'

/** A data folder from before 0.3.0 has no list. It names its master, and the sync set if the node has led. */
export function storedNodes({ nodes, own, required }: StoredNode, self: NodeId): readonly NodeId[] {
  const named = [...(own === null ? [] : [own.node]), ...(required?.syncSet ?? []), ...(required?.pending ?? [])]
  return nodes ?? [...new Set(named)].filter((node) => node !== self)
}

/**
 * Stores the nodes that the registry lists. A restored registry may list fewer, so only a revocation removes a node, once it has left the sync
 * set: it can then never have a held entry that the others lack.
 */
export function keepNodes(step: CurrentStep): void {
  const { election } = step.state
  const { nodes: before } = step.state.restart
  const { view, revoked, config } = election
  if (view === null || view.frozen !== null) return
  const counts = (node: NodeId) => node !== config.node && (!revoked.has(node) || view.syncSet.includes(node))
  const nodes = [...new Set([...before, ...view.members.map(({ node }) => node)])].filter(counts)
  if (nodes.length === before.length && nodes.every((node) => before.includes(node))) return
  setRestart(step, { nodes })
  step.write.push({ kind: 'nodes', nodes })
}

/** The required set of a master that resumes by its disk. It contains the sync set, unless a node has joined since that disk was copied. */
export function everyNode(
  { restart: { nodes } }: NodeState,
  { token, version, syncSet, pending }: RequiredSet,
): RequiredSet {
  return { token, version, syncSet: [...new Set([...syncSet, ...pending, ...nodes])], pending: [], everyNode: true }
}

/** The known and the linked nodes that have not told this process yet that they have no higher token. */
export function unheardNodes({ restart: { nodes }, election, guard }: NodeState): readonly NodeId[] {
  const linked = [...election.peers.keys()].filter((node) => !election.revoked.has(node))
  return [...new Set([...nodes, ...linked])].filter((node) => {
    const said = election.peers.get(node)?.heartbeat
    return said == null || compareTokens(said.token, guard.token) > 0
  })
}
