/** What a node says about the members of its network. */

import type { ClusterId } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import type { ChainState } from '@baton/shared/core/chain/chain'
import { memberIn, newestSet, setAt } from '@baton/shared/formats/members/member-list'
import type { MembersStatus } from '../../api/node-service.ts'
import type { Node } from '../node.ts'

type Chain = Pick<ChainState, 'members' | 'tip'>

export function membersStatus({ members, tip }: Chain): MembersStatus {
  const { number, voters, observers, everyone } = setAt(members, tip.height + 1)
  const former = everyone.flatMap(({ cluster, standing }) => (standing === 'former' ? [cluster] : []))
  return { number, voters, observers, former }
}

export function watchOwnerKey({ state, config, alert }: Node): void {
  alert('owner-key-claimed', () => claimAlert(state().chain, config.cluster))
}

/** MB63: an owner can object only to a claim that it knows of. */
function claimAlert({ members }: Pick<Chain, 'members'>, cluster: ClusterId): string | null {
  const claim = memberIn(newestSet(members), cluster)?.claim ?? null
  if (claim === null) return null
  const from = isoDate(claim.notBefore)
  return `the other members have agreed that the owner key of ${cluster} is lost, and that ${claim.key} can replace it from ${from} on. If that is wrong, the owner must run baton owner object`
}
