/** The answer to `baton explain`, from an authority and from an arbiter node. */

import type { ClusterId, NodeId } from '../base/ids.ts'
import { type ActiveAlert, activeAlerts } from '../core/mastership/registry/alerts.ts'
import type { RegistryContext } from '../core/mastership/registry/messages.ts'
import { type Explanation, explain } from '../core/mastership/registry/operators/explain.ts'
import { recoversUnseen } from '../core/mastership/registry/operators/explain-recovery.ts'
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
  const asked = { ...context, isValidator: isOnlyMember && reported.some(({ kind }) => kind === 'cometbft') }
  const withMaster = explain(state, asked, ofEngine)
  const minority = arbiters && minorityWithoutMaster(state, arbiters, context)
  // A switchover still has the vote of the master.
  const explanation =
    minority === null
      ? withMaster
      : { ...explain(state, asked, (node) => ofEngine(node) ?? minority, minority), switchover: withMaster.switchover }
  const isQuiet = state.registry.status === 'founded' && recoversUnseen(state.registry, asked)
  const alerts = activeAlerts(state, explanation, context).filter(({ code }) => !isQuiet || code !== 'recovering')
  const told = { cluster, ...explanation, alerts }
  if (reported.length === 0) return told
  const engines = reported.toSorted((a, b) => (a.node < b.node ? -1 : 1))
  const voting = votingOf(engines, state.registry.status === 'founded' ? state.registry.master : null)
  const lines = [votingLine(cluster, voting), ...told.lines, ...engines.flatMap(engineLines)]
  return { ...told, engines, voting, lines }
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
