/** The master's requests: changes of the sync set (RG4) and "am I still master?" (RG7). */
import type { NodeId } from '../../../../base/ids.ts'
import { sameToken, type Version } from '../../../../base/ids.ts'
import { stepOf } from '../../../../base/step.ts'
import type { RegistryContext, RegistryInput, RegistryStep } from '../messages.ts'
import { accepted, changed, eventOf, masterActed } from '../outcome.ts'
import { evidenceOf, refuse } from '../refused-request.ts'
import { type FoundedRegistry, type RegistryState, tokenOf } from '../types.ts'
import { judgeReshape } from './reshape.ts'

type Input<Name extends RegistryInput['kind']> = Extract<RegistryInput, { readonly kind: Name }>
type Founded = RegistryState & { readonly registry: FoundedRegistry }

/** Changes the sync set as the master's signed statement says (RG4). `reshape.ts` decides whether it may. */
export function reshape(state: Founded, input: Input<'reshape'>, context: RegistryContext): RegistryStep {
  const { registry } = state
  const who = input.reshape.node
  const evidence = evidenceOf(input)
  const verdict = judgeReshape(registry, input.reshape)
  if (verdict.kind === 'refuse') return refuse(state, input, verdict.refusal)
  if (verdict.kind === 'repeat') {
    const event = eventOf('reshape-repeated', registry, {
      who,
      why: 'the sync set is already the requested one',
      evidence,
    })
    return stepOf(state, { send: [accepted(input.from)], events: [event] })
  }
  const { syncSet } = input.reshape
  const arrived = registry.coming !== null && syncSet.includes(registry.coming)
  const next: FoundedRegistry = {
    ...registry,
    version: (registry.version + 1) as Version,
    syncSet,
    syncSetVersion: (registry.version + 1) as Version,
    coming: arrived ? null : registry.coming,
    reshape: input.statement,
  }
  const { write, send } = changed(next)
  const statement = {
    kind: 'reshape',
    token: tokenOf(next),
    version: next.version,
    statement: input.statement,
  } as const
  return stepOf(masterActed({ ...state, registry: next }, context.now), {
    write: [statement, write],
    send: [accepted(input.from), send],
    events: [eventOf('reshaped', next, { who, why: describeReshape(registry.syncSet, syncSet), evidence })],
  })
}

/** Programs know one kind of event for every change of the sync set, so its words say which way it went. */
function describeReshape(before: readonly NodeId[], after: readonly NodeId[]): string {
  const lost = before.filter((node) => !after.includes(node))
  const gained = after.filter((node) => !before.includes(node))
  const said = [
    ...lost.map((node) => `standby lost: ${node} has left the sync set`),
    ...gained.map((node) => `standby gained: ${node} has joined the sync set`),
    ...(after.length === 1 ? ['the master is alone'] : []),
  ]
  return said.join('; ') || 'the sync set has the same nodes'
}

/** RG7: answers "am I still master?" with a write, because an instance of the authority that was replaced can still read, but not write. */
export function confirm(state: Founded, input: Input<'confirm'>, context: RegistryContext): RegistryStep {
  const { registry } = state
  const who = input.node
  const evidence = evidenceOf(input)
  if (registry.master !== who || !sameToken(input.token, tokenOf(registry))) {
    const why = `epoch ${registry.epoch} belongs to ${registry.master}`
    return refuse(state, input, { code: 'NOT_CURRENT_MASTER', why, retryAfterMs: null })
  }
  return stepOf(masterActed(state, context.now), {
    write: [{ kind: 'confirmed', node: who, token: input.token, at: context.wallClock }],
    send: [accepted(input.from)],
    events: [eventOf('confirmed', registry, { who, why: 'it holds this epoch', evidence })],
  })
}
