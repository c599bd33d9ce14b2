/**
 * RG2: a disk may be an older copy of itself. So a process that has only its disk may drop no node: it reads every log that counts, or its
 * cluster recovers. This machine takes a process from its start until it is current. SPEC.md has the argument.
 */

import { assert } from '../../../base/assert.ts'
import type { Token } from '../../../base/ids.ts'
import { type CurrentStep, setRestart } from '../current-step.ts'
import { awaitStream, awaitToken, copyLog } from './follower.ts'
import { beginReading, checkActs, executeBlocks, hearWitness, readLogs } from './master.ts'
import type { Restart, RestartInput, Verdict } from './types.ts'

type PhaseName = Restart['kind']
type InputName = RestartInput['kind']
type Cell<Phase extends PhaseName, Name extends InputName> = (
  step: CurrentStep,
  phase: Extract<Restart, { readonly kind: Phase }>,
  input: Extract<RestartInput, { readonly kind: Name }>,
) => Restart | Verdict

const stays = <Phase extends Restart>(_: CurrentStep, phase: Phase): Phase => phase
/** After a power cut, the other masters answer before they know all that their own clusters have kept. So this one asks again before it votes. */
const becomesCurrent = ({ state }: CurrentStep, phase: Restart, { token }: { readonly token: Token }): Restart =>
  (phase.kind === 'executing' ? phase.isWitnessed : token.epoch === 1)
    ? { kind: 'current' }
    : { kind: 'current', unwitnessed: { token, tip: state.chain.tip.height } }
/**
 * A master that has resumed by its disk gets its next epoch soon, and has learned nothing by that. Nor has a cluster without any block heard another member:
 * it may have been founded again.
 */
const leadsAgain: Cell<'current', 'led'> = ({ state }, phase, { token }) => {
  const { tip } = phase.unwitnessed ?? { tip: 0 }
  return tip === state.chain.tip.height ? { ...phase, unwitnessed: { token, tip } } : phase
}
/** A master that resumed by its disk was never told the highest token. */
const asksAgain = (): Restart => ({ kind: 'asking' })
const never = (_: CurrentStep, phase: Restart, input: RestartInput): Restart => {
  assert(false, `RG2: ${input.kind} in phase ${phase.kind}`)
}

const FOLLOWER = { return: beginReading, led: becomesCurrent, deposed: never, acts: stays } as const
const MASTER = { return: beginReading, led: becomesCurrent, deposed: asksAgain, heartbeat: stays } as const

/** The handler of each input in each phase. The compiler rejects a missing one. */
const TRANSITIONS: { readonly [Phase in PhaseName]: { readonly [Name in InputName]: Cell<Phase, Name> } } = {
  asking: { ...FOLLOWER, heartbeat: stays, look: awaitToken },
  attaching: { ...FOLLOWER, heartbeat: awaitStream, look: stays },
  copying: { ...FOLLOWER, heartbeat: awaitStream, look: copyLog },
  reading: { ...MASTER, acts: stays, look: readLogs },
  checking: { ...MASTER, acts: hearWitness, look: checkActs },
  executing: { ...MASTER, acts: stays, look: executeBlocks },
  current: { return: never, led: leadsAgain, deposed: never, heartbeat: stays, acts: stays, look: stays },
}

/** Only `look` can give a verdict. It goes on until a phase has to wait. */
export function runRestart(step: CurrentStep, input: RestartInput): Verdict | null {
  const { phase } = step.state.restart
  const cell = TRANSITIONS[phase.kind][input.kind] as Cell<PhaseName, InputName>
  const next = cell(step, phase, input)
  if (next.kind === 'lead' || next.kind === 'giveUp') return next
  if (next !== phase) setRestart(step, { phase: next })
  return input.kind === 'look' && next.kind !== phase.kind ? runRestart(step, input) : null
}
