/** The answer to `baton explain`, from an authority and from an arbiter node. */

import type { ClusterId, NodeId } from '../base/ids.ts'
import { type ActiveAlert, activeAlerts } from '../core/mastership/registry/alerts.ts'
import type { RegistryContext } from '../core/mastership/registry/messages.ts'
import { type Explanation, explain } from '../core/mastership/registry/operators/explain.ts'
import { heardInSessionAt, silentAfterMs } from '../core/mastership/registry/operators/presence.ts'
import type { RegistryState } from '../core/mastership/registry/types.ts'
import type { NodeEngine } from '../formats/engine-report.ts'
import { type Voting, votingOf } from './voting.ts'
import { engineLines, plain, votingLine } from './voting-lines.ts'

export interface ClusterExplanation extends Explanation {
  readonly cluster: ClusterId
  readonly alerts: readonly ActiveAlert[]
  /** What the nodes report now of their foreign engines. Absent, like `voting`, when none reports one. */
  readonly engines?: readonly NodeEngine[]
  readonly voting?: Voting
}

/** @param reported only reports that are fresh @param arbiters null: the control plane is the arbiter @param isOnlyMember of its network */
export function explainCluster(
  cluster: ClusterId,
  state: RegistryState,
  context: RegistryContext,
  reported: readonly NodeEngine[],
  arbiters: readonly NodeId[] | null = null,
  isOnlyMember = state.hearing.foreignSilence?.clusters === 1,
): ClusterExplanation {
  const ofEngine = (node: NodeId) => engineObstacle(reported, node)
  const withMaster = explain(state, context, ofEngine)
  const minority = arbiters && minorityWithoutMaster(state, arbiters, context)
  // A switchover still has the vote of the master.
  const explanation =
    minority === null
      ? withMaster
      : { ...explain(state, context, (node) => ofEngine(node) ?? minority), switchover: withMaster.switchover }
  const told = { cluster, ...explanation, alerts: activeAlerts(state, explanation, context) }
  if (reported.length === 0) return told
  const engines = reported.toSorted((a, b) => (a.node < b.node ? -1 : 1))
  const voting = votingOf(engines, state.registry.status === 'founded' ? state.registry.master : null)
  const isValidator = isOnlyMember && engines.some(({ kind }) => kind === 'cometbft')
  const ofRegistry = isValidator ? told.lines.map((line) => withoutOtherClusters(line, state)) : told.lines
  const lines = [votingLine(cluster, voting), ...ofRegistry, ...engines.flatMap(engineLines)]
  return { ...told, engines, voting, lines }
}

/** The last condition of a recovery (RG6), which no network of one member can meet. */
const OF_OTHER_CLUSTERS = /Now the cluster may not be recovered yet: (the directory|\d+ other clusters)[^.]*\./

/** SG10: a validator recovers by its fence (SG9), or by an operator. */
function withoutOtherClusters(line: string, { registry }: RegistryState): string {
  const canFence = registry.status === 'founded' && registry.policy.durability === 'required'
  const way = canFence
    ? 'The recovery begins when all nodes but one are linked, and the chain of the validator goes on.'
    : 'Only an operator can begin the recovery: baton recovery allow-data-loss NODE.'
  return line.replace(OF_OTHER_CLUSTERS, way)
}

/** MJ1: why the arbiter nodes could grant nothing after the death of the master; null if they could. */
function minorityWithoutMaster(
  { registry, hearing }: RegistryState,
  arbiters: readonly NodeId[],
  { now }: RegistryContext,
): string | null {
  if (registry.status !== 'founded') return null
  const others = arbiters.filter((node) => node !== registry.master)
  const away = others.filter((node) => now - (heardInSessionAt(hearing, node) ?? -Infinity) >= silentAfterMs(registry))
  if (2 * (others.length - away.length) > arbiters.length) return null
  const remedy = away.length === 0 ? '' : `: start ${away.join(', ')}`
  return `without ${registry.master}, no majority of the arbiter nodes is left${remedy}`
}

/** SG4, SG7. */
function engineObstacle(engines: readonly NodeEngine[], node: NodeId): string | null {
  if (engines.length === 0) return null
  const problem = engines.find((one) => one.node === node)?.problem
  if (problem === undefined) return 'it reports no engine'
  return problem === null ? null : `its engine cannot take part: ${plain(problem)}`
}
