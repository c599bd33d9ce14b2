/** Invariants of the guard. They are asserted after every step, in production and in tests, and allocate nothing. */
import { compareTokens, sameToken } from '../../../base/ids.ts'
import type { RequiredSet } from '../../../formats/log/types.ts'
import type { GuardSend, GuardStep } from './machine-types.ts'
import type { GuardState, LeadingRole } from './state.ts'

/** The first broken invariant of a step from `before`, as a sentence that names its rule; null when all hold. */
export function brokenGuard(before: GuardState, step: GuardStep): string | null {
  const { state } = step
  return brokenLog(state) ?? brokenRole(state) ?? brokenChange(before, state) ?? brokenOutputs(before, step)
}

function brokenLog({ base, last, spans, knownHeld }: GuardState): string | null {
  if (base.index > last.index) return 'GU3: the log ends below its base'
  if (knownHeld < base.index) return 'GU6: an entry was compacted that is not held'
  if (knownHeld > last.index) return 'GU3: a held entry is gone'
  const open = spans.at(-1)
  if (open === undefined) return last.index === base.index ? null : 'GU3: entries without a span'
  return open.last.index === last.index && open.last.hash === last.hash
    ? null
    : 'GU3: the spans do not end at the last entry'
}

function brokenRole({ role, token, last, knownHeld, policy }: GuardState): string | null {
  if (role.kind !== 'leading') return null
  const { required, reshaping, held, barrier, followers } = role
  if (!sameToken(required.token, token)) return 'RG4: the required set is of another token'
  if (!required.syncSet.includes(policy.self)) return 'RG4: the master is not in its required set'
  if (held > knownHeld || barrier > last.index) return 'GU1: held, or the barrier, is beyond the log'
  for (const { acked } of followers.values()) {
    if (acked.index > last.index) return 'GU1: a follower acknowledges what is not in the log'
  }
  if (required.pending.length > 0 && reshaping?.kind !== 'asked') return 'RG4: a pending addition is not requested'
  if (reshaping?.kind === 'adding' && required.syncSet.includes(reshaping.node))
    return 'RG4: the node that is being added is already in the sync set'
  return null
}

function brokenChange(before: GuardState, { token, knownHeld, role, base }: GuardState): string | null {
  const order = compareTokens(token, before.token)
  if (order < 0) return 'EL5: the promised token fell'
  const forgets = role.kind === 'following' && role.master !== null && role.across && knownHeld === base.index
  if (knownHeld < before.knownHeld && !forgets) return 'GU1: the index that is known to be held fell'
  if (order === 0 && role.kind === 'leading' && before.role.kind === 'leading' && role.held < before.role.held) {
    return 'GU1: the held index fell'
  }
  return null
}

function brokenOutputs(before: GuardState, { state, write, send }: GuardStep): string | null {
  const { role } = state
  let required: RequiredSet | null = before.role.kind === 'leading' ? before.role.required : null
  for (const one of write) {
    if (one.kind === 'required') required = one.required
    if (one.kind === 'truncate' && one.after < before.knownHeld) return 'GU3: truncates below a held index'
  }
  if (role.kind === 'leading' && required !== role.required && !role.required.everyNode)
    return 'RG4: the required set is not on disk'
  for (const one of send) {
    const broken = role.kind === 'leading' ? brokenLeadingSend(role, one) : brokenSend(state, one)
    if (broken !== null) return broken
  }
  return null
}

function brokenLeadingSend(role: LeadingRole, send: GuardSend): string | null {
  if (send.kind === 'released' && send.upTo !== role.held) return 'GU2: releases what is not held'
  if (send.kind !== 'reshape') return null
  if (role.required.everyNode) return 'RG2: asks for a sync set under the token of an earlier process'
  for (const node of send.syncSet) {
    if (!role.required.syncSet.includes(node) && !role.required.pending.includes(node)) {
      return 'RG4: asks for an addition that is not on disk'
    }
  }
  return null
}

function brokenSend({ last }: GuardState, send: GuardSend): string | null {
  if (send.kind === 'released') return 'GU2: releases without leading'
  if (send.kind === 'reshape') return 'RG2: asks for a sync set without leading'
  if (send.kind === 'peer' && send.message.t === 'appendAck' && send.message.durable.index > last.index) {
    return 'GU1: acknowledges an entry that it does not have'
  }
  return null
}
