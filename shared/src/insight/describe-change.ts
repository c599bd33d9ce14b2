/** A change of the members in one line, for logs and events. */
import { unreachable } from '../base/assert.ts'
import type { Change, ExecutedChange } from '../formats/members/change.ts'

export function describeChange({ change, height }: ExecutedChange): string {
  return `change ${change.number} of the members, in block ${height}: ${describeEffect(change.what)}`
}

export function describeEffect(what: Change['what']): string {
  switch (what.kind) {
    case 'admit':
      return `${what.member.cluster} is admitted as an observer`
    case 'promote':
      return `${what.cluster} may vote as soon as it has caught up`
    case 'activate':
      return `${what.cluster} votes`
    case 'remove':
      return `${what.cluster} ${what.reason === 'leaves' ? 'leaves' : 'is ejected'}`
    case 'policy':
      return 'the network has a new policy'
    case 'claim-owner':
      return `the owner key of ${what.cluster} is said to be lost, and ${what.key} can replace it unless the owner objects`
    case 'keep-owner':
      return `the owner of ${what.cluster} has objected, and keeps its key`
    case 'replace-owner':
      return `the owner key of ${what.cluster} is replaced`
    default:
      return unreachable(what)
  }
}
