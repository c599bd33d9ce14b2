/** NW5, PL4: the directory orders a switch. An order that bars the master has a proof, and is always taken. One for missed votes is a move like any other. */
import type { UnixMs } from '../../../../base/ids.ts'
import { stepOf } from '../../../../base/step.ts'
import { judgeOrder, type OrderVerdict, waitingEvents } from '../eligibility/orders.ts'
import type { RegistryContext, RegistryInput, RegistryStep } from '../messages.ts'
import { changed, eventOf } from '../outcome.ts'
import type { FoundedRegistry, RegistryState } from '../types.ts'
import { type Complaint, failureRefusal } from './decide.ts'
import { withFailure } from './memory.ts'

type Founded = RegistryState & { readonly registry: FoundedRegistry }
type Input = Extract<RegistryInput, { readonly kind: 'order' }>

/** The directory counts blocks, and does not say how long they took. */
const MISSED_VOTES: Complaint = { severity: 2, forMs: 0 }

export function order(state: Founded, { id, node, cause, why, bars }: Input, context: RegistryContext): RegistryStep {
  const { registry } = state
  const given = { id, node, cause, why }
  const evidence = { kind: 'order', order: given } as const
  const judged = judgeOrder(registry, given, context.wallClock, { bars })
  const isMove = judged.kind === 'take' && bars === false && node === registry.master
  const verdict = isMove ? planMove(judged.registry, why, context.wallClock) : judged
  if (verdict.kind === 'repeat') return stepOf(state)
  if (verdict.kind === 'refuse') {
    const rejected = { code: verdict.refusal.code, why: verdict.refusal.why }
    return stepOf(state, {
      events: [eventOf('order-refused', registry, { who: node, ...rejected, evidence })],
      rejected,
    })
  }
  const next = { ...state, registry: verdict.registry }
  const { write, send } = changed(next.registry)
  const ordered = eventOf('ordered', next.registry, { who: node, why, evidence })
  return stepOf(next, { write: [write], send: [send], events: [ordered, ...waitingEvents(next, given, context)] })
}

/** Any standby may act on an order, so one that still waits makes the planner refuse it. The errors that the standbys report go on counting. */
function planMove(registry: FoundedRegistry, why: string, wallClock: UnixMs): OrderVerdict {
  for (const node of registry.syncSet) {
    const refusal = node === registry.master ? null : failureRefusal(registry, node, MISSED_VOTES, wallClock)
    if (refusal !== null) return { kind: 'refuse', refusal }
  }
  return { kind: 'take', registry: withFailure(registry, why, MISSED_VOTES.severity, wallClock) }
}
