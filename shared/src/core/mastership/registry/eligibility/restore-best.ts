/** RG8: chooses the master and sync set that a restore takes over: those of the highest signed statement that was shown or is recorded. */
import { compareTokens, type NodeId, sameToken, type Token, type Version } from '../../../../base/ids.ts'
import type { Created, KnownGrant, Restore, Shown } from '../types.ts'

/** Most nodes named in one text: the links limit its length. */
const NAMED = 8

export interface Best {
  readonly grant: KnownGrant
  readonly syncSet: readonly NodeId[]
  /** The registry's version at which this sync set was recorded. */
  readonly version: Version
  /** Why a newer master or sync set may exist; null: none can. */
  readonly doubt: string | null
  /** RG13: the nodes whose lost disks make the cluster recover, if nothing else is in doubt. */
  readonly emptied: readonly NodeId[]
}

/** Null when no grant was shown and none is recorded. */
export function bestOf(registry: Created): Best | null {
  const { restore } = registry
  if (restore === null) return null
  const shown = grantsIn(restore)
  const grants = registry.status === 'founded' ? [registry.lastGrant, ...shown] : shown
  const grant = grants.reduce<KnownGrant | null>(
    (best, each) => (best !== null && !above(each, best) ? best : each),
    null,
  )
  if (grant === null) return null
  const reshapes = [...restore.shown.values()].flatMap(({ reshape }) => reshape ?? [])
  const at: { syncSet: readonly NodeId[]; version: Version } =
    registry.status === 'founded' && sameToken(registry.lastGrant, grant) && registry.master === grant.node
      ? { syncSet: registry.syncSet, version: registry.syncSetVersion }
      : { syncSet: grant.syncSet, version: grant.version }
  let { syncSet, version } = at
  for (const reshape of reshapes) {
    if (!sameToken(reshape, grant) || reshape.node !== grant.node || reshape.version < version) continue
    // A reshape names the version it changes, and is recorded under the next one.
    syncSet = reshape.syncSet
    version = (reshape.version + 1) as Version
  }
  const conflict = doubtAbout(grant, grants, reshapes) ?? foundedTwice(restore, grant)
  // The disk of each may hold a higher grant, or has held one.
  const silent = syncSet.filter((node) => !provesGrant(restore.shown.get(node)))
  const waits = silent.length === 0 ? null : `restore in progress: waiting for the grants of ${named(silent)}`
  const hasAnswered = (node: NodeId) => restore.shown.get(node)?.memory !== undefined
  // Any node may have been master unseen. Witnesses rule that out only if every voter is one, and none may lie.
  const mayBeHidden = [...restore.shown.values()].some(({ memory }) => memory?.toleratesFaults)
  const suspects = mayBeHidden ? withoutProof(restore) : silent
  const emptied = conflict === null && silent.every(hasAnswered) ? suspects : []
  return { grant, syncSet, version, doubt: conflict ?? waits, emptied }
}

/**
 * RG13: the nodes that may have been master unseen on a disk that is lost, while no other member could tell. They stop a restore.
 *
 * In a network of one member, two histories leave the same disks: the standby has lost its disk; or it took over while the master was away,
 * acknowledged blocks alone, and then lost its disk. Going on from the master's log is right in the first, and gives up those blocks in the
 * second. Only other members can tell the two apart, because they would have seen the later token. So a recovery beside an emptied node
 * needs the witnesses of a node whose log counts. It is not enough to look at the sync set: the registry may have recorded an addition of
 * which its master never heard.
 */
export function unwitnessed(restore: Restore, { syncSet, emptied }: Best): readonly NodeId[] {
  const intact = syncSet.filter((node) => !emptied.includes(node))
  const asked = emptied.length > 0 && intact.length > 0 ? intact : [...restore.shown.keys()]
  return asked.some((node) => restore.shown.get(node)?.memory?.hasWitnesses) ? [] : withoutProof(restore)
}

function withoutProof({ shown }: Restore): readonly NodeId[] {
  return [...shown.keys()].filter((node) => !provesGrant(shown.get(node)))
}

function provesGrant(shown: Shown | undefined): boolean {
  return shown !== undefined && shown.grant !== null && shown.memory?.hearsay === undefined
}

/** What a restore still waits for; null when no restore is in progress. */
export function restoreWaits(registry: Created): string | null {
  if (registry.restore === null) return null
  const awaited = registry.offer === undefined ? [] : unanswered(registry, registry.restore)
  if (awaited.length > 0) return `restore in progress: waiting for ${named(awaited)}`
  return bestOf(registry)?.doubt ?? 'restore in progress: no node has shown a grant'
}

/**
 * RG13: the nodes that the registry or any node knows, and that have not answered. The sync set is not enough: the earlier registry may have granted any
 * of them. A revoked node counts as fenced.
 */
export function unanswered({ nodes }: Created, { shown, only }: Restore): readonly NodeId[] {
  const listed = [...shown.values()].flatMap(({ memory }) => memory?.nodes ?? [])
  const known = only ?? [...new Set([...nodes.keys(), ...listed])]
  return known.filter((node) => !shown.has(node) && nodes.get(node)?.revoked !== true).sort()
}

export function named(nodes: readonly NodeId[]): string {
  return (nodes.length > NAMED ? [...nodes.slice(0, NAMED), `${nodes.length - NAMED} more`] : nodes).join(', ')
}

/** An empty registry has granted epoch 1 to a founder with an empty disk, which lacks the log of the first epoch 1. */
function foundedTwice({ shown }: Restore, best: KnownGrant): string | null {
  const nonces = [...shown.values()].flatMap(({ grant }) =>
    grant !== null && sameToken(grant, best) ? grant.nonce : [],
  )
  return new Set(nonces).size > 1 ? `restore in progress: one token was granted to ${best.node} twice` : null
}

/** Compares by token, then by version. */
function above(a: KnownGrant, b: KnownGrant): boolean {
  return (compareTokens(a, b) || a.version - b.version) > 0
}

function grantsIn(restore: Restore): readonly KnownGrant[] {
  const shown = [...restore.shown.values()].flatMap(({ grant }) => grant ?? [])
  return restore.elsewhere === null ? shown : [...shown, restore.elsewhere]
}

function doubtAbout(best: KnownGrant, grants: readonly KnownGrant[], reshapes: readonly Token[]): string | null {
  const rival = grants.find((grant) => sameToken(grant, best) && grant.node !== best.node)
  if (rival !== undefined) return `restore in progress: one token was granted to both ${best.node} and ${rival.node}`
  if (reshapes.some((reshape) => compareTokens(reshape, best) > 0)) {
    return 'restore in progress: a node has shown a reshape, but no node has shown the grant it belongs to'
  }
  return null
}
