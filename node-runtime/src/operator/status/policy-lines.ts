/** PO6: the policy of each cluster whose owner has changed it, and the nodes that lack it. */
import { describeLag, describePolicy } from '@baton/shared/formats/genesis/cluster-policy'
import type { NodeStatus } from '../../api/node-service.ts'

export function policyLines(statuses: readonly NodeStatus[]): readonly string[] {
  const numberOf = ({ policy }: NodeStatus) => policy?.number ?? 0
  return [...Map.groupBy(statuses, ({ cluster }) => cluster)].flatMap(([cluster, nodes]) => {
    const newest = nodes.reduce((a, b) => (numberOf(b) > numberOf(a) ? b : a)).policy
    if (newest === undefined || newest.number === 0) return []
    const behind = nodes.filter((node) => numberOf(node) < newest.number)
    return [
      `${cluster}  policy ${newest.number}: ${describePolicy(newest)}`,
      ...behind.map(({ node, policy }) => describeLag(node, policy?.number ?? null)),
    ]
  })
}
