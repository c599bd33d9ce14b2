/** EL8: a planned switchover that the master itself asks for, for example to go home. The same checks apply as for an operator's. */
import { sameToken } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import type { RegistryContext, RegistryInput, RegistryStep } from '../messages.ts'
import { carryOut } from '../operators/operator.ts'
import { refuse } from '../refused-request.ts'
import { type FoundedRegistry, type RegistryState, tokenOf } from '../types.ts'
import { askSwitchover } from './switchover.ts'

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
  const why = input.why.slice(0, LIMITS.operatorTextCharacters)
  const asked = { act: 'switchover', id, to, at: context.wallClock } as const
  const ruling = askSwitchover(state, asked, { by, why }, context)
  return carryOut(state, input, ruling, { by, why, repeated: 'switchover-repeated' })
}
