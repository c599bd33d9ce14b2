/** AV5: each member's share of the votes in the last day. */
import { span } from '@baton/shared/core/mastership/registry/operators/explain'
import { type MemberTally, shareOfVotes } from '../../api/availability.ts'
import type { NodeStatus } from '../../api/node-service.ts'

/** By the node that knows most of that day. None if no node knows any of it. */
export function voteShareLines(statuses: readonly NodeStatus[]): readonly string[] {
  const [best] = statuses
    .flatMap(({ node, lastDay }) => (lastDay !== undefined && lastDay.knownMs > 0 ? { node, ...lastDay } : []))
    .sort((a, b) => b.knownMs - a.knownMs)
  if (best === undefined) return []
  const shares = best.members.map(shareOf).join(', ')
  return [`Votes in the last day, of which ${best.node} has seen ${span(best.knownMs)}: ${shares}.`]
}

function shareOf(member: MemberTally): string {
  const outage = member.outageMs >= 1_000 ? ` (out for ${span(member.outageMs)})` : ''
  return `${member.cluster} ${shareOfVotes(member) ?? 'unknown'}${outage}`
}
