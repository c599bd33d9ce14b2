/** GU5: sends decided blocks to peers that lag, and takes in those that this node has requested. */

import type { Height, NodeId } from '../../../ids.ts'
import { LIMITS } from '../../../limits.ts'
import type { GetBlocks } from '../../../protocol/peer.ts'
import { setTimer } from '../../step.ts'
import { type CurrentStep, later, sendTo } from '../current-step.ts'
import type { NodeInput } from '../io.ts'
import { noteClaimant } from '../peers/claimants.ts'
import { noteHeight } from '../peers/peer-heights.ts'
import { resendHeight } from '../peers/show-height.ts'
import { isLeading, tipHeight } from '../state.ts'
import { askForBlocks, nearestPeers } from './fetch-blocks.ts'
import { keepBody } from './interpret.ts'
import { logDecided } from './log-entries.ts'
import { runGuard } from './run-guard.ts'

/** Sends blocks of this node's chain. */
export function serveBlocks(step: CurrentStep, from: NodeId, message: GetBlocks): void {
  const blocks: { block: Uint8Array; certificate: Uint8Array }[] = []
  let bytes = 0
  const last = Math.min(message.to, message.from + LIMITS.blockRange - 1, tipHeight(step.state))
  for (let height = message.from; height <= last && bytes < LIMITS.appendBytes; height++) {
    const stored = step.context.chain.block(height as Height)
    if (stored === null) break
    blocks.push({ block: stored.bytes, certificate: stored.certificate })
    bytes += stored.bytes.length + stored.certificate.length
  }
  sendTo(step, from, { t: 'blocks', request: message.request, height: tipHeight(step.state), blocks })
}

/**
 * Answers a master that waits at a height: with decided blocks, or with what this master has of the running height. A claimant asks all masters when
 * it begins to claim, and does not repeat that. So it gets the blocks and the running height, but from each master only its own acts.
 */
export function serveHeight(step: CurrentStep, from: NodeId, height: number): void {
  noteHeight(step, from, height - 1)
  const tip = tipHeight(step.state)
  if (height <= tip) serveBlocks(step, from, { t: 'getBlocks', request: 0, from: height, to: tip })
  if (noteClaimant(step, from)) resendHeight(step, from, step.state.config.election.cluster)
  else if (height > tip) resendHeight(step, from)
}

export function receiveBlocks(step: CurrentStep, input: Extract<NodeInput, { kind: 'blocks' }>): void {
  noteHeight(step, input.from, input.height)
  for (const { block, certificate, facts } of input.blocks) {
    const height = block.header.height
    // The fetched block replaces what the log says of the height, unless the certificate in the log is verified.
    if (height <= tipHeight(step.state) || step.state.decided.get(height)?.certified === true) continue
    step.state = { ...step.state, fetchedUpTo: height }
    const known = step.state.bodies.get(block.hash)
    keepBody(step, { block, facts, logged: known?.logged ?? null })
    if (isLeading(step.state)) logDecided(step, certificate, true)
    else {
      const entry = { index: null, certificate, certified: true, asked: false }
      step.state = { ...step.state, decided: new Map(step.state.decided).set(height, entry) }
    }
  }
  if (input.blocks.length > 0) later(step, { kind: 'execute' })
  const running = step.state.catchUp
  if (running !== null && running.request === input.request && input.blocks.length === 0) {
    askForBlocks(step, running.target, running.base, new Set(running.failed).add(input.from), null)
  }
}

/** Called after each executed block: requests the next range, or ends the catch-up. */
export function catchUpAfterBlock(step: CurrentStep): void {
  const running = step.state.catchUp
  if (running === null) return
  const tip = tipHeight(step.state)
  if (tip >= running.target) {
    step.state = { ...step.state, catchUp: null }
    setTimer(step, 'blocks', null)
    if (running.base !== null) runGuard(step, { kind: 'rebase', base: running.base })
    return
  }
  if (!step.state.decided.has(tip + 1)) askForBlocks(step, running.target, running.base, running.failed, running.peer)
}

/** The peer did not answer in time: asks another one, nearest first. */
export function catchUpTimeout(step: CurrentStep): void {
  const running = step.state.catchUp
  if (running === null) return
  const failed = new Set(running.failed).add(running.peer)
  const left = nearestPeers(step, failed).length > 0
  askForBlocks(step, running.target, running.base, left ? failed : new Set(), null)
}
