/**
 * RC3: a log that could end a recovery may itself come from an old disk. So the other clusters first say which acts of this cluster they
 * have seen. If the log lacks one of them, the recovery ends by height only.
 */
import type { ClusterId } from '../../../ids.ts'
import type { Proposal, Vote } from '../../consensus/messages.ts'
import type { NodeInput } from '../io.ts'
import { type ActQuestions, askForActs, hasAnswers } from '../peers/act-questions.ts'
import { type NodeState, tipHeight } from '../state.ts'
import type { Turn } from '../turn.ts'
import { bindingActs, isLogged } from './binding-acts.ts'

/**
 * What the other clusters have seen. They are asked once the log is complete here: no later act can be held with the help of the node that
 * the log came from.
 */
export interface Witnesses extends ActQuestions {
  readonly seen: readonly (Vote | Proposal)[]
  readonly enough: boolean
}

/** Asks the masters that have not answered yet. */
export function askWitnesses(turn: Turn): void {
  const { recovery } = turn.state
  if (recovery === null || recovery.witnesses?.enough === true) return
  const { now } = turn.context
  const known = recovery.witnesses ?? { since: now, asked: new Map(), answered: new Set<ClusterId>(), seen: [] }
  const heard = { ...known, ...askForActs(turn, known) }
  const witnesses = { ...heard, enough: hasAnswers(turn.state, now, heard) }
  turn.state = { ...turn.state, recovery: { ...recovery, witnesses } }
}

/** The driver has verified the signatures of `acts`. */
export function hearWitness(turn: Turn, { from, acts }: Extract<NodeInput, { kind: 'acts' }>): void {
  const { recovery, links, masterships } = turn.state
  const cluster = links.get(from)
  if (recovery === null || recovery.witnesses === null) return
  if (cluster === undefined || masterships.get(cluster)?.node !== from) return
  const { witnesses } = recovery
  const answered = new Set(witnesses.answered).add(cluster)
  const heard = { ...witnesses, answered, seen: [...witnesses.seen, ...acts] }
  turn.state = { ...turn.state, recovery: { ...recovery, witnesses: heard } }
}

/** Whether the binding acts include everything that the other clusters have seen above the tip. */
export function isWitnessed(state: NodeState): boolean {
  const witnesses = state.recovery?.witnesses ?? null
  if (witnesses === null || !witnesses.enough) return false
  const acts = bindingActs(state)
  return witnesses.seen.every((act) => act.height <= tipHeight(state) || isLogged(acts, act))
}
