/** RT6: from which block each member, and the network, still has the chain. Nothing is said while all nodes keep all blocks. */

import type { Reach } from '@baton/shared/core/chain/retention/copies'
import type { HistoryStatus, NodeStatus } from '../../api/node-service.ts'
import { formatDuration } from '../../platform/text/duration.ts'
import { sizeText } from '../../platform/text/size.ts'

export function historyLines(statuses: readonly NodeStatus[]): readonly string[] {
  const told = statuses.flatMap(({ node, cluster, blocks, history }) =>
    history === undefined ? [] : [{ node, cluster, first: blocks.first, ...history }],
  )
  const own = told.flatMap(({ node, first, keepMs, keepBytes, usedBytes, archived, fetching }) => {
    const bounds = boundsText({ keepMs, keepBytes })
    if (first === 1 && bounds === '' && archived === null) return []
    const keeps = bounds === '' ? '' : `, keeps ${bounds}`
    const archive = archived === null ? '' : `, has archived ${archived.from} to ${archived.to}`
    return `  ${node} has the blocks from ${first} on in ${sizeText(usedBytes)}${keeps}${archive}${fetching ? ', and is fetching earlier ones' : ''}.`
  })
  if (own.length === 0) return []
  const members = [...Map.groupBy(told, ({ cluster }) => cluster)].map(
    ([cluster, nodes]) => `${cluster} ${reachText(nodes.map(({ member }) => member))}`,
  )
  return [
    `History: the network has the chain ${reachText(told.map(({ network }) => network))}; ${members.join('; ')}.`,
    ...own,
  ]
}

/** Empty without a retention. */
export function boundsText({ keepMs, keepBytes }: Pick<HistoryStatus, 'keepMs' | 'keepBytes'>): string {
  return [keepMs && formatDuration(keepMs), keepBytes && `up to ${sizeText(keepBytes)}`].filter(Boolean).join(' and ')
}

/** Each node knows only those with which it has a link. */
function reachText(views: readonly Reach[]): string {
  const { first, withArchives, copies } = views.toSorted(
    (a, b) => a.withArchives - b.withArchives || b.copies - a.copies,
  )[0]!
  const archived = withArchives < first ? `, in archives before ${first}` : ''
  return `from block ${withArchives} on (${copies} ${copies === 1 ? 'copy' : 'copies'}${archived})`
}
