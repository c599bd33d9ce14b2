/** DG2: applies the table of problems to a network, and puts causes before their effects. */

import type { ClusterId, NodeId } from '../base/ids.ts'
import type { Severity } from '../formats/diagnosis-summary.ts'
import type { Remedy, Step } from '../formats/remedy.ts'
import { alertRow, hasTrait } from './alerts.ts'
import { withoutMaster } from './cluster-outcome.ts'
import { hasWholeView } from './network-findings.ts'
import { hasRunningMaster, isRetired, nodesOf, runsRevoked } from './node-state.ts'
import { type ClusterFacts, hasAlert, type NodeFacts, type Overview } from './overview.ts'
import { withPrerequisites } from './prerequisites.ts'
import type { AtNode, Found, InNetwork, Places, Row } from './problem.ts'
import { PROBLEM_CODES, PROBLEMS, type ProblemCode } from './problems.ts'
import { allSteps, decide, isAct, names } from './steps.ts'
import { votingByEngines } from './voting.ts'
import { isFault, severityOfAlert } from './well.ts'

export interface Problem extends Found {
  readonly code: ProblemCode
  readonly severity: Severity
  readonly broken: boolean
  readonly cluster: ClusterId | null
  readonly subject: string
  readonly detail: string | null
  readonly remedy: string
  readonly nodes: readonly NodeId[]
  readonly plan: Remedy
  /** An earlier problem says it already, so people are not shown this one. */
  readonly repeats?: true
}

export function findProblems(network: InNetwork): readonly Problem[] {
  const { overview, chain } = network
  const places = placesIn(network)
  const all = PROBLEM_CODES.flatMap((code) => places[PROBLEMS[code].of].flatMap((place) => problemsAt(code, place)))
  const found = withoutContradictions(isBlind(overview) ? all.filter(isSeenOnHost) : all)
  const ordered = rootsFirst(withRepeats(found.sort(causeFirst), overview.clusters), chain === 'moves')
  return ordered.map((one) => withHeldUpWait(one, ordered, chain === 'moves'))
}

/** DG4: no time is promised for a repair that a fault may hold up, which only an operator can end. */
function withHeldUpWait(problem: Problem, all: readonly Problem[], moves: boolean): Problem {
  const isNear = (root: Problem) => !moves || root.cluster === null || root.cluster === problem.cluster
  if (needsOperator(problem) || !all.some((root) => holdsUp(root) && isNear(root))) return problem
  return {
    ...problem,
    plan: { ...problem.plan, steps: problem.plan.steps.map((step) => ({ ...step, isHeldUp: true })) },
  }
}

function holdsUp(root: Problem): boolean {
  if (!needsOperator(root) || root.repeats || root.code === 'no-failover') return false
  const isWarning = root.alert === undefined ? root.severity === 'notice' : !isFault(root.alert, false)
  return !isWarning || hasTrait(root.alert ?? '', 'holds-up')
}

/**
 * DG4: while one problem forbids stopping a node, no other one advises that. A stop goes with the steps after it, and a restart loses only those nodes. The
 * page on restarts takes their place.
 */
function withoutContradictions(problems: readonly Problem[]): Problem[] {
  const mustRun: readonly string[] = problems.flatMap((one) => one.mustRun ?? [])
  return problems.map((problem) => {
    const allowed = (steps: readonly Step[]): readonly Step[] => {
      const at = steps.findIndex(
        (step) => isAct(step, 'stop', 'restart') && step.on.some((node) => mustRun.includes(node)),
      )
      const step = steps[at]
      if (step?.kind !== 'act') return steps
      const others = step.on.filter((node) => !mustRun.includes(node))
      const rest = step.act === 'restart' && others.length > 0 ? [{ ...step, on: others }] : []
      return [...steps.slice(0, at), ...rest, decide('operate/restarts.md')]
    }
    const { steps, otherwise } = problem.plan
    return mustRun.length === 0
      ? problem
      : { ...problem, plan: { steps: allowed(steps), otherwise: allowed(otherwise) } }
  })
}

function placesIn(network: InNetwork): { readonly [Of in keyof Places]: readonly Places[Of][] } {
  const { overview, outcomes } = network
  const clusters = overview.clusters.map((cluster, at) => {
    const [next, voting] = [withoutMaster(overview, cluster), votingByEngines(cluster)]
    return { ...network, cluster, now: outcomes[at]!, next, voting, isLed: hasRunningMaster(cluster) }
  })
  // Whoever asks on the host of an evicted node wants to know why it does not start.
  const counts = (node: NodeFacts) =>
    node.up || !isRetired(node) || (node.blockers?.length && !node.obstacles.includes('revoked'))
  return {
    network: [network],
    cluster: clusters,
    mastership: clusters.filter(({ cluster }) => cluster.master !== null && cluster.source !== 'nobody'),
    node: clusters.flatMap((place) => place.cluster.nodes.filter(counts).map((node) => ({ ...place, node }))),
  }
}

function problemsAt(code: ProblemCode, place: InNetwork & Partial<AtNode>): readonly Problem[] {
  const { overview, cluster, node } = place
  const row: Row<InNetwork> = PROBLEMS[code]
  const result = row.find(place)
  if (result === false) return []
  const clusters = cluster === undefined ? overview.clusters : [cluster]
  // Whatever else a revoked node lacks follows from its revocation.
  const counts = ({ alert = '' }: Found) =>
    !(node && runsRevoked(node)) || alert === 'revoked' || hasTrait(alert, 'of-safety')
  const all = [result === true ? {} : result].flat().filter(counts)
  return all.map((found: Found) => {
    const named = found.nodes ?? found.unheard ?? (node && [node.node])
    const nodes = named
      ? clusters.flatMap((facts) => facts.nodes).filter((one) => named.includes(one.node))
      : nodesOf(clusters)
    const broken = found.broken ?? (['unsafe', 'outage'].includes(row.severity) && cluster?.observer !== true)
    const usual = found.alert === undefined ? row.severity : severityOfAlert(found.alert)
    return {
      code,
      severity: broken && usual !== 'unsafe' ? 'outage' : usual === 'outage' ? 'risk' : usual,
      broken,
      cluster: cluster?.cluster ?? null,
      subject: node?.node ?? cluster?.cluster ?? overview.network,
      detail: null,
      remedy: code,
      ...found,
      nodes: named ?? names(nodes),
      plan: withPrerequisites(row.remedy({ ...place, found, nodes }), overview),
    }
  })
}

function causeFirst(a: Problem, b: Problem): number {
  const tier = (one: Problem) => (PROBLEMS[one.code].isWide ? 0 : one.broken ? 1 : one.severity === 'unsafe' ? 2 : 3)
  const pages = ({ alert = '' }: Problem) => Number(alertRow(alert)?.notify === 'page')
  return tier(a) - tier(b) || PROBLEM_CODES.indexOf(a.code) - PROBLEM_CODES.indexOf(b.code) || pages(b) - pages(a)
}

/** Whether `effect` ends with `root`, by the row of `root`. An alert explains only alerts of its own node. */
export function explains(root: Problem, effect: Problem): boolean {
  const code = effect.alert ?? effect.code
  if (root.alert !== undefined)
    return root.subject === effect.subject && alertRow(root.alert)?.explains?.includes(code) === true
  const isNear = root.cluster === null || root.cluster === effect.cluster
  return root !== effect && isNear && PROBLEMS[root.code].explains?.includes(code) === true
}

export function needsOperator({ plan }: Problem): boolean {
  return plan.steps.some(({ kind }) => kind !== 'wait')
}

/**
 * DG4: a problem that would end by itself may be held up by a fault that will not, in its own cluster or, while the chain has stalled or the problem costs no vote, in any.
 * That fault goes before it. So does what a silent node has shown, before the problems that only say that the node is not heard.
 */
function rootsFirst(problems: readonly Problem[], moves: boolean): readonly Problem[] {
  const precedes = (root: Problem, effect: Problem) => {
    if (root.alert !== undefined && explains(root, effect)) return true
    if (isSeenOnHost(root) && concerns(effect, root.nodes[0]!) && !effect.code.startsWith('control-plane')) return true
    if (needsOperator(effect) || !holdsUp(root)) return false
    // A wait that costs no vote need not keep an operator from the fault of another member.
    return !moves || !effect.broken || root.cluster === null || root.cluster === effect.cluster
  }
  const [met, ordered] = [new Set<Problem>(), [] as Problem[]]
  // A root can have a root of its own.
  const place = (effect: Problem) => {
    if (met.has(effect)) return
    met.add(effect)
    for (const root of problems) if (precedes(root, effect) && !precedes(effect, root)) place(root)
    ordered.push(effect)
  }
  for (const one of problems) place(one)
  return ordered.sort((a, b) => Number(a.plan.steps.length === 0) - Number(b.plan.steps.length === 0))
}

/** A remedy may also need a node of another cluster. */
function concerns({ nodes, plan }: Problem, node: NodeId): boolean {
  return nodes.includes(node) || allSteps(plan).some((step) => step.kind === 'act' && step.on.includes(node))
}

/** Why a node has no links, as the node or its host has shown. */
function isSeenOnHost({ code, alert }: Problem): boolean {
  return code === 'node-cannot-start' || code === 'node-hangs' || alert === 'disk-stopped' || alert === 'revoked'
}

/** LM7, ID8: a node that has stopped for its disk, or is revoked, has no link. If only such nodes answer, nothing is known of the others or of the control plane. */
function isBlind(overview: Overview): boolean {
  const heard = overview.clusters.flatMap(({ nodes }) => nodes).filter(({ up }) => up)
  // That the control plane sees no split does not tell such a node who runs.
  if (hasWholeView({ ...overview, isSplitTold: false })) return false
  return heard.length > 0 && heard.every((node) => hasAlert(node, 'disk-stopped', 'revoked'))
}

/** A lost master keeps its own line while its cluster has a running node, because its remedy says why that node does not take over. */
function withRepeats(problems: readonly Problem[], clusters: readonly ClusterFacts[]): readonly Problem[] {
  const said = new Set<string>()
  return problems.map((one) => {
    const nodes = clusters.find(({ cluster }) => cluster === one.cluster)?.nodes ?? []
    const isOfWhole =
      ['member-down', 'master-down', 'no-master', 'master-unknown'].includes(one.code) && nodes.length > 0
    const repeats =
      one.code === 'node-down' ? said.has(one.subject) : isOfWhole && nodes.every(({ node }) => said.has(node))
    for (const node of one.unheard ?? []) said.add(node)
    return repeats ? { ...one, repeats } : one
  })
}
