/** DG4: a second fault can take away what the steps of a remedy need. The remedy then names that first. */

import { majorityOf } from '../core/mastership/arbiter/ballot.ts'
import type { Remedy, Step } from '../formats/remedy.ts'
import { isRetired, nodesOf, silentHolders } from './node-state.ts'
import {
  alertWith,
  type ClusterFacts,
  controlPlaneAnswers,
  hasAlert,
  type NodeFacts,
  type Overview,
} from './overview.ts'
import {
  act,
  allSteps,
  CAN_STOP,
  decide,
  endEviction,
  FORK_PAGE,
  isAct,
  names,
  operate,
  REBUILD,
  reachControlPlane,
  remedy,
  resume,
  reviveFirst,
} from './steps.ts'

export function withPrerequisites(plan: Remedy, overview: Overview): Remedy {
  // RC6: nobody has chosen a side yet.
  const isForked = overview.clusters.some(({ nodes }) => nodes.some((node) => alertWith(node, 'fork')))
  const rebuilds = allSteps(plan).some((step) => step.kind === 'run' && step.command === REBUILD)
  if (isForked && rebuilds) return remedy([FORK_PAGE])
  const [first = plan] = plan.steps.flatMap((step) => prerequisiteOf(step, overview) ?? [])
  // A node that is down can be started whatever the command needs, unless the plan has stopped or fenced it.
  const isLost = first !== plan && !first.steps.some((step) => isAct(step, 'start'))
  const isSafe = !plan.steps.some((step) => isAct(step, 'stop', 'fence'))
  const starts = isLost && isSafe ? plan.steps.filter((step) => isAct(step, 'start')) : []
  return withKeySource(remedy([...first.steps, ...starts], first.otherwise), overview)
}

/** The steps of a remedy that becomes the `otherwise` of another one. */
export function asFallback(plan: Remedy, overview: Overview): readonly Step[] {
  return allSteps(withPrerequisites(plan, overview))
}

/** What must be fixed before this step can work. Null: nothing. */
function prerequisiteOf(step: Step, overview: Overview): Remedy | null {
  if (step.kind !== 'run' || (step.on !== null && step.command !== CAN_STOP)) return null
  const facts = overview.clusters.find(
    ({ cluster, nodes }) => cluster === step.cluster || nodes.some(({ node }) => node === step.on),
  )
  if (facts === undefined) return null
  const nodes = nodesOf([facts])
  const is = (operation: string) => step.command === operate(facts.cluster, operation).command
  const recovers = is('recovery continue')
  // RG12: no node carries the reports of another one, and a recovery goes by them.
  const running = nodes.filter(({ up }) => up)
  const isUnheard = recovers && running.length > 0 && running.every((node) => hasAlert(node, 'authority-down'))
  if (facts.arbiters === null && (isUnheard || !overview.controlPlaneUp)) return reachControlPlane(overview, nodes)
  // MJ1: an act of an operator needs a majority of the arbiter nodes.
  const arbiters = facts.arbiters ?? []
  const silent = facts.nodes.filter((one) => (!one.up || isRetired(one)) && arbiters.includes(one.node))
  const stopping = nodes.filter(({ node, up }) => node === step.on && up && arbiters.includes(node))
  if (silent.length > 0 && arbiters.length - silent.length - stopping.length < majorityOf(arbiters)) {
    const able = silentHolders([{ ...facts, nodes: silent }])
    const replace = decide('network/own-arbiter.md#replace-a-host-or-its-key')
    return able.length === 0 ? remedy([replace]) : reviveFirst(able, [replace])
  }
  // LM7: such a node answers, and is neither an arbiter node nor a successor.
  const full = nodes.filter((node) => hasAlert(node, 'disk-stopped'))
  if (step.command === CAN_STOP && full.length > 0) return remedy([act('free-space', names(full))])
  const movesMaster = is('switchover') || step.on === facts.master?.node
  if (!recovers && !movesMaster) return null
  if (facts.pause !== null) return resume(facts)
  // A restored master can recover its cluster itself.
  return recovers && nodes.some(({ role, bar }) => role === 'master' && bar === null) ? null : freeSuccessor(facts)
}

/** MJ1: a restored arbiter node whose key is newer than its backup starts only with the owner's notice, which it fetches from the control plane. */
function withKeySource(plan: Remedy, overview: Overview): Remedy {
  const { clusters, noControlPlane } = overview
  const started = plan.steps.flatMap((step) => (isAct(step, 'start') ? step.on : []))
  const mayNeedIt = clusters.some(({ arbiters }) => arbiters?.some((node) => started.includes(node)))
  if (controlPlaneAnswers(overview) || noControlPlane === true || !mayNeedIt) return plan
  if (plan.steps.some((step) => isAct(step, 'start-control-plane'))) return plan
  const others = plan.otherwise.filter((step) => !isAct(step, 'start-control-plane'))
  return remedy(plan.steps, [act('start-control-plane', []), ...others])
}

/** Null unless too few nodes beside the master are free of a bar, and one has it by an eviction. */
export function freeSuccessor(facts: ClusterFacts, needed = 1): Remedy | null {
  const others = sparesOf(facts)
  const evicted = others.find(({ bar }) => bar?.evicted)
  const free = others.filter(({ bar }) => bar === null).length
  return evicted && free < needed ? endEviction(facts, evicted.node) : null
}

export function sparesOf(cluster: ClusterFacts): readonly NodeFacts[] {
  return nodesOf([cluster]).filter(({ role, obstacles }) => role !== 'master' && !obstacles.includes('no-failover'))
}
