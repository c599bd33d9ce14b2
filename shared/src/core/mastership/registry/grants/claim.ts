/** Decides a claim: whether the claimant becomes master (RG1, RG2, RG3, RG6, EL6). */

import { compareTokens, type Epoch, type NodeId, sameToken } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import type { Claim, Resignation } from '../../../../formats/statements/types.ts'
import { isUnanswered } from '../eligibility/asking.ts'
import { electionRefusal, hasWholeLog, logIsShort, logRefusal, refusal } from '../eligibility/electable.ts'
import { unconfirmedRefusal } from '../eligibility/freeze.ts'
import { graceRefusal, masterSessionHasClosed, silenceRefusal } from '../eligibility/hearing.ts'
import { heirs, rescuers } from '../eligibility/heirs.ts'
import { pauseRefusal } from '../eligibility/pause.ts'
import { permissionsInForce } from '../eligibility/permissions.ts'
import { recoveryRefusal } from '../eligibility/recovery.ts'
import { needsRecovery, RECOVERS_AFTER_RESTART, restartRefusal } from '../eligibility/restarted.ts'
import type { Refusal, RegistryContext } from '../messages.ts'
import { settlingRefusal } from '../planner/limits.ts'
import { judgeMove } from '../planner/unfit-master.ts'
import { durabilityRefusal } from '../policy.ts'
import type { FoundedRegistry, Hearing, RegisteredNode } from '../types.ts'

export type ClaimVerdict =
  /** `recovering`: the claimant lacks the logged votes of the previous master, and is alone in the new sync set (RG6). */
  | { readonly kind: 'grant'; readonly claimant: RegisteredNode; readonly recovering: boolean; readonly why: string }
  /** The claim was granted before: a retry after a lost answer (RG1). */
  | { readonly kind: 'repeat' }
  | { readonly kind: 'refuse'; readonly refusal: Refusal }

export function judgeClaim(
  registry: FoundedRegistry,
  hearing: Hearing,
  claim: Claim,
  resignation: Resignation | null,
  context: RegistryContext,
): ClaimVerdict {
  const verdict = judge(registry, hearing, claim, resignation, context)
  if (verdict.kind !== 'refuse' || verdict.refusal.code !== 'NOT_ELECTABLE') return verdict
  // RG2: without STALE, a master would go on under the epoch on its disk.
  const isStale = claim.evidence.kind === 'own' && logIsShort(hearing, claim.node)
  return isStale ? refuse({ ...verdict.refusal, code: 'STALE' }) : verdict
}

function judge(
  registry: FoundedRegistry,
  hearing: Hearing,
  claim: Claim,
  resignation: Resignation | null,
  context: RegistryContext,
): ClaimVerdict {
  const registered = registry.nodes.get(claim.node)
  if (claim.network !== registry.network || claim.cluster !== registry.cluster) {
    return refuse(refusal('STATEMENT_INVALID', `the claim is for ${claim.network}/${claim.cluster}`))
  }
  if (registered === undefined) return refuse(refusal('UNKNOWN_NODE', `${claim.node} has never registered`))
  if (isRepeat(registry, claim)) return { kind: 'repeat' }
  const wrong = tokenRefusal(registry, claim) ?? placeRefusal(registry, claim) ?? durabilityRefusal(registry, claim)
  if (wrong !== null) return refuse(wrong)
  const barred = electionRefusal(
    registry,
    registered,
    context.wallClock,
    barsAgainst(registry, hearing, claim, context),
  )
  // A barred master may continue when no standby takes over (RG9). After this time, a dead standby no longer blocks it.
  if (barred !== null)
    return refuse(isClaimOfMaster(registry, claim) ? { ...barred, retryAfterMs: LIMITS.standbySilentMs } : barred)
  const { dataLoss } = permissionsInForce(registry, hearing, context)
  const judged = override(dataLoss, claim, judgeCase(registry, hearing, claim, resignation, context))
  if ('code' in judged) return refuse(judged)
  const paused = pauseRefusal(registry, claim.node, judged.why, context.wallClock)
  return paused === null ? { kind: 'grant', claimant: registered, ...judged } : refuse(paused)
}

type Grounds = Pick<Extract<ClaimVerdict, { kind: 'grant' }>, 'recovering' | 'why'>

/** Decides the claim of a node that may become master: the grounds for a grant, or a refusal. */
function judgeCase(
  registry: FoundedRegistry,
  hearing: Hearing,
  claim: Claim,
  resignation: Resignation | null,
  context: RegistryContext,
): Grounds | Refusal {
  if (claim.evidence.kind === 'lost') {
    const claimant = { node: claim.node, whole: hasWholeLog(registry, hearing, claim), fences: claim.fences === true }
    const silent = claimant.whole ? 'no node of the sync set' : 'no node with a complete log'
    const why = `${silent}${claimant.fences ? '' : ' and no vote of the cluster'} was heard for recoverAfter`
    return recoveryRefusal(registry, hearing, context, claimant) ?? { recovering: true, why }
  }
  const recovering = needsRecovery(registry, hearing, claim)
  const wrong =
    (recovering ? restartRefusal(registry, hearing, claim, context) : logRefusal(registry, hearing, claim)) ??
    evidenceRefusal(registry, claim, resignation) ??
    (claim.mayBeRemoved && !claim.fences && resignation === null
      ? unconfirmedRefusal(registry, hearing, claim.node, context)
      : null) ??
    settlingRefusal(registry, hearing, { claim, resignation }, context)
  if (wrong !== null) return wrong
  const why = free(registry, hearing, claim, resignation, context)
  if (typeof why !== 'string') return why
  return { recovering, why: recovering ? `${why}; ${RECOVERS_AFTER_RESTART}` : why }
}

/** RG6: grants a refused claim if an operator has accepted the loss of data for this node. The claim must still have `lost` evidence. */
function override(dataLoss: FoundedRegistry['dataLoss'], claim: Claim, judged: Grounds | Refusal): Grounds | Refusal {
  if (!('code' in judged) || dataLoss?.node !== claim.node || claim.evidence.kind !== 'lost') return judged
  return { recovering: true, why: `${dataLoss.by} accepts the loss of data: ${dataLoss.why} (${judged.why})` }
}

/** The bars that count for this claim. A barred master may claim its next epoch, or recover, while no other node can take over (RG9). */
function barsAgainst(
  registry: FoundedRegistry,
  hearing: Hearing,
  claim: Claim,
  context: RegistryContext,
): readonly NodeId[] {
  const others = claim.evidence.kind === 'lost' ? rescuers : heirs
  const goesOn = isClaimOfMaster(registry, claim) && others(registry, hearing, context).length === 0
  return goesOn ? registry.bars.filter((node) => node !== claim.node) : registry.bars
}

function isClaimOfMaster({ master }: FoundedRegistry, { node, evidence }: Claim): boolean {
  return node === master && (evidence.kind === 'own' || evidence.kind === 'lost')
}

/** RG3: why a node of the sync set may take over now, or the refusal while the master counts as alive. */
function free(
  registry: FoundedRegistry,
  hearing: Hearing,
  claim: Claim,
  resignation: Resignation | null,
  context: RegistryContext,
): string | Refusal {
  if (claim.evidence.kind === 'own') return 'the recorded master claims its next epoch'
  if (claim.evidence.kind === 'resigned') {
    return `${registry.master} resigned${resignation?.why === undefined ? '' : `: ${resignation.why}`}`
  }
  if (claim.evidence.kind === 'ordered') return `order ${claim.evidence.order} is active against ${registry.master}`
  if (claim.evidence.kind === 'planned') {
    return `planned by ${registry.switchover?.by}: ${registry.switchover?.why}`
  }
  if (claim.evidence.kind === 'refused' && masterSessionHasClosed(registry, hearing)) {
    return `the session of ${registry.master} has closed, and its host refuses connections`
  }
  const move = judgeMove(registry, hearing, claim, context)
  if (move?.inMs === 0) return move.why
  if (isUnanswered(registry, hearing, context.now)) {
    return graceRefusal(registry, hearing, context.now) ?? `${registry.master} was asked and did not answer`
  }
  const alive = silenceRefusal(registry, hearing, context.now)
  if (alive === null) return `${registry.master} was not heard for masterTtl`
  return move === null ? alive : refusal(alive.code, alive.why, Math.min(move.inMs, alive.retryAfterMs ?? move.inMs))
}

function isRepeat(registry: FoundedRegistry, claim: Claim): boolean {
  return (
    sameToken(claim, registry.lastGrant) && registry.master === claim.node && registry.lastGrant.nonce === claim.nonce
  )
}

/**
 * RG1: the claim must ask for the next epoch and name the recorded version. RG8: a higher token or version is a conflict.
 *
 * The version makes a grant a compare-and-swap against every other change. Take a standby that claims while its master asks to go on
 * without it. Both requests name the same version, so only one is recorded. If it is the removal, the claim is stale, and the standby
 * learns that it may lack entries. If it is the grant, the removal fails, so the old master can hold nothing that the new one lacks. No
 * clock takes part in this, so before a clean grant a wrong suspicion costs a switch, and never an entry.
 */
function tokenRefusal(registry: FoundedRegistry, claim: Claim): Refusal | null {
  const next = { generation: registry.generation, epoch: (registry.epoch + 1) as Epoch }
  const order = compareTokens(claim, next)
  if (order > 0) return refusal('TOKEN_CONFLICT', 'the claim is based on a higher token than the recorded one')
  if (claim.generation === registry.generation && claim.version > registry.version) {
    return refusal(
      'TOKEN_CONFLICT',
      `based on version ${claim.version}, which is above the recorded ${registry.version}`,
    )
  }
  if (claim.version !== registry.version) {
    return refusal('STALE_VERSION', `based on version ${claim.version}, but the recorded one is ${registry.version}`)
  }
  return order < 0 ? refusal('LOWER_TOKEN', 'the epoch was granted before') : null
}

/** RG2, RG6: a node outside the sync set can become master only by a recovery, so its claim must have `lost` evidence. */
function placeRefusal(registry: FoundedRegistry, claim: Claim): Refusal | null {
  if (registry.syncSet.includes(claim.node) || claim.evidence.kind === 'lost') return null
  return refusal('NOT_ELECTABLE', `${claim.node} is not in the sync set`)
}

/** Checks evidence that makes the registry skip RG3. */
function evidenceRefusal(registry: FoundedRegistry, claim: Claim, resignation: Resignation | null): Refusal | null {
  switch (claim.evidence.kind) {
    case 'own':
      return claim.node === registry.master
        ? null
        : refusal('STATEMENT_INVALID', 'only the recorded master can claim with evidence of kind own')
    case 'resigned':
      return resignation !== null &&
        resignation.network === registry.network &&
        resignation.cluster === registry.cluster &&
        resignation.node === registry.master &&
        sameToken(resignation, registry.lastGrant) &&
        resignation.to === claim.node
        ? null
        : refusal(
            'STATEMENT_INVALID',
            'not a resignation of the recorded master under its token in favor of the claimant',
          )
    case 'ordered': {
      const { order } = claim.evidence
      return claim.node !== registry.master && registry.orders.some(({ id }) => id === order)
        ? null
        : refusal('STATEMENT_INVALID', `no order ${order} is active against ${registry.master}`)
    }
    case 'planned': {
      const { switchover } = registry
      return switchover?.due && switchover.id === claim.evidence.switchover && switchover.to === claim.node
        ? null
        : refusal('STATEMENT_INVALID', `no switchover ${claim.evidence.switchover} to ${claim.node} is due`)
    }
    default:
      return null
  }
}

function refuse(refused: Refusal): ClaimVerdict {
  return { kind: 'refuse', refusal: refused }
}
