/** What the facts of an overview say about a node or its cluster. */

import { LIMITS } from '../base/limits.ts'
import { type ClusterFacts, hasAlert, type NodeFacts, reachEachOther } from './overview.ts'
import type { Found } from './problem.ts'

/** The registry keeps nodes that were taken out of service. */
export function isRetired(node: NodeFacts): boolean {
  return node.up ? runsRevoked(node) : node.bar?.evicted === true || node.obstacles.includes('revoked')
}

/** ID8: every peer refuses it, so its missing links say nothing about the network. A revoked master keeps its links. */
export function runsRevoked(node: NodeFacts): boolean {
  return node.up && node.role !== 'master' && (node.obstacles.includes('revoked') || hasAlert(node, 'revoked'))
}

/** Without the retired nodes. */
export function nodesOf(clusters: readonly ClusterFacts[]): readonly NodeFacts[] {
  return clusters.flatMap(({ nodes }) => nodes).filter((node) => !isRetired(node))
}

/** RC5: the silent nodes that may still have logs and blocks. An evicted one has kept them, and may run. */
export function silentHolders(clusters: readonly ClusterFacts[]): readonly NodeFacts[] {
  return clusters.flatMap(({ nodes }) => nodes).filter(({ up, obstacles }) => !up && !obstacles.includes('revoked'))
}

/** A node that hangs shows that its host and its site are up. */
export function hasProcess({ up, silence }: NodeFacts): boolean {
  return up || silence === 'hangs'
}

export function unheardOf(nodes: readonly NodeFacts[]): Pick<Found, 'unheard' | 'isDown'> {
  const isDown = nodes.every(({ silence }) => silence === 'refused')
  return { unheard: nodes.map(({ node }) => node), ...(isDown && { isDown }) }
}

export function lags({ up, lag }: NodeFacts): boolean {
  return up && (lag ?? 0) > LIMITS.lagBlocks
}

/** Its lag then says nothing, because it does not know how far the others are. */
export function isCutOff(cluster: ClusterFacts, node: NodeFacts): boolean {
  return missesMaster(cluster, node) || hasAlert(node, 'not-following', 'no-quorum', 'cut-off')
}

/** Both run, and have no link. */
export function missesMaster({ nodes }: ClusterFacts, node: NodeFacts): boolean {
  const master = nodes.find(({ role, up, links }) => role === 'master' && up && links !== undefined)
  return node.up && master !== undefined && !reachEachOther(master, node)
}

export function hasRunningMaster({ nodes }: ClusterFacts): boolean {
  return nodes.some(({ role, up }) => role === 'master' && up)
}

export function hasLostLog({ nodes }: ClusterFacts): boolean {
  if (nodes.some(({ waits }) => waits?.hasNoLog === true)) return true
  const syncSet = nodes.filter(({ role }) => role !== 'ordinary')
  const isShort = (node: NodeFacts) => node.obstacles.includes('log-incomplete') || hasAlert(node, 'resync')
  return syncSet.length > 0 && syncSet.every((node) => node.up && isShort(node))
}
