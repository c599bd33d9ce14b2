/** Replays a trace of `spec/majority.qnt` on the real arbiter machines, and compares both states after every step. */
import type { NodeId } from '@baton/shared/base/ids'
import { difference, type Replayed } from '../replay/compare.ts'
import { key, plainStates } from '../replay/itf.ts'
import { again, arrive, ask, giveUp, putBack, recall, restart, wipe } from './actions.ts'
import { REGISTER_STARTS } from './starts.ts'
import type { ArbiterNodes } from './types.ts'
import { comparedOf, registerOf, type SpecAsk, type SpecMessage, type SpecRegister } from './words.ts'

export interface RegisterStep {
  readonly name: string
  readonly node: string
  readonly message: SpecMessage
  readonly ask: SpecAsk
}

export interface RegisterTrace {
  readonly states: readonly { readonly s: SpecRegister; readonly last: RegisterStep }[]
}

export function readRegisterTrace(text: string): RegisterTrace {
  return { states: plainStates(text) as RegisterTrace['states'] }
}

/** `alter` plants a defect: it changes the result of a step. */
export function replayRegister(
  { states }: RegisterTrace,
  alter: (nodes: ArbiterNodes, step: RegisterStep) => ArbiterNodes = (nodes) => nodes,
): Replayed {
  let nodes = REGISTER_STARTS[states[0]!.last.name]!()
  for (const [at, { s, last }] of states.entries()) {
    const where = `step ${at}, ${last.name} ${last.node} ${last.message.kind}`
    try {
      if (at > 0) nodes = alter(perform(nodes, last), last)
    } catch (error) {
      return { steps: at, difference: `${where}: ${(error as Error).message}` }
    }
    const found = difference(comparedOf(s), registerOf(nodes))
    if (found !== null) return { steps: at, difference: `${where}: ${found}` }
  }
  return { steps: states.length, difference: null }
}

function perform(nodes: ArbiterNodes, step: RegisterStep): ArbiterNodes {
  const node = step.node as NodeId
  switch (step.name) {
    case 'arrive':
      return arrive(nodes, key(step.message))
    case 'repeat':
      return arrive(nodes, key(step.message), true)
    case 'ask':
      return ask(nodes, node, step.ask.kind)
    case 'again':
      return again(nodes, node)
    case 'giveUp':
      return giveUp(nodes, node)
    case 'restart':
      return restart(nodes, node)
    case 'wipe':
      return wipe(nodes, node)
    case 'putBack':
      return putBack(nodes, node)
    case 'recall':
      return recall(nodes, node)
    default:
      throw new Error(`no real machine knows the step ${step.name}`)
  }
}
