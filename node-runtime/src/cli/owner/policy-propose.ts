/** `baton policy propose`: writes a change of the network's policy for the owners to sign (PO7). */

import { BatonError } from '@baton/shared/base/errors'
import type { SiteId } from '@baton/shared/base/ids'
import type { NetworkPolicy } from '@baton/shared/formats/members/change'
import { newestSet } from '@baton/shared/formats/members/member-list'
import { networkChangeLines } from '../../operator/network/changes/network-policy.ts'
import { readPart } from '../create/genesis-options.ts'
import { type ProposeOptions, proposeChange } from '../members/member-propose.ts'

/** Durations are in ms. */
export interface PolicyProposeOptions extends ProposeOptions {
  readonly heartbeatBlock?: number
  /** False: none. */
  readonly preferredSite?: SiteId | false
  readonly audit?: string
  readonly ownerKeyWait?: number
}

/** @throws BatonError */
export async function policyPropose(options: PolicyProposeOptions): Promise<void> {
  const { heartbeatBlock, preferredSite, audit, ownerKeyWait } = options
  const values = {
    ...(heartbeatBlock === undefined ? {} : { heartbeatBlockMs: heartbeatBlock }),
    ...(audit === undefined ? {} : { audit: readPart('--audit', audit) }),
    ...(ownerKeyWait === undefined ? {} : { ownerKeyWaitMs: ownerKeyWait }),
  }
  await proposeChange((members) => {
    const before = newestSet(members).policy
    const { preferredSite: present, ...others } = before
    const site = preferredSite ?? present ?? false
    const policy: NetworkPolicy = { ...others, ...values, ...(site === false ? {} : { preferredSite: site }) }
    if (networkChangeLines(before, policy).length > 0) return { kind: 'policy', policy }
    throw new BatonError('BAD_REQUEST', 'this change would leave every value as it is', {
      remedy: 'name a new value, such as --heartbeat-block 30s: `baton policy show` has the present ones',
    })
  }, options)
}
