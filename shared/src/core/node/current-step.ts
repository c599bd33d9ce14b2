/**
 * The step that a node is taking: it collects the outputs of its machines. Calls go one way: the election may call consensus and the guard, and consensus
 * may call the guard. Each machine works on the state that the previous one left, and the outputs keep that order.
 */

import type { NodeId } from '../../base/ids.ts'
import type { MutableStep, Step } from '../../base/step.ts'
import type { PeerMessage } from '../../formats/peer-messages.ts'
import type { NodeContext, NodeEvent, NodeInput, NodeSend, NodeTimer } from './io.ts'
import type { NodeState } from './state.ts'
import type { NodeWrite } from './store.ts'

export interface CurrentStep extends MutableStep<NodeState, NodeWrite, NodeSend, NodeTimer, NodeEvent> {
  readonly context: NodeContext
}

export function beginStep(state: NodeState, context: NodeContext): CurrentStep {
  return { state, stream: [], write: [], send: [], timers: [], events: [], context }
}

export function setResults(step: CurrentStep, change: Partial<NodeState['results']>): void {
  step.state = { ...step.state, results: { ...step.state.results, ...change } }
}

export function setPeers(step: CurrentStep, change: Partial<NodeState['peers']>): void {
  step.state = { ...step.state, peers: { ...step.state.peers, ...change } }
}

export function setDelivery(step: CurrentStep, change: Partial<NodeState['delivery']>): void {
  step.state = { ...step.state, delivery: { ...step.state.delivery, ...change } }
}

export function setLog(step: CurrentStep, change: Partial<NodeState['log']>): void {
  step.state = { ...step.state, log: { ...step.state.log, ...change } }
}

export function setRestart(step: CurrentStep, change: Partial<NodeState['restart']>): void {
  step.state = { ...step.state, restart: { ...step.state.restart, ...change } }
}

export function setHeights(step: CurrentStep, change: Partial<NodeState['heights']>): void {
  step.state = { ...step.state, heights: { ...step.state.heights, ...change } }
}

export function setRecovery(step: CurrentStep, recovery: NodeState['recovery']): void {
  step.state = { ...step.state, recovery }
}

export function sendTo(step: CurrentStep, to: NodeId, message: PeerMessage): void {
  step.send.push({ kind: 'peer', to, message })
}

/** Feeds `input` back to this node in a later step, after the outputs of this one have left. */
export function later(step: CurrentStep, input: NodeInput): void {
  step.send.push({ kind: 'self', input })
}

export type NodeStep = Step<NodeState, NodeWrite, NodeSend, NodeTimer, NodeEvent>
