/** SP2: the directory has chosen the side of a split on which a standby of this cluster lives. The move is a planned switchover that is due at once. */
import { sameToken, type UnixMs, type Version } from '../../../../base/ids.ts'
import { stepOf, unchanged } from '../../../../base/step.ts'
import type { RegistryContext, RegistryInput, RegistryStep } from '../messages.ts'
import { cutOf } from '../nodes/cut.ts'
import { changed, eventOf } from '../outcome.ts'
import type { FoundedRegistry, RegistryState } from '../types.ts'

type Founded = RegistryState & { readonly registry: FoundedRegistry }
type Input = Extract<RegistryInput, { readonly kind: 'move' }>

const BY = 'the control plane'

export function move(state: Founded, { token, to, withinMs, why }: Input, context: RegistryContext): RegistryStep {
  const { switchover: planned, epoch } = state.registry
  // SP3: the directory's answer may be late. What counts is what the master and the standby report now.
  const cut = cutOf(state, context)
  if (
    cut === null ||
    !sameToken(cut.token, token) ||
    !cut.voters.some(({ node, isMaster }) => node === to && !isMaster)
  ) {
    return unchanged(state, { code: 'NOT_ELECTABLE', why: `${to} cannot replace a stranded master` })
  }
  if (planned?.due) return unchanged(state)
  const version = (state.registry.version + 1) as Version
  const { wallClock: at } = context
  const until = (at + withinMs) as UnixMs
  const switchover = { id: `split-${epoch}-${version}`, to, by: BY, why, at, until, due: true, forced: true } as const
  const registry = { ...state.registry, version, switchover }
  const { write, send } = changed(registry)
  const events = [eventOf('side-chosen', registry, { who: BY, why, evidence: { kind: 'switchover', switchover } })]
  if (planned !== null) {
    const evidence = { kind: 'switchover', switchover: planned } as const
    events.push(eventOf('switchover-dropped', registry, { who: planned.by, why, evidence }))
  }
  const timers = [{ name: 'switchover', after: withinMs }] as const
  return stepOf({ ...state, registry }, { write: [write], send: [send], timers, events })
}
