/** DG4: the steps that end an alert of a node, from the `fix` of its row. */

import type { Remedy, Step } from '../formats/remedy.ts'
import { type AlertFix, alertRow } from './alerts.ts'
import { type ClusterFacts, hasAlert, type NodeFacts } from './overview.ts'
import { sparesOf } from './prerequisites.ts'
import {
  act,
  decide,
  FORK_PAGE,
  hasNothingToLose,
  needsBothNodes,
  operate,
  RESULTS_PAGE,
  rebuild,
  remedy,
  runOn,
  settle,
} from './steps.ts'

export function remedyOfAlert(code: string, node: string, cluster: ClusterFacts): Remedy {
  const facts = cluster.nodes.find((one) => one.node === node)
  if (code === 'differs-from-network' && facts?.isRebuilt) return afterRebuild(facts, cluster)
  // Short faults say less than any other reason for the same alert.
  const reasons = facts?.health.filter((one) => one.code === code) ?? []
  const cause = (reasons.find((one) => one.cause !== 'recurs') ?? reasons[0])?.cause
  if (cause === 'repairs-itself') return remedy([settle([cluster])], [RESULTS_PAGE])
  const { fix: [first, second] = ['decide'], setting } = alertRow(code) ?? {}
  // A master can stop only when another node could take over.
  const [spare, ...more] = first === 'rebuild' && facts?.role === 'master' ? sparesOf(cluster) : []
  if (spare && [spare, ...more].every((one) => hasAlert(one, code))) return remedyOfAlert(code, spare.node, cluster)
  // The rebuild costs a vote that the chain may need, and a program that is still wrong does not get it back.
  if (first === 'rebuild' && needsBothNodes(cluster) && !hasNothingToLose(node, cluster))
    return remedy([decide('network/nodes.md#rebuild-a-node', [node])], rebuild(node, cluster))
  const stepsOf = (fix: AlertFix | undefined): readonly Step[] => {
    switch (fix) {
      case undefined:
        return []
      case 'wait':
        return [settle([cluster])]
      case 'rebuild':
        return rebuild(node, cluster)
      case 'decide':
        return [decide('reference/alerts.md', [node])]
      case 'fix-setting':
        return [act(fix, [node], setting), act('restart', [node])]
      case 'fix-host':
        return [act(fix, nodesAtFault(code, node, cluster))]
      default:
        return [act(fix, [node])]
    }
  }
  switch (cause) {
    case 'fork':
      return remedy([FORK_PAGE])
    case 'key-replaced':
      return remedy([decide('network/own-arbiter.md#replace-a-host-or-its-key', [node])])
    case 'master-outdated':
      return remedy([operate(cluster.cluster, 'failover')])
    case 'hsm':
      return remedy([act('fix-hsm', [node])], [decide('validator/hsm.md', [node])])
    case 'key-missing':
      return remedy([act('fix-files', [node], 'the file of engine.key')], [decide('validator/shares.md', [node])])
    case 'shares-missing':
      return remedy([decide('validator/shares.md', [node])])
    case 'engine-ends':
      return remedy([act('fix-engine', [node], 'its log, its configuration and its database')])
    case 'engine-stopped':
      return remedy([runOn(node, 'baton cometbft start --config baton.toml')])
    case 'files-vanish':
      return remedy([decide('storage/archives.md#faults-of-an-archive', [node])])
    case 'recurs':
      return remedy([], [act('fix-host', [node]), act('fix-network', [node])])
    case 'refused':
      return remedy(stepsOf('decide'), stepsOf(second))
    default:
      return remedy(stepsOf(first), stepsOf(second))
  }
}

/** LE55: a node that differs again copies the certified state by itself, unless it is quarantined. Only a person can say that its program is right then. */
function afterRebuild({ node, obstacles }: NodeFacts, facts: ClusterFacts): Remedy {
  if (!obstacles.includes('barred')) return remedy([settle([facts])], [RESULTS_PAGE])
  return remedy([RESULTS_PAGE], [operate(facts.cluster, 'clear', node)])
}

/** A master also raises alerts for other nodes of its cluster. */
function nodesAtFault(code: string, raiser: string, { nodes }: ClusterFacts): readonly string[] {
  const alerts = nodes.find(({ node }) => node === raiser)?.health.filter((one) => one.code === code) ?? []
  const named = alerts.flatMap((one) => one.nodes ?? raiser)
  const known = nodes.flatMap(({ node }) => (named.includes(node) ? node : []))
  return known.length > 0 ? known : [raiser]
}
