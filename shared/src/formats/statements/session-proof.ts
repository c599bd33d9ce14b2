import type { ClusterId, NetworkId, NodeId } from '../../base/ids.ts'

/** One process of a node. A twin has the same key, but another id (ID9). */
export interface ProcessInstance {
  /** Random. A process chooses it when it starts, and a new one after each stall. */
  readonly id: string
  /** Address and host name, for people. */
  readonly place: string
}

/** A node's signed answer to a challenge. It opens a session (ID5). */
export interface SessionProof {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly node: NodeId
  readonly challenge: string
  /** Where peers and clients reach the node. */
  readonly peerAddress: string
  readonly apiAddress: string
  readonly protocol: { readonly min: number; readonly max: number }
  readonly priority: number
  readonly noFailover: boolean
  /** ID9. The schema takes a proof without this field and the next, so that an older program is told how to upgrade. */
  readonly instance?: ProcessInstance | undefined
  /** RG13: the node knows a grant of its cluster, so that is not new. */
  readonly hasGrant?: boolean | undefined
  /** RG2: from a founder, the nodes that must have answered without a grant before it gets epoch 1. */
  readonly firstNodes?: readonly NodeId[] | undefined
}
