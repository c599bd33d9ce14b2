/** DG4: what to do about all root causes together. */

import type { Step } from '../formats/remedy.ts'
import { explains, needsOperator, type Problem } from './find-problems.ts'
import { act, allSteps, isAct } from './steps.ts'

/**
 * The first problem, then each further root cause with the steps that no earlier one has. Steps that can lose data hold only for the state in which they
 * were chosen, so a further root has none of them.
 */
export function toDo(problems: readonly Problem[]): readonly Problem[] {
  const [first, ...others] = problems
  if (first === undefined) return []
  const roots = [first]
  const said = new Set(first.plan.steps.flatMap(keysOf))
  // A node that is to be fenced is not to be started.
  for (const { on } of first.plan.steps.filter((step) => isAct(step, 'fence')))
    for (const key of [act('start', on), act('restart', on)].flatMap(keysOf)) said.add(key)
  for (const one of others) {
    if (one.repeats || !needsOperator(one) || roots.some((root) => explains(root, one))) continue
    const waits = isRisky(one.plan.steps)
    const steps = unsaid(one.plan.steps, waits ? new Set(said) : said)
    if (steps.length > 0) roots.push({ ...one, plan: { steps: waits ? [] : steps, otherwise: [] } })
  }
  return roots
}

/** The ways to go on without lost nodes that the first problem does not name, each once. */
export function lastResorts([first, ...others]: readonly Problem[]): readonly Problem[] {
  const said = new Set(first && allSteps(first.plan).flatMap(keysOf))
  // What comes before a command may be a choice for a person, so the steps stay whole.
  return others.filter(({ broken, repeats, plan }) => {
    const commands = allSteps(plan).filter(({ kind }) => kind === 'run')
    return broken && !repeats && isRisky(allSteps(plan)) && unsaid(commands, said).length > 0
  })
}

function isRisky(steps: readonly Step[]): boolean {
  return steps.some((step) => isAct(step, 'fence', 'stop'))
}

/** Adds them to `said`. */
function unsaid(steps: readonly Step[], said: Set<string>): readonly Step[] {
  return steps.flatMap((step) => {
    const areNew = keysOf(step).map((key) => !said.has(key) && Boolean(said.add(key)))
    if (!areNew.includes(true)) return []
    // A link has two ends.
    return step.kind === 'act' && step.act !== 'fix-network'
      ? { ...step, on: step.on.filter((_, at) => areNew[at]) }
      : step
  })
}

/** One for each node of an act. */
function keysOf(step: Step): readonly string[] {
  const parts = step.kind === 'act' && step.on.length > 0 ? step.on.map((on) => ({ ...step, on })) : [step]
  return parts.map((part) => JSON.stringify(part))
}
