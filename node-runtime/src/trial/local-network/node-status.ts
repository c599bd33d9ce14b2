/** Reads the status of the nodes from their HTTP API. */
import type { NodeStatus } from '../../api/node-service.ts'
import type { NodeFiles } from '../../operator/network/init.ts'
import { getText } from '../../platform/http/get-text.ts'

const ANSWER_MS_MAX = 2_000
/** Pause of a wait that asks nodes. Each request takes some milliseconds of processor time. */
export const STATUS_POLL_MS = 100

/** Null when the node does not answer in time, because it is dead, frozen or still starting. */
export async function readStatus(node: NodeFiles): Promise<NodeStatus | null> {
  try {
    const { status, body } = await getText(node.apiAddress, '/v1/status', ANSWER_MS_MAX)
    return status === 200 ? (JSON.parse(body) as NodeStatus) : null
  } catch {
    return null
  }
}

export type Statuses = ReadonlyMap<string, NodeStatus | null>

export async function readStatuses(nodes: readonly NodeFiles[]): Promise<Statuses> {
  return new Map(await Promise.all(nodes.map(async (node) => [node.node, await readStatus(node)] as const)))
}

/** Whether the node has the log of its master. A node that has just started may be in the sync set before that, and cannot take over cleanly (RG2). */
export function hasLog({ resync, current, electable, quarantine, engine }: NodeStatus): boolean {
  return resync === null && (electable || quarantine !== null || (engine !== undefined && current === true))
}

export interface ClusterView {
  readonly cluster: string
  /** The highest epoch that a node reports, and its master; null while no node reports to be master. */
  readonly epoch: number
  readonly master: string | null
  readonly syncSet: readonly string[]
}

/** The view of each cluster from its master or, without a living master, from the node with the highest epoch. */
export function clusterViews(nodes: readonly NodeFiles[], statuses: Statuses): ClusterView[] {
  const clusters = [...new Set(nodes.map(({ cluster }) => cluster))]
  return clusters.map((cluster) => {
    const told = nodes
      .filter((node) => node.cluster === cluster)
      .map(({ node }) => statuses.get(node) ?? null)
      .filter((status) => status !== null)
    const epoch = Math.max(0, ...told.map((status) => status.epoch))
    const master = told.find((status) => status.role === 'master' && status.epoch === epoch)
    const best = master ?? told.find((status) => status.epoch === epoch)
    return { cluster, epoch, master: master?.node ?? null, syncSet: best?.syncSet ?? [] }
  })
}

/** The height, if all nodes have the same height, block and result; otherwise undefined. */
export function agreedHeight(statuses: Statuses): number | undefined {
  const [first, ...others] = statuses.values()
  if (first === undefined || first === null) return undefined
  const same = others.every(
    (status) =>
      status?.height === first.height && status.blockHash === first.blockHash && status.resultHash === first.resultHash,
  )
  return same ? first.height : undefined
}
