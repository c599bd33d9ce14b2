/** PL3: a planned switchover that a master asks for although it delivers, for example to go home. It has the limits of an operator's, and is a trial. */
import { sameToken } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import { askSwitchover } from '../grants/switchover.ts'
import type { RegistryContext, RegistryInput, RegistryStep } from '../messages.ts'
import { carryOut } from '../operators/operator.ts'
import { refuse } from '../refused-request.ts'
import { type FoundedRegistry, type RegistryState, tokenOf } from '../types.ts'
import { failureRefusal } from './decide.ts'
import { withTrial } from './memory.ts'

type Founded = RegistryState & { readonly registry: FoundedRegistry }
type Input = Extract<RegistryInput, { readonly kind: 'switchover' }>

export function switchover(state: Founded, input: Input, context: RegistryContext): RegistryStep {
  const { registry } = state
  const { node: by, token, id, to } = input
  if (registry.master !== by || !sameToken(token, tokenOf(registry))) {
    const why = `epoch ${registry.epoch} belongs to ${registry.master}`
    return refuse(state, input, { code: 'NOT_CURRENT_MASTER', why, retryAfterMs: null })
  }
  const planned = registry.switchover
  if (planned !== null && planned.id !== id) {
    const why = `${planned.by} has planned a switchover: ${planned.why}`
    return refuse(state, input, { code: 'NOT_ELECTABLE', why, retryAfterMs: null })
  }
  const { wallClock } = context
  const waits = failureRefusal(registry, to, { severity: 0, forMs: 0 }, wallClock)
  if (waits !== null) return refuse(state, input, waits)
  const why = input.why.slice(0, LIMITS.operatorTextCharacters)
  const asked = { act: 'switchover', id, to, at: wallClock } as const
  const ruling = askSwitchover(state, asked, { by, why }, context)
  const tried =
    ruling.ruling === 'change' && ruling.registry.status === 'founded'
      ? { ...ruling, registry: withTrial(ruling.registry, to, 0, wallClock) }
      : ruling
  return carryOut(state, input, tried, { by, why, repeated: 'switchover-repeated' })
}
