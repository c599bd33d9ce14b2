/** DG4: the steps that end an alert of a node, from the `fix` of its row. */

import type { Remedy, Step } from '../formats/remedy.ts'
import { type AlertFix, alertRow } from './alerts.ts'
import { nodesOf } from './cluster-problems.ts'
import type { ClusterFacts } from './overview.ts'
import { act, decide, rebuild, remedy, settle } from './steps.ts'

export function remedyOfAlert(code: string, node: string, cluster: ClusterFacts): Remedy {
  const { fix: [first, second] = ['decide'], setting } = alertRow(code) ?? {}
  const stepsOf = (fix: AlertFix | undefined): readonly Step[] => {
    switch (fix) {
      case undefined:
        return []
      case 'wait':
        return [settle([cluster])]
      case 'rebuild':
        return nodesOf([cluster]).length > 1 ? rebuild(node) : [decide('nodes.md#rebuild-a-node', [node])]
      case 'decide':
        return [decide('alerts.md', [node])]
      case 'fix-setting':
        return [act(fix, [node], setting), act('restart', [node])]
      case 'fix-host':
        return [act(fix, code === 'slow-node' ? slowNodes(node, cluster) : [node])]
      default:
        return [act(fix, [node])]
    }
  }
  return remedy(stepsOf(first), stepsOf(second))
}

/** A master also raises `slow-node` for other nodes, and only the message names them. */
function slowNodes(raiser: string, { nodes }: ClusterFacts): readonly string[] {
  const alerts = nodes.find(({ node }) => node === raiser)?.health ?? []
  const named = nodes.filter(({ node }) => alerts.some(({ why }) => ` ${why}`.includes(` ${node} is slow:`)))
  return named.length > 0 ? named.map(({ node }) => node) : [raiser]
}
