/** The nodes that may take over when a cluster loses its master. It has its own file, so that the console loads it only with the page of a cluster. */

import type { NodeId } from '../base/ids.ts'
import type { ClusterOutcome } from './cluster-outcome.ts'
import type { ClusterFacts, NodeFacts } from './overview.ts'

/** The likeliest first. A standby that the asked nodes do not hear may only lack the link with them. */
export function possibleSuccessors(
  { source, nodes }: ClusterFacts,
  { master, rivals = [] }: ClusterOutcome,
): readonly NodeId[] {
  const mayRun = ({ role, up, silence, obstacles }: NodeFacts) =>
    role === 'standby' && !up && silence !== 'refused' && obstacles.length === 0
  const unheard = source === 'member' ? nodes.filter(mayRun).map(({ node }) => node) : []
  return [...(master === null ? [] : [master]), ...rivals, ...unheard]
}
