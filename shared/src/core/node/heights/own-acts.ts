/**
 * RC4, RG13: after an operator has ended a recovery, after a restore, and after a power cut, the log may lack acts that other members hold. So before each height, until a block names this cluster's
 * master, it asks them, and writes those acts into its log.
 */

import { type Height, type Round, sameToken } from '../../../base/ids.ts'
import type { Proposal, Vote } from '../../../formats/votes/messages.ts'
import type { ActContent } from '../../chain/consensus/resume.ts'
import { type CurrentStep, setHeights } from '../current-step.ts'
import type { NodeInput } from '../io.ts'
import { logBody } from '../log/log-entries.ts'
import { writeEntry } from '../log/run-guard.ts'
import { askForActs, hasAnswers, hearActs, noWitnesses } from '../peers/act-questions.ts'
import { namedToken } from '../peers/later-copies.ts'
import { bindingActs, described } from '../recovery/binding-acts.ts'
import { isOverruled } from '../recovery/ending.ts'
import { type NodeState, tipHeight } from '../state.ts'
import { isVoter } from '../voters.ts'

/** False while the height must wait for answers. Without a quorum of them, it could not be decided anyway. */
export function adoptOwnActs(step: CurrentStep, height: Height): boolean {
  const { state, context } = step
  const known = state.heights.ownActs
  dropOwnActs(step)
  const isRestored = state.guard.token.generation > namedToken(state).generation
  const mayLackActs = isRestored || isOverruled(state) || isUnwitnessed(state)
  if (state.recovery !== null || !mayLackActs || !isVoter(state)) return true
  const answers = known?.height === height ? known : noWitnesses(context.now)
  if (!hasAnswers(state, context.now, answers)) {
    setHeights(step, { ownActs: { ...askForActs(step, answers), height } })
    return false
  }
  // The last round first, so that no nil prevote takes the place of an act that was seen.
  for (const act of answers.seen.filter((one) => one.height === height).sort((a, b) => b.round - a.round))
    adopt(step, contentOf(act))
  return true
}

/** RG2: a restarted master that no quorum of witnesses has answered, until a new block names it. */
function isUnwitnessed(state: NodeState): boolean {
  const { phase } = state.restart
  const since = phase.kind === 'current' ? phase.unwitnessed : undefined
  if (since === undefined || !sameToken(since.token, state.guard.token)) return false
  return tipHeight(state) <= since.tip || !sameToken(since.token, namedToken(state))
}

export function dropOwnActs(step: CurrentStep): void {
  if (step.state.heights.ownActs !== null) setHeights(step, { ownActs: null })
}

/**
 * Without an operator's order, a member that has forgotten something is asked again: it cannot vote yet, and may still find later blocks. The acts that it
 * shows count at once, because the others may make a quorum without it.
 */
export function hearOwnActs(step: CurrentStep, input: Extract<NodeInput, { kind: 'acts' }>): void {
  const known = step.state.heights.ownActs
  if (known === null) return
  const counts = input.doubt !== 'unsure' || isOverruled(step.state)
  const byPlace = new Map([...input.acts, ...known.seen].map((act) => [described(contentOf(act)).place, act]))
  setHeights(step, {
    ownActs: { ...known, ...(counts && hearActs(step.state, known, input)), seen: [...byPlace.values()] },
  })
}

/** GU7: an act needs its block. If that is not at hand, the cluster leaves the round by a nil prevote in the next one, and so signs nothing in it. */
function adopt(step: CurrentStep, act: ActContent): void {
  const { height, round, block } = act
  const logged = bindingActs(step.state).flatMap(({ content }) =>
    content.kind !== 'polka' && content.height === height ? content : [],
  )
  if (logged.some((one) => described(one).place === described(act).place)) return
  if (block === null || step.state.log.bodies.has(block)) {
    if (block !== null) logBody(step, block)
    writeEntry(step, act, null)
  } else if (logged.every((one) => one.round <= round))
    writeEntry(step, { kind: 'vote', height, round: (round + 1) as Round, type: 'prevote', block: null }, null)
}

function contentOf(act: Vote | Proposal): ActContent {
  const { height, round } = act
  return 'type' in act
    ? { kind: 'vote', height, round, type: act.type, block: act.block }
    : { kind: 'proposal', height, round, validRound: act.validRound, block: act.block }
}
