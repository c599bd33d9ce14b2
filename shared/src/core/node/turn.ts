/**
 * One turn of a node: collects the outputs of its machines. Calls go one way: the election may call consensus and the guard, and consensus
 * may call the guard. Each machine works on the state that the previous one left, and the outputs keep that order.
 */
import type { NodeId } from '../../ids.ts'
import type { NodeWrite } from '../../ports/node-store.ts'
import type { PeerMessage } from '../../protocol/peer.ts'
import { type Outputs, type Rejection, stepOf } from '../step.ts'
import type { NodeContext, NodeEvent, NodeInput, NodeSend, NodeStep, NodeTimer } from './io.ts'
import type { NodeState } from './state.ts'

export interface Turn extends Outputs<NodeWrite, NodeSend, NodeTimer, NodeEvent> {
  state: NodeState
  readonly context: NodeContext
}

export function beginTurn(state: NodeState, context: NodeContext): Turn {
  return { state, context, stream: [], write: [], send: [], timers: [], events: [], rejected: undefined }
}

export function endTurn(turn: Turn): NodeStep {
  return stepOf(turn.state, turn)
}

export function sendTo(turn: Turn, to: NodeId, message: PeerMessage): void {
  turn.send.push({ kind: 'peer', to, message })
}

/** Feeds `input` back to this node in a later turn, after the outputs of this one have left. */
export function later(turn: Turn, input: NodeInput): void {
  turn.send.push({ kind: 'self', input })
}

export function reject(turn: Turn, rejection: Rejection | undefined): void {
  if (rejection !== undefined) turn.rejected ??= rejection
}
