/** The answer to `baton explain`, from an authority and from an arbiter node. */

import type { ClusterId, NodeId } from '../base/ids.ts'
import { type ActiveAlert, activeAlerts } from '../core/mastership/registry/alerts.ts'
import type { RegistryContext } from '../core/mastership/registry/messages.ts'
import { type Explanation, explain } from '../core/mastership/registry/operators/explain.ts'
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

/** @param reported only reports that are fresh */
export function explainCluster(
  cluster: ClusterId,
  state: RegistryState,
  context: RegistryContext,
  reported: readonly NodeEngine[],
): ClusterExplanation {
  const explanation = explain(state, context, (node) => engineObstacle(reported, node))
  const told = { cluster, ...explanation, alerts: activeAlerts(state, explanation, context) }
  if (reported.length === 0) return told
  const engines = reported.toSorted((a, b) => (a.node < b.node ? -1 : 1))
  const voting = votingOf(engines, state.registry.status === 'founded' ? state.registry.master : null)
  const lines = [votingLine(cluster, voting), ...told.lines, ...engines.flatMap(engineLines)]
  return { ...told, engines, voting, lines }
}

/** SG4, SG7. */
function engineObstacle(engines: readonly NodeEngine[], node: NodeId): string | null {
  if (engines.length === 0) return null
  const problem = engines.find((one) => one.node === node)?.problem
  if (problem === undefined) return 'it reports no engine'
  return problem === null ? null : `its engine cannot take part: ${plain(problem)}`
}
