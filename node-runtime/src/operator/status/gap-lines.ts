/** ID14: what the nodes find left open, for `baton status` and `baton network check`. */
import type { Gap } from '@baton/shared/insight/going-live'
import type { NodeStatus } from '../../api/node-service.ts'

/** One node of a cluster with a backup, or with a way to page, is enough. These are no faults of a running network, so only the check names them. */
const CHORES: readonly string[] = ['no-backup', 'no-paging']

export interface FoundGap extends Gap {
  readonly nodes: readonly string[]
}

/** Each gap once, with the nodes that have it. */
export function gapsIn(statuses: readonly NodeStatus[]): readonly FoundGap[] {
  const isDoneBeside = ({ cluster }: NodeStatus, { code }: Gap) =>
    CHORES.includes(code) &&
    statuses.some((one) => one.cluster === cluster && one.gaps?.every((gap) => gap.code !== code))
  const all = statuses.flatMap((status) =>
    (Array.isArray(status.gaps) ? status.gaps : []).flatMap((gap) =>
      isDoneBeside(status, gap) ? [] : { ...gap, node: status.node },
    ),
  )
  return [...Map.groupBy(all, ({ code, why }) => `${code} ${why}`).values()].map((same) => {
    const { code, why, fix } = same[0]!
    return { code, why, fix, nodes: same.map(({ node }) => node) }
  })
}

export function gapLines(statuses: readonly NodeStatus[]): readonly string[] {
  return gapsIn(statuses)
    .filter(({ code }) => !CHORES.includes(code))
    .flatMap(({ why, fix, nodes }) => [`Still open: ${why} (${nodes.join(', ')}).`, `  To close it: ${fix}`])
}
