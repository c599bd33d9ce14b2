/** SP2: the directory has chosen the side of a split on which a standby of this cluster lives. The move is a planned switchover that is due at once. */
import { sameToken } from '../../../../base/ids.ts'
import { unchanged } from '../../../../base/step.ts'
import type { RegistryContext, RegistryInput, RegistryStep } from '../messages.ts'
import { cutOf, successorsOf } from '../nodes/cut.ts'
import type { FoundedRegistry, RegistryState } from '../types.ts'
import { forceMove } from './forced-move.ts'

type Founded = RegistryState & { readonly registry: FoundedRegistry }
type Input = Extract<RegistryInput, { readonly kind: 'move' }>

export function move(state: Founded, { token, to, withinMs, why }: Input, context: RegistryContext): RegistryStep {
  // SP3: the directory's answer may be late. What counts is what the master and the standby report now.
  const cut = cutOf(state, context)
  if (
    cut === null ||
    !sameToken(cut.token, token) ||
    !cut.voters.some(({ node, isMaster }) => node === to && !isMaster)
  ) {
    return unchanged(state, { code: 'NOT_ELECTABLE', why: `${to} cannot replace a stranded master` })
  }
  if (state.registry.switchover?.due) return unchanged(state)
  // The next master is stranded too, so the directory then names the next step.
  const first = successorsOf(state.registry, state.hearing, context).get(to)!
  return forceMove(state, { cause: 'split', to: first, why, withinMs }, context.wallClock)
}
