/** DG4: the advice of one diagnosis as a whole. Warnings are read from its sentences, as an operator reads them. */

import type { Step } from '@baton/shared/formats/remedy'
import { problemLine, remedyLines } from '@baton/shared/insight/describe-diagnosis'
import type { Diagnosis } from '@baton/shared/insight/diagnosis'
import type { Problem } from '@baton/shared/insight/find-problems'
import { allSteps, isAct } from '@baton/shared/insight/steps'
import { toDo } from '@baton/shared/insight/to-do'

/** What must be said between a command and the command before it: the cause, and then the warning. */
const WARNINGS = [
  [/^baton resume /, /operator has paused .* First ask/],
  [/^baton (fence|recovery continue) /, /hosts are switched off|no earlier host or copy/],
] as const
const OF_EVICTION = /operator has evicted .* First ask/

const nodesIn = (steps: readonly Step[], ...acts: Parameters<typeof isAct>[1][]) =>
  steps.flatMap((step) => (isAct(step, ...acts) ? step.on : []))

/** The console shows each of these with its own remedy. */
const shown = ({ problems }: Diagnosis) =>
  problems.filter(({ code, repeats }, at) => at === 0 || !(repeats || code === 'chain-stands'))

export function contradictionIn(diagnosis: Diagnosis): string | null {
  const problems = shown(diagnosis)
  for (const forbids of problems) {
    const mustRun = mustRunBy(forbids, diagnosis)
    for (const { code, plan } of problems) {
      const node = nodesIn(allSteps(plan), 'stop', 'restart').find((one) => mustRun.includes(one))
      if (node !== undefined) return `${forbids.code} forbids stopping ${node}, and ${code} advises it`
    }
  }
  const steps = toDo(diagnosis.problems).flatMap(({ plan }) => plan.steps)
  const fenced = nodesIn(steps, 'fence').find((one) => nodesIn(steps, 'start', 'restart').includes(one))
  return fenced === undefined ? null : `${fenced} is to be fenced and to be started`
}

function mustRunBy(problem: Problem, { overview }: Diagnosis): readonly string[] {
  if (!remedyLines([problem]).join(' ').includes('Stop no other node of its cluster'))
    return /do not stop (.*?):/.exec(problemLine(problem))?.[1]?.split(', ') ?? []
  const { nodes } = overview.clusters.find(({ cluster }) => cluster === problem.cluster)!
  return nodes.flatMap(({ node, up }) => (up && node !== problem.subject ? node : []))
}

export function lostWarningIn(diagnosis: Diagnosis): string | null {
  const evicted = diagnosis.overview.clusters.flatMap(({ nodes }) => nodes.filter(({ bar }) => bar?.evicted))
  for (const problems of [diagnosis.problems, ...shown(diagnosis).map((one) => [one])]) {
    let before = ''
    for (const line of remedyLines(problems).map((one) => one.trim())) {
      const warning = evicted.some(({ node }) => line === `baton clear ${node}`)
        ? OF_EVICTION
        : WARNINGS.find(([command]) => command.test(line))?.[1]
      if (warning?.test(before) === false) return `${problems[0]!.code} advises "${line}" without its warning`
      before = line.startsWith('baton ') ? '' : `${before} ${line}`
    }
  }
  return null
}

/** The problems for which the only advice is that Baton repairs them. */
export function selfRepairsIn(diagnosis: Diagnosis): readonly { name: string; withinMs: number }[] {
  return shown(diagnosis).flatMap((one) => {
    const seconds = /repairs this by itself within (\d+) s/.exec(remedyLines([one])[0]!)?.[1]
    const name = `${one.alert ?? one.code} ${one.subject}`
    return seconds === undefined || one.plan.steps.length > 1 ? [] : { name, withinMs: Number(seconds) * 1_000 }
  })
}
