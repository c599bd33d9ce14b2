/** RG8: chooses the master and sync set that a restore takes over: those of the highest signed statement that was shown or is recorded. */
import { compareTokens, type NodeId, sameToken, type Token, type Version } from '../../../../base/ids.ts'
import type { Created, KnownGrant, Restore } from '../types.ts'

/** Most nodes named in one text: the links limit its length. */
const NAMED = 8

export interface Best {
  readonly grant: KnownGrant
  readonly syncSet: readonly NodeId[]
  /** The registry's version at which this sync set was recorded. */
  readonly version: Version
  /** Why a newer master or sync set may exist; null: none can. */
  readonly doubt: string | null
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
  return { grant, syncSet, version, doubt: doubtAbout(grant, grants, reshapes) ?? missing(restore, syncSet) }
}

/** What a restore still waits for; null when no restore is in progress. */
export function restoreWaits(registry: Created): string | null {
  if (registry.restore === null) return null
  return bestOf(registry)?.doubt ?? 'restore in progress: no node has shown a grant'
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

/** Waits for each node of the sync set that has shown no grant: its disk may hold a higher one. */
function missing(restore: Restore, syncSet: readonly NodeId[]): string | null {
  const silent = syncSet.filter((node) => (restore.shown.get(node)?.grant ?? null) === null)
  if (silent.length === 0) return null
  const names = silent.length > NAMED ? [...silent.slice(0, NAMED), `${silent.length - NAMED} more`] : silent
  return `restore in progress: waiting for the grants of ${names.join(', ')}`
}
