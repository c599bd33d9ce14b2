/**
 * RC3: a log that could end a recovery may itself come from an old disk. So the other clusters first say which acts of this cluster they
 * have seen. If the log lacks one of them, the recovery ends by height only.
 */
import type { ClusterId } from '../../../ids.ts'
import type { CurrentStep } from '../current-step.ts'
import type { NodeInput } from '../io.ts'
import { askForActs, hasAnswers } from '../peers/act-questions.ts'
import { type NodeState, tipHeight } from '../state.ts'
import { bindingActs, isLogged } from './binding-acts.ts'

/** Asks the masters that have not answered yet. */
export function askWitnesses(step: CurrentStep): void {
  const { recovery } = step.state
  if (recovery === null || recovery.witnesses?.enough === true) return
  const { now } = step.context
  const known = recovery.witnesses ?? { since: now, asked: new Map(), answered: new Set<ClusterId>(), seen: [] }
  const heard = { ...known, ...askForActs(step, known) }
  const witnesses = { ...heard, enough: hasAnswers(step.state, now, heard) }
  step.state = { ...step.state, recovery: { ...recovery, witnesses } }
}

/** The driver has verified the signatures of `acts`. */
export function hearWitness(step: CurrentStep, { from, acts }: Extract<NodeInput, { kind: 'acts' }>): void {
  const { recovery, links, masterships } = step.state
  const cluster = links.get(from)
  if (recovery === null || recovery.witnesses === null) return
  if (cluster === undefined || masterships.get(cluster)?.node !== from) return
  const { witnesses } = recovery
  const answered = new Set(witnesses.answered).add(cluster)
  const heard = { ...witnesses, answered, seen: [...witnesses.seen, ...acts] }
  step.state = { ...step.state, recovery: { ...recovery, witnesses: heard } }
}

/** Whether the binding acts include everything that the other clusters have seen above the tip. */
export function isWitnessed(state: NodeState): boolean {
  const witnesses = state.recovery?.witnesses ?? null
  if (witnesses === null || !witnesses.enough) return false
  const acts = bindingActs(state)
  return witnesses.seen.every((act) => act.height <= tipHeight(state) || isLogged(acts, act))
}
