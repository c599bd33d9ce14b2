/** RG1, RG2: answers a claim, and records the grant if there is one. `claim.ts` decides it. */

import type { Epoch, NodeId, Version } from '../../../../base/ids.ts'
import { stepOf } from '../../../../base/step.ts'
import type { Claim } from '../../../../formats/statements/types.ts'
import { acknowledgedAfterGrant } from '../eligibility/acknowledged.ts'
import { isUnanswered, refuseAndAsk } from '../eligibility/asking.ts'
import { contradicted } from '../eligibility/freeze.ts'
import { ordersAfter } from '../eligibility/orders.ts'
import { pauseAt } from '../eligibility/pause.ts'
import { recoveryAfter } from '../eligibility/recovery.ts'
import type { RegistryContext, RegistryInput, RegistryStep, RegistryWrite } from '../messages.ts'
import { flushReports } from '../nodes/reports.ts'
import { accepted, eventOf } from '../outcome.ts'
import { switchesAfter } from '../planner/limits.ts'
import { memoryAfterGrant } from '../planner/memory.ts'
import { evidenceOf, refuse } from '../refused-request.ts'
import { type FoundedRegistry, type RegistryState, type StoredGrant, tokenOf } from '../types.ts'
import { judgeClaim } from './claim.ts'
import { granted, replacedByGrant } from './granted.ts'
import { switchoverEvents } from './switchover.ts'

type Input<Name extends RegistryInput['kind']> = Extract<RegistryInput, { readonly kind: Name }>
type Founded = RegistryState & { readonly registry: FoundedRegistry }

/** Grants, repeats or refuses a claim (RG2). A claim with a higher token or version than the recorded one also freezes the registry (RG8). */
export function claim(state: Founded, input: Input<'claim'>, context: RegistryContext): RegistryStep {
  const { registry } = state
  const evidence = evidenceOf(input)
  const who = input.claim.node
  const verdict = judgeClaim(registry, state.hearing, input.claim, input.resignation, context)
  if (verdict.kind === 'refuse') {
    if (verdict.refusal.code === 'MASTER_ALIVE') return refuseAndAsk(state, input, verdict.refusal, context.now)
    const step = refuse(state, input, verdict.refusal)
    if (verdict.refusal.code === 'NOT_ELECTABLE') {
      // EL6: the node does not ask again while its log is the same. So the length that it was refused for must outlive this authority.
      const { state: flushed, write, timers } = flushReports(state, context.now, who)
      return { ...step, state: flushed, write, timers }
    }
    return verdict.refusal.code === 'TOKEN_CONFLICT' ? contradicted(step, who, verdict.refusal.why, evidence) : step
  }
  if (verdict.kind === 'repeat') {
    const event = eventOf('grant-repeated', registry, { who, why: 'this claim already holds the epoch', evidence })
    return stepOf(state, { send: [accepted(input.from)], events: [event] })
  }
  // SP1: the new master removes the old one when that lets it vote. One that is quarantined could not take over again.
  const keepsMaster = wantsToKeep(state, input.claim, context) && !registry.bars.includes(registry.master)
  const heirs = registry.syncSet.filter((node) => node !== who && (keepsMaster || node !== registry.master))
  const syncSet = verdict.recovering ? [who] : [who, ...heirs]
  const recovery = verdict.recovering ? recoveryAfter(registry, state.hearing, input.claim) : registry.recovery
  const grant: StoredGrant = {
    generation: registry.generation,
    epoch: (registry.epoch + 1) as Epoch,
    version: (registry.version + 1) as Version,
    node: who,
    syncSet,
    recovering: recovery !== null,
    ...recovery,
    coming: comingAfter(registry, input.claim.coming, syncSet),
    nonce: input.claim.nonce,
    issuedAt: context.wallClock,
    certificate: verdict.claimant.certificate,
  }
  const next: FoundedRegistry = {
    ...registry,
    ...replacedByGrant(grant),
    ...memoryAfterGrant(registry, who, context.wallClock),
    recovery,
    orders: ordersAfter(registry, who),
    pause: pauseAt(registry, context.wallClock),
    switches: switchesAfter(registry, state.hearing, input, context),
  }
  const step = withLogsAfter(granted(state, next, grant, verdict.why, context, evidence), input.claim)
  const planned = switchoverEvents(registry, next, verdict.why)
  return { ...step, send: [accepted(input.from), ...step.send], events: [...step.events, ...planned] }
}

/** A claim is known to be fresh only if it follows the arbiter's question to the master in time (RG3). */
function wantsToKeep({ registry, hearing }: Founded, { keepsMaster }: Claim, { now }: RegistryContext): boolean {
  return keepsMaster === 'yes' || (keepsMaster === 'if-late' && !isUnanswered(registry, hearing, now))
}

/** EL6: the acknowledged log lengths go on to count under the granted token. */
function withLogsAfter(step: RegistryStep, { durableIndex }: Claim): RegistryStep {
  const { registry, hearing } = step.state as Founded
  const acknowledged = acknowledgedAfterGrant(registry, hearing, tokenOf(registry), durableIndex)
  const reports = new Map(hearing.reports)
  const write: RegistryWrite[] = []
  for (const [node, length] of acknowledged) {
    const report = reports.get(node)
    // The log of the master is whole by definition, also when it recovers without one (GU3, RG6).
    const whole = node === registry.master ? { complete: true, resyncs: false } : {}
    if (report !== undefined) reports.set(node, { ...report, acknowledged: length, ...whole })
    write.push({ kind: 'acknowledged', node, acknowledged: length })
  }
  const state = { registry: { ...registry, acknowledged }, hearing: { ...hearing, reports } }
  return { ...step, state, write: [...step.write, ...write] }
}

/** EL7: the standby that the claimant wants to add. One that cannot be added is left out, because it is no reason to refuse a failover. */
function comingAfter(registry: FoundedRegistry, named: NodeId | null, syncSet: readonly NodeId[]): NodeId | null {
  const registered = named === null ? undefined : registry.nodes.get(named)
  if (named === null || registered === undefined || registered.revoked === true || registry.bars.includes(named))
    return null
  return syncSet.includes(named) ? null : named
}
