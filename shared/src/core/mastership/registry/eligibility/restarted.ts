/** RG2: the claim of a process that has only its disk. It may drop no node, so where a grant would, that grant is a recovering one. */

import { sameToken } from '../../../../base/ids.ts'
import type { Claim } from '../../../../formats/statements/types.ts'
import type { Refusal, RegistryContext } from '../messages.ts'
import { freshReport } from '../nodes/cut.ts'
import type { FoundedRegistry, Hearing } from '../types.ts'
import { logIsShort, logRefusal, refusal, saysItMustResync } from './electable.ts'
import { heirs } from './heirs.ts'
import { permissionsInForce } from './permissions.ts'

/** Ends the reason of such a grant in the event log. */
export const RECOVERS_AFTER_RESTART = 'it has restarted, and may lack entries of the sync set'

/** Whether the claim asks for a recovery, or needs one because its process has come back with less log than it had acknowledged (EL6). */
export function needsRecovery(registry: FoundedRegistry, hearing: Hearing, claim: Claim): boolean {
  if (saysItMustResync(hearing, claim.node)) return false
  // A restarted master is current once it has read the logs of its sync set, but those disks may be as old as its own. Its report shows that, where
  // its claim may only have been overtaken.
  const mayBeOld = claim.restarted === true || (claim.evidence.kind === 'own' && logIsShort(hearing, claim.node))
  return claim.recover === true || (mayBeOld && logRefusal(registry, hearing, claim) !== null)
}

/** Why such a claim must wait; null when it need not. */
export function restartRefusal(
  registry: FoundedRegistry,
  hearing: Hearing,
  claim: Claim,
  context: RegistryContext,
): Refusal | null {
  const { policy } = registry
  const { fenced, dataLoss } = permissionsInForce(registry, hearing, context)
  const heir = heirs(registry, hearing, context).find((node) => {
    return node !== claim.node && freshReport(registry, hearing, node, context.now) !== null
  })
  const waits = (why: string) => refusal('NOT_ELECTABLE', `${claim.node} has restarted, and ${why}`, policy.masterTtlMs)
  if (isOvertaken(registry, hearing, claim, context)) return waits('its log has grown since this claim')
  // A current master has read the log of each heir, so none has what it lacks.
  if (heir !== undefined && claim.restarted === true) return waits(`${heir} can take over without a recovery`)
  const needsWord = policy.recovery === 'operator' || (claim.signs === true && claim.fences !== true)
  if (fenced !== null || dataLoss?.node === claim.node || !needsWord) return null
  return waits('waits for the rest of the sync set, or for an operator to confirm that those hosts are fenced')
}

/** EL6: a log grows while a claim is on its way, and a report can arrive first. Then the claim is short, but the node has lost nothing. */
function isOvertaken(registry: FoundedRegistry, hearing: Hearing, claim: Claim, { now }: RegistryContext): boolean {
  const report = freshReport(registry, hearing, claim.node, now)
  if (claim.recover === true || report === null || report.session !== hearing.sessions.get(claim.node)?.id) return false
  // Under a lower token, a complete log may be truncated. Each repeat of the claim would then be short too.
  return report.complete && sameToken(report.token, report.acknowledged.token)
}
