/** Who is a member now, as far as a process knows (MB43). Without a list, it knows only genesis. */

import type { ClusterId, NodeId } from '../../base/ids.ts'
import { type Member, type MemberList, memberIn, newestSet } from '../../formats/members/member-list.ts'

interface Known {
  readonly members?: MemberList
}

/** Null unless the cluster has left or was ejected. */
export function formerMember({ members }: Known, cluster: ClusterId): Member | null {
  const member = members === undefined ? null : memberIn(newestSet(members), cluster)
  return member?.standing === 'former' ? member : null
}

/** One line for people, or null when the cluster is not a former member. */
export function whyFormer(known: Known, cluster: ClusterId): string | null {
  if (formerMember(known, cluster) === null) return null
  for (const { change, height } of known.members?.changes ?? []) {
    if (change.what.kind !== 'remove' || change.what.cluster !== cluster) continue
    const what = change.what.reason === 'leaves' ? 'has left the network' : 'was ejected from the network'
    return `${cluster} ${what} by change ${change.number}, in block ${height}`
  }
  return null
}

/** ID5, MB47: one line for people, or null unless the name on a certificate belongs to another cluster, its `holder`. */
export function whyForeignName(
  holder: ClusterId | null,
  { node, cluster }: { readonly node: NodeId; readonly cluster: ClusterId },
): string | null {
  if (holder === null || holder === cluster) return null
  return `${node} is a node of ${holder}, but this certificate is for ${cluster}`
}

/** Voters and observers. */
export function presentClusters<Cluster extends { readonly cluster: ClusterId }>(
  trust: Known & { readonly clusters: readonly Cluster[] },
): readonly Cluster[] {
  return trust.clusters.filter(({ cluster }) => formerMember(trust, cluster) === null)
}

export function whyUnknown(cluster: string): string {
  return `genesis has no cluster ${cluster}, and no known change admits it`
}
