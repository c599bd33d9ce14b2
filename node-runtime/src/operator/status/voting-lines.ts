/** SG8: whether the clusters with an engine vote in its chain, from the answers of their nodes. */
import { type Voting, votes } from '@baton/shared/insight/voting'
import { votingLine } from '@baton/shared/insight/voting-lines'
import type { NodeStatus } from '../../api/node-service.ts'

/** By cluster. */
export type Votings = Readonly<Record<string, Voting>>

/**
 * Of each cluster, the word of the node that sees most blocks; among equals, that of the master. A master of the highest epoch whose engine cannot
 * take part comes first: it may see no blocks, while the others still have its last report from before.
 */
export function votingsIn(statuses: readonly NodeStatus[]): Votings {
  const told = statuses.flatMap(({ cluster, role, epoch, voting }) =>
    voting === undefined ? [] : [{ cluster, role, epoch, voting }],
  )
  type Told = (typeof told)[number]
  const isKnown = ({ voting }: Told) => Number(voting.state !== 'unknown')
  const height = ({ voting }: Told) => voting.chain?.height ?? -1
  const leads = ({ role }: Told) => Number(role === 'master')
  const isReplaced = ({ cluster, epoch }: Told) =>
    statuses.some((other) => other.cluster === cluster && other.epoch > epoch)
  const isHeldBack = (node: Told) =>
    Number(node.role === 'master' && node.voting.state === 'held-back' && !isReplaced(node))
  const bestLast = told.sort(
    (a, b) => isHeldBack(a) - isHeldBack(b) || isKnown(a) - isKnown(b) || height(a) - height(b) || leads(a) - leads(b),
  )
  return Object.fromEntries(bestLast.map(({ cluster, voting }) => [cluster, voting]))
}

export function votingLines(votings: Votings): readonly string[] {
  return Object.keys(votings)
    .sort()
    .map((cluster) => votingLine(cluster, votings[cluster]!))
}

/** The clusters of these nodes that do not vote, or may not. */
export function absentOf(votings: Votings, nodes: readonly { readonly cluster: string }[]): readonly string[] {
  return Object.keys(votings).filter((name) => !votes(votings[name]!) && nodes.some(({ cluster }) => cluster === name))
}
