/** Parses the nodes that a node names in `/v1/masters`. Nothing is verified. */
import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import type { ClusterId, NodeId, Token } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import * as z from 'zod'

/** @internal */
export const listed = z.object({
  cluster: id.clusterId,
  generation: id.generation,
  epoch: id.epoch,
  node: id.nodeId,
  apiAddress: id.address.nullable().default(null),
})
const namedNode = z.object({ cluster: id.clusterId, node: id.nodeId })
const addressedNode = namedNode.extend({
  apiAddress: id.address,
  linked: z.boolean().default(false),
  height: id.count.nullable().default(null),
  // A newer node may know more codes.
  ended: z.string().nullable().default(null),
})
const namedByNode = z.object({
  masters: z.array(listed).max(LIMITS.clusters),
  nodes: z.array(addressedNode).max(LIMITS.clusters * LIMITS.nodesPerCluster),
  unseen: z
    .array(namedNode)
    .max(LIMITS.clusters * LIMITS.nodesPerCluster)
    .default([]),
})

/** A node of the network, as another one names it. */
export interface NamedNode {
  readonly cluster: ClusterId
  readonly node: NodeId
  /** `host:port`; null while it is unknown. */
  readonly apiAddress: string | null
  /** The other node is linked with it now. */
  readonly linked: boolean
  /** The highest height that it is known to have; null while unknown. */
  readonly height: number | null
  /** The code of the error with which it has ended; null while it runs, or if it could not say so. */
  readonly ended: string | null
  /** The token under which it is known as master, or null. */
  readonly token: Token | null
}

/** All nodes that a node names in its answer. @throws BatonError PEER_MALFORMED */
export function nodesNamedIn(answer: unknown): readonly NamedNode[] {
  const { masters, nodes, unseen } = parsed(namedByNode, answer)
  const named = [
    ...nodes,
    ...unseen.map((one) => ({ ...one, apiAddress: null, linked: false, height: null, ended: null })),
  ]
  return named.map((one) => {
    const master = masters.find(({ cluster, node }) => cluster === one.cluster && node === one.node)
    return { ...one, token: master === undefined ? null : { generation: master.generation, epoch: master.epoch } }
  })
}

/** @internal */
export function parsed<T>(schema: z.ZodType<T>, answer: unknown): T {
  const result = schema.safeParse(answer)
  if (result.success) return result.data
  throw new BatonError('PEER_MALFORMED', `the list of masters is malformed: ${result.error.issues[0]?.message}`)
}
