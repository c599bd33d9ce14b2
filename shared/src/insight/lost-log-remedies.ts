/** DG4, RC5: the steps with which the members continue the chain without lost logs, and give up as few blocks as possible. */

import type { ClusterId } from '../base/ids.ts'
import type { Remedy, Step } from '../formats/remedy.ts'
import { nodesOf, silentHolders } from './node-state.ts'
import { alertWith, type ClusterFacts, hasAlert, type NodeFacts, type Overview } from './overview.ts'
import { asFallback } from './prerequisites.ts'
import type { Found, InNetwork, Scene } from './problem.ts'
import {
  act,
  decide,
  names,
  operate,
  RESULTS_PAGE,
  reachControlPlane,
  rebuildNow,
  remedy,
  reviveFirst,
  settle,
} from './steps.ts'

/** AR5: why a restored node has not executed its whole archive. */
export const ARCHIVE_GAP = ['archive-unexecuted', 'archive-empty'] as const

export function continuing(members: readonly ClusterId[]): Found {
  return { continuing: members, commands: members.map((cluster) => operate(cluster, 'recovery continue').command) }
}

export function remedyOfLostLogs({ found, overview, nodes }: Scene<InNetwork>): Remedy {
  const { clusters } = overview
  const down = silentHolders(clusters)
  const gapped = names(nodes.filter((node) => alertWith(node, ...ARCHIVE_GAP)))
  const unmounted = names(nodes.filter((node) => alertWith(node, ...ARCHIVE_GAP)?.cause === 'archive-empty'))
  const reach = (member: ClusterId) => lastBlockIn(clusters.filter(({ cluster }) => cluster === member))
  // RC5: the others can fetch the blocks of a cluster only when it has a master, so the one with the most goes first.
  const members = (found.continuing ?? []).toSorted((a, b) => reach(b) - reach(a))
  const giveUp = [act('fence', names(down)), ...members.map((member) => operate(member, 'recovery continue'))]
  const lastResort = rebuildRestored(clusters, nodes, giveUp) ?? remedy(giveUp)
  const next = learnEpochsFirst(overview, nodes, [...lastResort.steps, ...lastResort.otherwise]) ?? lastResort
  // A node that is down may have the logs and blocks that would be given up.
  const usual = down.length > 0 ? reviveFirst(down, asFallback(next, overview)) : next
  if (gapped.length === 0) return usual
  // AR5: an archive has blocks that would be given up.
  const page = decide('storage/backup.md#after-the-loss-of-every-disk', gapped)
  const without = asFallback(usual, overview)
  if (unmounted.length === 0) return remedy([page], without)
  return remedy([act('fix-files', unmounted), act('restart', unmounted)], [page, ...without])
}

/** MJ1: restored arbiter nodes have forgotten their later epochs. If the control plane shows them one after the recovery, they need a second recovery. */
function learnEpochsFirst(overview: Overview, nodes: readonly NodeFacts[], giveUp: readonly Step[]): Remedy | null {
  const { clusters, controlPlaneUp, noControlPlane } = overview
  const hasArbiterNode = clusters.some(({ arbiters }) => nodes.some(({ node }) => arbiters?.includes(node)))
  if (controlPlaneUp || noControlPlane === true || !hasArbiterNode) return null
  const { steps, otherwise } = reachControlPlane(overview, nodes)
  return remedy(steps, [...otherwise, ...giveUp])
}

/**
 * LE55: a restored node that cannot repeat a certified result cannot recover its cluster. It has no log to lose, and another node has its blocks, so all
 * such nodes are rebuilt at once, after the recovery of the clusters that have all blocks. Null: there is none.
 */
function rebuildRestored(
  clusters: readonly ClusterFacts[],
  nodes: readonly NodeFacts[],
  giveUp: readonly Step[],
): Remedy | null {
  const top = lastBlockIn(clusters)
  const stuck = nodes.filter(
    (node) => differs(node) && hasAlert(node, 'resync') && (node.height ?? top) < top && node.bar === null,
  )
  if (stuck.length === 0) return null
  // RT8: the others may need the word of its master to take its state.
  const hasTop = ({ nodes }: ClusterFacts) => nodes.some((node) => node.height === top && !differs(node))
  const able = clusters.filter(hasTop).map(({ cluster }): string | undefined => cluster)
  const first = giveUp.filter((step) => step.kind !== 'run' || able.includes(step.cluster))
  if (first.some(({ kind }) => kind === 'run')) return remedy(first)
  if (stuck.some((node) => node.isRebuilt && hasAlert(node, 'snapshot-stuck'))) return remedy([RESULTS_PAGE])
  const due = stuck.filter(({ isRebuilt }) => !isRebuilt)
  // A master that recovers without any log has begun a new one, which has no vote yet.
  const begunAnew = nodesOf(clusters.filter((facts) => facts.nodes.some(({ waits }) => waits?.hasNoLog)))
  if (due.some((node) => !alertWith(node, 'log-lost') && !begunAnew.includes(node))) return remedy([RESULTS_PAGE])
  return remedy(due.length === 0 ? [settle(clusters)] : rebuildNow(names(due)), [RESULTS_PAGE])
}

export function differs(node: NodeFacts): boolean {
  return hasAlert(node, 'differs-from-network')
}

/** Of the running nodes that have the network's chain. */
function lastBlockIn(clusters: readonly ClusterFacts[]): number {
  return Math.max(0, ...nodesOf(clusters).map((node) => (node.up && !differs(node) ? (node.height ?? 0) : 0)))
}
