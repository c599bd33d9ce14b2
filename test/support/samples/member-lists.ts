/** Lists of members for tests of the machines that only read them. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Height } from '@baton/shared/base/ids'
import type { Change } from '@baton/shared/formats/members/change'
import { foundingMembers, type MemberList, nextChange } from '@baton/shared/formats/members/member-list'
import { withChange } from '@baton/shared/formats/members/next-set'
import { GENESIS_HASH, genesisOf } from '../world/network.ts'

/** The founders c1, c2 and so on. */
export function founders(count: number): MemberList {
  return foundingMembers(genesisOf({ clusters: count, nodes: 1 }), GENESIS_HASH)
}

/** The list with a further change, which is in force from a height on. */
export function changed(list: MemberList, what: Change['what'], from: number): MemberList {
  const executed = { change: nextChange(list, what), height: (from - 2) as Height, time: 0, signers: [] }
  const next = withChange(sha256, list, executed)
  if (!next.ok) throw new Error(next.why)
  return next.value
}

/** The cluster with this number observes from a height on. */
export function withObserver(list: MemberList, number: number, from: number): MemberList {
  return changed(list, { kind: 'admit', member: genesisOf({ clusters: number, nodes: 1 }).clusters.at(-1)! }, from)
}

/** An observer votes from a height on. */
export function withVoter(list: MemberList, name: string, from: number): MemberList {
  const cluster = name as ClusterId
  return changed(
    changed(list, { kind: 'promote', cluster, nodeKeys: [] }, from - 2),
    { kind: 'activate', cluster },
    from,
  )
}

export function without(list: MemberList, name: string, from: number): MemberList {
  return changed(list, { kind: 'remove', cluster: name as ClusterId, reason: 'ejected' }, from)
}
