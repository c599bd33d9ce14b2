/**
 * RC3, the sender of a log transfer. Before a node follows a recovering master, it sends that master its whole log, and only then may the
 * log be cut. The node has promised the new token by then, so it no longer helps to hold anything under the old one.
 */

import { compareTokens, type LogIndex, type NodeId, sameToken, type Token } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { reject, setTimer } from '../../../base/step.ts'
import { patienceMs } from '../../../formats/genesis/waits.ts'
import type { LogTransferAck } from '../../../formats/peer-messages.ts'
import { NO_TOKEN } from '../../mastership/election/known.ts'
import { positionAt } from '../../mastership/guard/log.ts'
import type { OwnToken } from '../../mastership/store.ts'
import { type CurrentStep, sendTo, setLog } from '../current-step.ts'
import { onlyLogged } from '../peers/later-copies.ts'
import { isGivenUp, type NodeState, tipHeight } from '../state.ts'
import { runGuard, storeCrossed } from './run-guard.ts'

/** EL5, GU3: the guard promises the highest token at once, and follows its master as soon as this log may be cut. */
export function followMaster(step: CurrentStep, own: OwnToken): void {
  const { state } = step
  if (state.log.outgoingTransfer !== null && sameToken(state.log.outgoingTransfer.token, own.token)) return
  if (state.log.outgoingTransfer !== null) endTransfer(step)
  if (!crosses(state, own.token)) runGuard(step, { kind: 'follow', token: own.token, master: own.node, across: false })
  else if (mustTransfer(state, own)) {
    setLog(step, { outgoingTransfer: { token: own.token, master: own.node } })
    runGuard(step, { kind: 'follow', token: own.token, master: null, across: true })
    offerLog(step)
  } else if (!hasBlocksFor(state, own)) cross(step, own.token, own.node)
  else if (!sameToken(state.guard.token, own.token))
    runGuard(step, { kind: 'follow', token: own.token, master: null, across: true })
}

/** RT11: this log may be the last copy of blocks, so it is not cut before the new master has them. */
function hasBlocksFor(state: NodeState, { node, token }: OwnToken): boolean {
  // An earlier heartbeat may be from before that node lost its disk.
  const heard = state.election.peers.get(node)?.heartbeat
  return onlyLogged(state) > (heard && sameToken(heard.token, token) ? heard.height : 0)
}

/** Whether a recovering grant lies between this log and that of the new master. A grant that this node has missed may have been one. */
function crosses(state: NodeState, token: Token): boolean {
  const { guard, log } = state
  if (isRecovering(state, token)) return true
  // A log that has crossed is still the one from before, until it has an entry of that token or a later one.
  const crossed = log.crossing ?? log.crossed
  if (crossed !== null && compareTokens(guard.last.token, crossed) < 0) return true
  // It was already crossing under an earlier token, and has not attached to that master yet.
  if (guard.role.kind === 'following' && guard.role.across && !guard.role.attached) return true
  if (compareTokens(token, guard.token) === 0) return false
  return token.generation !== guard.token.generation || token.epoch > guard.token.epoch + 1
}

function isRecovering({ peers: { masterships }, config }: NodeState, token: Token): boolean {
  const mastership = masterships.get(config.election.cluster)
  return mastership !== undefined && sameToken(mastership, token) && mastership.recovering
}

/**
 * A log that has crossed was transferred before. An incomplete log proves nothing (EL6), but may have the last copy of a vote. A node with a wrong chain
 * does not send its log, because the master would first have to reach its height.
 */
function mustTransfer(state: NodeState, { token, node }: OwnToken): boolean {
  const { log, guard } = state
  const isOfNoUse =
    log.resync !== null && (log.isDiskIntact || isGivenUp(state) || guard.last.index === guard.base.index)
  if (isOfNoUse || node === state.config.election.node || !isRecovering(state, token)) return false
  return log.crossed === null || !sameToken(log.crossed, token)
}

/** Under a recovering grant, `crossed` is stored with the first change of the log. Until then, the log counts for the next recovering master too. */
function cross(step: CurrentStep, token: Token, master: NodeId): void {
  setLog(step, { crossing: token })
  if (!isRecovering(step.state, token)) storeCrossed(step, token)
  runGuard(step, { kind: 'follow', token, master, across: true })
}

/** Sends the log from its beginning: at first, on a new link, and when no answer has come. */
export function offerLog(step: CurrentStep): void {
  if (step.state.log.outgoingTransfer === null) return
  sendChunk(step, step.state.guard.base.index, true)
}

function sendChunk(step: CurrentStep, after: LogIndex, first: boolean): void {
  const { guard, config } = step.state
  const { outgoingTransfer, crossed, resync } = step.state.log
  if (outgoingTransfer === null) return
  const { log } = step.context
  const position = positionAt(guard, log, after)
  if (position === null) return
  const to = Math.min(guard.last.index, after + LIMITS.appendEntries) as LogIndex
  const entries = to === after ? [] : log.entries((after + 1) as LogIndex, to, LIMITS.appendBytes)
  sendTo(step, outgoingTransfer.master, {
    t: 'legacy',
    token: outgoingTransfer.token,
    crossed,
    lastToken: resync === null ? guard.last.token : NO_TOKEN,
    height: tipHeight(step.state),
    first,
    after: { index: position.index, hash: position.hash },
    entries,
    last: (entries.at(-1)?.index ?? after) === guard.last.index,
  })
  setTimer(step, 'legacy', patienceMs(config.election))
}

/** FL3: a chunk is still on its way, so it is not sent again. */
export function transferMoves(step: CurrentStep, to: NodeId): void {
  const { config, log } = step.state
  if (log.outgoingTransfer?.master === to) setTimer(step, 'legacy', patienceMs(config.election))
}

export function receiveTransferAck(step: CurrentStep, from: NodeId, { token, index, done }: LogTransferAck): void {
  const { guard } = step.state
  const { outgoingTransfer } = step.state.log
  if (outgoingTransfer === null || outgoingTransfer.master !== from || !sameToken(outgoingTransfer.token, token)) {
    reject(step, { code: 'PEER_UNEXPECTED', why: `${from} acknowledged a log that was not sent to it` })
    return
  }
  if (!done) {
    if (index >= guard.base.index && index < guard.last.index) sendChunk(step, index, false)
    return
  }
  endTransfer(step)
  step.events.push({ kind: 'legacy-handed-over', to: from, token })
  cross(step, token, from)
}

export function endTransfer(step: CurrentStep): void {
  setLog(step, { outgoingTransfer: null })
  setTimer(step, 'legacy', null)
}
