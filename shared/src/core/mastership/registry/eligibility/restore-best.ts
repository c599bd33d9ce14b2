/** RG8: chooses the master and sync set that a restore takes over: those of the highest signed statement that was shown or is recorded. */
import { compareTokens, type NodeId, sameToken, type Version } from '../../../../base/ids.ts'
import type { Created, KnownGrant, Restore, Shown } from '../types.ts'

/** Most nodes named in one text: the links limit its length. */
const NAMED = 8

export interface Best {
  readonly grant: KnownGrant
  readonly syncSet: readonly NodeId[]
  /** The registry's version at which this sync set was recorded. */
  readonly version: Version
  /** The nodes that cannot speak for their disks. Each may have been master after this grant. */
  readonly lost: readonly NodeId[]
  /** Why no log can be believed; null if nothing speaks against that. */
  readonly conflict: string | null
}

/** Null when no grant is known. The registry can record only a master whose certificate it has. */
export function bestOf(registry: Created, restore: Restore): Best | null {
  const shown = [...restore.shown.values()]
  const grants = grantsIn(registry, restore).sort((a, b) => compareTokens(b, a) || b.version - a.version)
  const grant = grants.find(({ node }) => registry.nodes.has(node))
  if (grant === undefined) return null
  let { syncSet, version } = grant
  if (registry.status === 'founded' && grant === registry.lastGrant) ({ syncSet, syncSetVersion: version } = registry)
  for (const { reshape } of shown) {
    if (!reshape || !sameToken(reshape, grant) || reshape.node !== grant.node || reshape.version < version) continue
    // A reshape names the version it changes, and is recorded under the next one.
    syncSet = reshape.syncSet
    version = (reshape.version + 1) as Version
  }
  // A fenced node outside the sync set has not taken over, unless it was being added, or a disk of the sync set has forgotten that.
  const remembers = syncSet.every((node) => restore.shown.get(node)?.memory?.isCurrent)
  const outside = remembers ? (restore.shown.get(grant.node)?.memory?.pending ?? []) : (restore.fenced ?? [])
  const lost = [...new Set([...syncSet, ...outside, ...restore.shown.keys()])].filter((node) => {
    const one = restore.shown.get(node)
    return !proves(one) || (syncSet.includes(node) && one?.memory?.lacksLog)
  })
  const rival = grants.find(
    (one) => compareTokens(one, grant) >= 0 && (one.node !== grant.node || one.nonce !== grant.nonce),
  )
  const conflict = rival === undefined ? null : `both ${grant.node} and ${rival.node} have a grant that may be the last`
  return { grant, syncSet: syncSet.filter((node) => registry.nodes.has(node)), version, lost, conflict }
}

function grantsIn(registry: Created, { shown, elsewhere }: Restore): KnownGrant[] {
  const recorded = registry.status === 'founded' ? registry.lastGrant : null
  return [recorded, elsewhere, ...[...shown.values()].map(({ grant }) => grant)].filter((grant) => grant !== null)
}

function proves(shown: Shown | undefined): boolean {
  return shown !== undefined && shown.grant !== null && shown.memory?.hearsay === undefined
}

/**
 * RG13: why only an operator can end a restore in which every node has answered; null if it ends by itself.
 *
 * In a network of one member, two histories leave the same disks: the standby has lost its disk; or it took over while the master was away,
 * acknowledged blocks alone, and then lost its disk. Going on from the master's log is right in the first, and gives up those blocks in the
 * second. Only other members can tell the two apart. Without them the registry stays frozen, because a master that runs then goes on voting.
 * It is not enough to look at the sync set: the registry may have recorded an addition of which its master never heard.
 */
export function operatorNeeded(registry: Created, restore: Restore): string | null {
  const best = bestOf(registry, restore)
  const goOn = `Otherwise run baton recovery continue ${registry.cluster}`
  if (best === null) return `No node that answers has its disk. Start one that has. ${goOn}`
  if (best.conflict !== null) return `All nodes answer, but ${best.conflict}. ${goOn}`
  const revoked = best.lost.filter((node) => !restore.shown.has(node))
  if (revoked.length > 0) return awaiting(revoked)
  if (best.lost.length === 0 || [...restore.shown.values()].some(({ memory }) => memory?.hasWitnesses)) return null
  const unknown = `${named(best.lost)} may have been master alone, and no other member could tell. The cause is a lost disk or a doubted grant`
  return `All nodes answer, but ${unknown}. Put a lost disk back. ${goOn}`
}

export function awaiting(nodes: readonly NodeId[]): string {
  return `It waits for ${named(nodes)}. If a host is lost for good, switch it off, and run baton fence ${nodes.slice(0, NAMED).join(' ')}`
}

/** What a restore still waits for; null when no restore is in progress. */
export function restoreWaits(registry: Created): string | null {
  return registry.restore && `restore in progress: waiting for ${named(unanswered(registry, registry.restore))}`
}

/**
 * RG13: the nodes that the registry or any node knows, and that have not answered. The sync set is not enough: the earlier registry may have granted any
 * of them. If no disk knows the nodes, the founder's list does. A revoked node counts as fenced.
 */
export function unanswered(registry: Created, { shown, fenced = [] }: Restore): readonly NodeId[] {
  const { nodes } = registry
  const listed = [...shown.values()].flatMap(({ memory }) => memory?.nodes ?? [])
  const isBlank = registry.status === 'unfounded' && ![...shown.values()].some(proves)
  const known = new Set([...nodes.keys(), ...listed, ...((isBlank && registry.founding?.firstNodes) || [])])
  return [...known].filter((node) => !shown.has(node) && !fenced.includes(node) && !nodes.get(node)?.revoked).sort()
}

export function named(nodes: readonly NodeId[]): string {
  return (nodes.length > NAMED ? [...nodes.slice(0, NAMED), `${nodes.length - NAMED} more`] : nodes).join(', ')
}
