/** GU5: sends decided blocks to peers that lag, and takes in those that this node has requested. */
import type { Height, NodeId } from '../../../ids.ts'
import { LIMITS } from '../../../limits.ts'
import type { GetBlocks } from '../../../protocol/peer.ts'
import type { NodeInput } from '../io.ts'
import { noteClaimant } from '../peers/claimants.ts'
import { noteHeight } from '../peers/peer-heights.ts'
import { resendHeight } from '../peers/show-height.ts'
import { isLeading, tipHeight } from '../state.ts'
import { later, sendTo, type Turn } from '../turn.ts'
import { askForBlocks, nearestPeers } from './fetch-blocks.ts'
import { keepBody } from './interpret.ts'
import { logDecided } from './log-records.ts'
import { runGuard } from './run-guard.ts'

/** Sends blocks of this node's chain. */
export function serveBlocks(turn: Turn, from: NodeId, message: GetBlocks): void {
  const blocks: { block: Uint8Array; certificate: Uint8Array }[] = []
  let bytes = 0
  const last = Math.min(message.to, message.from + LIMITS.blockRange - 1, tipHeight(turn.state))
  for (let height = message.from; height <= last && bytes < LIMITS.appendBytes; height++) {
    const stored = turn.context.chain.block(height as Height)
    if (stored === null) break
    blocks.push({ block: stored.bytes, certificate: stored.certificate })
    bytes += stored.bytes.length + stored.certificate.length
  }
  sendTo(turn, from, { t: 'blocks', request: message.request, height: tipHeight(turn.state), blocks })
}

/**
 * Answers a master that waits at a height: with decided blocks, or with what this master has of the running height. A claimant asks all masters when
 * it begins to claim, and does not repeat that. So it gets the blocks and the running height, but from each master only its own acts.
 */
export function serveHeight(turn: Turn, from: NodeId, height: number): void {
  noteHeight(turn, from, height - 1)
  const tip = tipHeight(turn.state)
  if (height <= tip) serveBlocks(turn, from, { t: 'getBlocks', request: 0, from: height, to: tip })
  if (noteClaimant(turn, from)) resendHeight(turn, from, turn.state.config.election.cluster)
  else if (height > tip) resendHeight(turn, from)
}

export function receiveBlocks(turn: Turn, input: Extract<NodeInput, { kind: 'blocks' }>): void {
  noteHeight(turn, input.from, input.height)
  for (const { block, certificate, facts } of input.blocks) {
    const height = block.header.height
    // The fetched block replaces what the log says of the height, unless the certificate in the log is verified.
    if (height <= tipHeight(turn.state) || turn.state.decided.get(height)?.certified === true) continue
    turn.state = { ...turn.state, fetchedUpTo: height }
    const known = turn.state.bodies.get(block.hash)
    keepBody(turn, { block, facts, logged: known?.logged ?? null })
    if (isLeading(turn.state)) logDecided(turn, certificate, true)
    else {
      const entry = { index: null, certificate, certified: true, asked: false }
      turn.state = { ...turn.state, decided: new Map(turn.state.decided).set(height, entry) }
    }
  }
  if (input.blocks.length > 0) later(turn, { kind: 'execute' })
  const running = turn.state.catchUp
  if (running !== null && running.request === input.request && input.blocks.length === 0) {
    askForBlocks(turn, running.target, running.base, new Set(running.failed).add(input.from), null)
  }
}

/** Called after each executed block: requests the next range, or ends the catch-up. */
export function catchUpAfterBlock(turn: Turn): void {
  const running = turn.state.catchUp
  if (running === null) return
  const tip = tipHeight(turn.state)
  if (tip >= running.target) {
    turn.state = { ...turn.state, catchUp: null }
    turn.timers.push({ name: 'blocks', after: null })
    if (running.base !== null) runGuard(turn, { kind: 'rebase', base: running.base })
    return
  }
  if (!turn.state.decided.has(tip + 1)) askForBlocks(turn, running.target, running.base, running.failed, running.peer)
}

/** The peer did not answer in time: asks another one, nearest first. */
export function catchUpTimeout(turn: Turn): void {
  const running = turn.state.catchUp
  if (running === null) return
  const failed = new Set(running.failed).add(running.peer)
  const left = nearestPeers(turn, failed).length > 0
  askForBlocks(turn, running.target, running.base, left ? failed : new Set(), null)
}
