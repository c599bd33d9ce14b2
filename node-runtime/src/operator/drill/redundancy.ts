/** Whether a network has its full redundancy, from the problems that the console shows. */
import { type ClusterFacts, type Overview, sitesOf } from '@baton/shared/insight/overview'
import { type Problem, problemsOf } from '@baton/shared/insight/problems'
import { en } from '../console/page/text/en.ts'
import type { Plan } from './format.ts'

/** A warning of a node that costs a vote or a failover shows as another problem too. */
const WARNINGS: readonly Problem['code'][] = ['node-unhealthy', 'engine-misses']

/** What the network lacks, as sentences. @param counts which problems matter */
export function problemLines(overview: Overview, counts: (problem: Problem) => boolean = () => true): string[] {
  return problemsOf(overview)
    .filter((problem) => !WARNINGS.includes(problem.code) && counts(problem))
    .map(({ code, subject }) => en.problems[code](subject))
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
