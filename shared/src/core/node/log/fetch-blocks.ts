/** GU5: requests decided blocks and their certificates from the nearest peer that has them. */

import type { Height, Ms, NodeId } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { setTimer } from '../../../base/step.ts'
import type { LogBase } from '../../../formats/log/types.ts'
import { type CurrentStep, sendTo, setLog } from '../current-step.ts'
import type { NodeInput } from '../io.ts'
import { isLeading, tipHeight } from '../state.ts'
import type { CatchUp } from './types.ts'

/** A peer of whose answer nothing has arrived for this long is passed over. */
const ANSWER_MS = 1_000

/** If no peer has the next block yet, this node looks again after this long. */
const ASK_AGAIN_MS = 50

/** What a catch-up is to reach, and whom it passes over. */
type Goal = Pick<CatchUp, 'target' | 'base' | 'failed' | 'master'>

/** Fetches blocks up to `target`. */
export function startCatchUp(step: CurrentStep, target: Height): void {
  const running = step.state.log.catchUp
  if ((running !== null && running.target >= target) || tipHeight(step.state) >= target) return
  aimAt(step, { base: null, master: null, failed: new Set(), ...running, target })
}

/** Fetches the blocks that the log of `master` no longer has. True if all are executed here, so that this log may begin at `base`. */
export function catchUpToBase(step: CurrentStep, target: Height, base: LogBase, master: NodeId): boolean {
  const running = step.state.log.catchUp
  if (running !== null && running.target >= target && running.base !== null) return false
  if (tipHeight(step.state) >= target) return true
  aimAt(step, { target, base, master, failed: running?.failed ?? new Set() })
  return false
}

export function endCatchUp(step: CurrentStep): void {
  setLog(step, { catchUp: null })
  setTimer(step, 'blocks', null)
}

/** FL2: blocks that were asked for, or wait to be executed, are not asked for again. */
function aimAt(step: CurrentStep, goal: Goal): void {
  const { catchUp: running, decided } = step.state.log
  const isBusy = running?.asked !== null || decided.get(tipHeight(step.state) + 1)?.index === null
  if (running !== null && isBusy) setLog(step, { catchUp: { ...running, ...goal } })
  else askForBlocks(step, goal)
}

export function askForBlocks(step: CurrentStep, goal: Goal): void {
  const { config } = step.state
  const [peer] = nearestPeers(step, goal)
  setTimer(step, 'blocks', (peer === undefined ? ASK_AGAIN_MS : ANSWER_MS) as Ms)
  const request = step.state.log.requests + 1
  const from = (tipHeight(step.state) + 1) as Height
  const to = Math.min(goal.target, from + LIMITS.blockRange - 1) as Height
  const asked = peer === undefined ? null : { from, to, at: step.context.now }
  setLog(step, { requests: request, catchUp: { ...goal, request, peer: peer ?? config.election.node, asked } })
  if (peer === undefined) return
  step.events.push({ kind: 'catching-up', from, to: goal.target, peer })
  sendTo(step, peer, { t: 'getBlocks', request, from, to })
}

/** FL3: the answer of the peer that was asked is on its way. */
export function blocksArriving(step: CurrentStep, peer: NodeId): void {
  const running = step.state.log.catchUp
  if (running?.peer !== peer || running.asked === null) return
  // The chain may be waiting for the vote of a master.
  const mostMs = isLeading(step.state) ? LIMITS.delayedStepMs : LIMITS.fetchMs
  if (step.context.now - running.asked.at < mostMs) setTimer(step, 'blocks', ANSWER_MS as Ms)
}

/** A peer that was slow, or sent less than it could, lets the others have a turn. So no peer can hold up a catch-up by answering a little. */
export function noteAnswer(step: CurrentStep, input: Extract<NodeInput, { kind: 'blocks' }>): void {
  const running = step.state.log.catchUp
  if (running?.request !== input.request || running.peer !== input.from || running.asked === null) return
  const { from, to, at } = running.asked
  const tip = tipHeight(step.state)
  const bytes = input.blocks.reduce((sum, { block }) => sum + block.bytes.length, 0)
  // The driver leaves out blocks that this node has got in another way meanwhile.
  const isFull = tip >= from || from + input.blocks.length > to || bytes >= LIMITS.blockRangeBytes
  const isGood = isFull && step.context.now - at <= ANSWER_MS
  const answered = {
    ...running,
    asked: null,
    failed: isGood ? running.failed : new Set(running.failed).add(input.from),
  }
  setLog(step, { catchUp: answered })
  if (input.blocks.length === 0) askForBlocks(step, answered)
  else setTimer(step, 'blocks', ANSWER_MS as Ms)
}

/**
 * Linked peers that may have the next block and have not failed: those at this site first, and among equals those of this cluster. Followers of
 * other clusters do not tell their heights. Those at this site are asked anyway when many blocks are missing.
 */
export function nearestPeers(step: CurrentStep, { target, master, failed }: Goal): readonly NodeId[] {
  const { config } = step.state
  const { links, near, heights } = step.state.peers
  const next = tipHeight(step.state) + 1
  const hasNext = (node: NodeId) => node === master || (heights.get(node) ?? 0) >= next
  const isOwn = (node: NodeId) => links.get(node) === config.election.cluster
  const mayHaveNext = (node: NodeId) => near.has(node) && !isOwn(node) && target >= next + LIMITS.heightsAhead
  const distance = (node: NodeId) => (near.has(node) ? 0 : 4) + (hasNext(node) ? 0 : 2) + (isOwn(node) ? 0 : 1)
  return [...links.keys()]
    .filter((node) => !failed.has(node) && (hasNext(node) || mayHaveNext(node)))
    .sort((a, b) => distance(a) - distance(b) || (a < b ? -1 : 1))
}
