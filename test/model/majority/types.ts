/** Three arbiter nodes as one value: real arbiter machines, their disks, and the messages between them (MJ1). */

import type { NodeId } from '@baton/shared/base/ids'
import type { ArbiterMessage } from '@baton/shared/core/mastership/arbiter/messages'
import type { ArbiterState, Seat } from '@baton/shared/core/mastership/arbiter/types'

export interface Letter {
  readonly from: NodeId
  readonly to: NodeId
  readonly message: ArbiterMessage
}

/** A value, and the nodes that accepted it under one ballot. */
export interface Vote {
  readonly grants: string
  readonly by: readonly NodeId[]
}

export interface ArbiterNodes {
  readonly states: ReadonlyMap<NodeId, ArbiterState>
  readonly disks: ReadonlyMap<NodeId, Seat>
  /** The disks at the beginning. One of them may replace the current disk. */
  readonly copies: ReadonlyMap<NodeId, Seat>
  /** Number of the current process of each node. */
  readonly lives: ReadonlyMap<NodeId, number>
  /** Messages by content (`words.ts`), so that a message and its repeats are one. */
  readonly wire: ReadonlyMap<string, Letter>
  /** Votes by ballot, except undecided ones that were lost with a disk. */
  readonly votes: ReadonlyMap<number, Vote>
  /** Nodes whose disk was lost or put back, and that have not asked all others since. */
  readonly lost: readonly NodeId[]
  /** What broke so far. */
  readonly broken: readonly string[]
}

export function stateOf({ states }: ArbiterNodes, node: NodeId): ArbiterState {
  const found = states.get(node)
  if (found === undefined) throw new Error(`no arbiter node ${node}`)
  return found
}
