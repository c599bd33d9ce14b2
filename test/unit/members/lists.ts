/** Lists of members after a few changes. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Height } from '@baton/shared/base/ids'
import type { Change } from '@baton/shared/formats/members/change'
import { type MemberList, nextChange } from '@baton/shared/formats/members/member-list'
import { withChange } from '@baton/shared/formats/members/next-set'
import { clusterNamed, ORIGIN, publicKey } from '../ledger/ledger-network.ts'

export const NEWCOMER = clusterNamed('c0', publicKey(40))
export const C0 = NEWCOMER.cluster
export const ADMIT = { kind: 'admit', member: NEWCOMER } as const
export const PROMOTE = { kind: 'promote', cluster: C0, nodeKeys: [publicKey(41)] } as const
export const eject = (cluster: ClusterId) => ({ kind: 'remove', cluster, reason: 'ejected' }) as const

export function attempt(list: MemberList, what: Change['what'], height: number) {
  return withChange(sha256, list, { change: nextChange(list, what), height: height as Height, time: 0, signers: [] })
}

/** Executes change N at height 10 × N. */
export function after(...whats: Change['what'][]): MemberList {
  return whats.reduce((list, what, at) => {
    const next = attempt(list, what, 10 * (at + 1))
    if (!next.ok) throw new Error(next.why)
    return next.value
  }, ORIGIN.members)
}
