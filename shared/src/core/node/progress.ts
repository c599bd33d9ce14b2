/** FL3: a large message takes long on a narrow link. The time limits of whatever waits for it run from its last progress. */
import type { LogIndex } from '../../base/ids.ts'
import type { CurrentStep } from './current-step.ts'
import type { NodeInput } from './io.ts'
import { blocksArriving } from './log/fetch-blocks.ts'
import { runGuard } from './log/run-guard.ts'
import { transferMoves } from './log/send-log-transfer.ts'
import { chainArriving } from './peers/chain-elsewhere.ts'
import { noteArrivingProposal, noteOwnDelay } from './peers/delays.ts'

export function noteSending(step: CurrentStep, { peer, message }: Extract<NodeInput, { kind: 'sending' }>): void {
  if (message.t === 'legacy') {
    transferMoves(step, peer)
    return
  }
  // FL7: a standby asks only for a block of the oldest entries that it lacks.
  runGuard(step, { kind: 'sending', peer, after: message.t === 'body' ? (0 as LogIndex) : message.after.index })
  noteOwnDelay(step)
}

export function noteArriving(step: CurrentStep, { peer, lane }: Extract<NodeInput, { kind: 'arriving' }>): void {
  if (lane === 'background') {
    blocksArriving(step, peer)
    chainArriving(step, peer)
  } else if (step.state.peers.links.get(peer) === step.state.config.election.cluster) {
    runGuard(step, { kind: 'arriving', peer })
  } else noteArrivingProposal(step, peer)
}
