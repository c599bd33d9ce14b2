/** Who is a member, from the answers of several nodes (MB60). */
import type { MembersStatus, NodeStatus } from '../../api/node-service.ts'

/** The newest that a node knows; null: none answers. */
export function membersIn(statuses: readonly NodeStatus[]): MembersStatus | null {
  return statuses.map(({ members }) => members).sort((a, b) => b.number - a.number)[0] ?? null
}

/** None while the members are those of genesis. */
export function membersLines(statuses: readonly NodeStatus[]): readonly string[] {
  const members = membersIn(statuses)
  if (members === null || members.number === 0) return []
  const groups = Object.entries({
    Voters: members.voters,
    Observers: members.observers,
    'Former members': members.former,
  })
  return [
    groups.flatMap(([name, clusters]) => (clusters.length === 0 ? [] : `${name}: ${clusters.join(', ')}.`)).join(' '),
  ]
}
