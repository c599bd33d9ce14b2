/** EL4: the one order in which nodes take over, for the election and for every plan and forecast. Callers filter, and never sort. */

import type { LogIndex, NodeId, SiteId } from '../../base/ids.ts'

/** What is not known counts as equal. */
export interface Candidate {
  readonly node: NodeId
  readonly inSyncSet?: boolean
  readonly durableIndex?: LogIndex
  readonly priority?: number
  readonly site: SiteId | null
}

/** The best first: sync set, longer log, higher priority, the master's site, name. */
export function successors<One extends Candidate>(
  candidates: readonly One[],
  mastersSite: SiteId | null | undefined,
): One[] {
  return candidates.toSorted(
    (a, b) =>
      Number(b.inSyncSet ?? false) - Number(a.inSyncSet ?? false) ||
      (b.durableIndex ?? 0) - (a.durableIndex ?? 0) ||
      (b.priority ?? 0) - (a.priority ?? 0) ||
      Number(b.site === mastersSite) - Number(a.site === mastersSite) ||
      (a.node < b.node ? -1 : a.node > b.node ? 1 : 0),
  )
}

/** A candidate waits only for better ones that it reaches. So these claim at the same time, and the first claim wins. @param ordered the best first */
export function firstClaimants<One>(ordered: readonly One[], areLinked: (a: One, b: One) => boolean): One[] {
  return ordered.filter((one, at) => !ordered.slice(0, at).some((better) => areLinked(better, one)))
}
