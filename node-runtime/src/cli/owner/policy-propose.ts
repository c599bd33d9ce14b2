/** `baton policy propose`: writes a change of the network's policy for the owners to sign (PO7). */

import { BatonError } from '@baton/shared/base/errors'
import type { SiteId } from '@baton/shared/base/ids'
import { explainIssues } from '@baton/shared/base/json-text'
import { genesisAuditSchema } from '@baton/shared/formats/genesis/audit'
import type { NetworkPolicy } from '@baton/shared/formats/members/change'
import { newestSet } from '@baton/shared/formats/members/member-list'
import { networkChangeLines } from '../../operator/network/changes/network-policy.ts'
import { readPart } from '../create/genesis-options.ts'
import { proposeChange } from '../members/member-propose.ts'
import type { Options } from './commands.ts'

/** @throws BatonError */
export async function policyPropose(options: Options['policy']['propose']): Promise<void> {
  const { heartbeatBlock, preferredSite, audit, ownerKeyWait } = options
  const values = {
    ...(heartbeatBlock === undefined ? {} : { heartbeatBlockMs: heartbeatBlock }),
    ...(audit === undefined ? {} : { audit: auditIn(audit) }),
    ...(ownerKeyWait === undefined ? {} : { ownerKeyWaitMs: ownerKeyWait }),
  }
  await proposeChange((members) => {
    const before = newestSet(members).policy
    const { preferredSite: present, ...others } = before
    const site = (preferredSite ?? present ?? false) as SiteId | false
    const policy: NetworkPolicy = { ...others, ...values, ...(site === false ? {} : { preferredSite: site }) }
    if (networkChangeLines(before, policy).length > 0) return { kind: 'policy', policy }
    throw new BatonError('BAD_REQUEST', 'this change would leave every value as it is', {
      remedy: 'name a new value, such as --heartbeat-block 30s: `baton policy show` has the present ones',
    })
  }, options)
}

/** A misspelt field would otherwise look like a change that changes nothing. */
function auditIn(file: string): object {
  const audit = readPart('--audit', file)
  const { error } = genesisAuditSchema.safeParse(audit)
  if (error === undefined) return audit
  throw new BatonError('BAD_REQUEST', `--audit ${file} is not valid: ${explainIssues(error)}`)
}
