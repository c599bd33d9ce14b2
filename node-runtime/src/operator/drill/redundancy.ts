/** Whether a network has its full redundancy, by its diagnosis. */

import { problemLine } from '@baton/shared/insight/describe-diagnosis'
import { diagnose } from '@baton/shared/insight/diagnosis'
import { problemText } from '@baton/shared/insight/diagnosis-sentences'
import { DIAGNOSIS_TEXTS } from '@baton/shared/insight/diagnosis-texts'
import type { Problem } from '@baton/shared/insight/find-problems'
import { type ClusterFacts, type Overview, sitesOf } from '@baton/shared/insight/overview'
import type { Plan } from './format.ts'

/** What the network lacks, as sentences, the cause first. @param counts which problems of single nodes and clusters matter */
export function problemLines(overview: Overview, counts: (problem: Problem) => boolean = () => true): string[] {
  const { problems } = diagnose(overview)
  const lacks = problems.filter((one) => one.unheard === undefined && one.severity !== 'notice' && counts(one))
  const lost: readonly string[] = lacks.flatMap(({ code, cluster, subject, repeats }) => {
    if (code === 'node-down') return [subject]
    const nodes = overview.clusters.find((facts) => facts.cluster === cluster)?.nodes ?? []
    return nodes.flatMap(({ node, role }) => (repeats || (code === 'master-down' && role === 'master') ? node : []))
  })
  const sumsUp = ({ unheard = [], repeats }: Problem) => !repeats && unheard.some((node) => lost.includes(node))
  return problems
    .filter((one) => sumsUp(one) || (lacks.includes(one) && !one.repeats))
    .map((one) => (one.alert === undefined ? problemText(one, DIAGNOSIS_TEXTS) : problemLine(one)))
}

/** What the network lacks for this drill to begin, or to end. */
export function lacksOf(overview: Overview, plan: Plan): readonly string[] {
  return problemLines(overview, (problem) => concerns(overview, plan, problem))
}

/** The faults that the drill has not caused. Its own crash costs nodes and standbys, but no vote. */
export function faultsOf(overview: Overview, plan: Plan): readonly string[] {
  return problemLines(overview, (problem) => {
    const { code, broken, cluster, subject } = problem
    const isDown = code === 'node-down' && !plan.crash?.nodes.some((node) => node === subject)
    return (cluster === null || broken || isDown) && concerns(overview, plan, problem)
  })
}

/** The chain does not need an observer. */
function concerns({ clusters }: Overview, { parts, despite }: Plan, { cluster }: Problem): boolean {
  if (cluster === null || parts.some((part) => part.cluster === cluster)) return true
  return !despite.includes(cluster) && !clusters.some((facts) => facts.cluster === cluster && facts.observer)
}

export function isSpread({ nodes }: ClusterFacts): boolean {
  return sitesOf(nodes.filter(({ role }) => role === 'master' || role === 'standby')).length > 1
}
