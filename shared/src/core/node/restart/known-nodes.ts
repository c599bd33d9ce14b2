/** RG2: the nodes that a restarted process must ask if it reaches no arbiter. */

import { compareTokens, type NodeId } from '../../../base/ids.ts'
import type { RequiredSet } from '../../../formats/log/types.ts'
import { type CurrentStep, setRestart } from '../current-step.ts'
import { type CoreNodeConfig, knownNodes, type NodeState } from '../state.ts'
import type { StoredNode } from '../store.ts'

/**
 * A new data folder has no list, nor has one from before 0.3.0. It names its master, and the sync set if the node has led. The arbiter nodes are
 * known from the start, so that even the first copy of a disk has them.
 */
export function storedNodes(
  { nodes, own, required }: Omit<StoredNode, 'entries'>,
  { election, arbiterNodes = [] }: CoreNodeConfig,
): readonly NodeId[] {
  const named = [...(own === null ? [] : [own.node]), ...(required?.syncSet ?? []), ...(required?.pending ?? [])]
  return nodes ?? [...new Set([...named, ...arbiterNodes])].filter((node) => node !== election.node)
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
  if (nodes.length !== before.length || nodes.some((node) => !before.includes(node))) storeNodes(step, nodes)
}

/** A process calls this at its start too. `storedNodes` may have derived the list from the master's name, which the next switch replaces. */
export function storeNodes(step: CurrentStep, nodes = step.state.restart.nodes): void {
  setRestart(step, { nodes })
  step.write.push({ kind: 'nodes', nodes })
}

/** The required set of a master that resumes by its disk. It contains the sync set, unless all that were asked have forgotten a node. */
export function everyNode(state: NodeState, { token, version, syncSet, pending }: RequiredSet): RequiredSet {
  const nodes = new Set([...syncSet, ...pending, ...knownNodes(state)])
  return { token, version, syncSet: [...nodes], pending: [], everyNode: true }
}

/** Whether a master that resumes, and does not lead yet, knows of a node that it does not require. */
export function knowsMoreNodes(state: NodeState): boolean {
  const { role } = state.guard
  if (role.kind !== 'returning' || !role.required.everyNode) return false
  return knownNodes(state).some((node) => !role.required.syncSet.includes(node))
}

/** The known and the linked nodes that have not told this process yet that they have no higher token. One with an empty log cannot tell. */
export function unheardNodes(state: NodeState): readonly NodeId[] {
  const { election, guard } = state
  const linked = [...election.peers.keys()].filter((node) => !election.revoked.has(node))
  return [...new Set([...knownNodes(state), ...linked])].filter((node) => {
    const said = election.peers.get(node)?.heartbeat
    return said == null || said.durableIndex === 0 || compareTokens(said.token, guard.token) > 0
  })
}
