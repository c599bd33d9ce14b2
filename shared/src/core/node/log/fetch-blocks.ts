/** GU5: requests decided blocks and their certificates from the nearest peer that has them. */

import type { Height, Ms, NodeId } from '../../../ids.ts'
import { LIMITS } from '../../../limits.ts'
import type { LogBase } from '../../../ports/node-store.ts'
import { setTimer } from '../../step.ts'
import { type CurrentStep, sendTo } from '../current-step.ts'
import { tipHeight } from '../state.ts'

/** A peer that has not answered for this long is passed over. */
const ANSWER_MS = 1_000

/** If no peer has the next block yet, this node looks again after this long. */
const ASK_AGAIN_MS = 50

/** Fetches blocks up to `target`. */
export function startCatchUp(step: CurrentStep, target: Height): void {
  const running = step.state.catchUp
  if ((running !== null && running.target >= target) || tipHeight(step.state) >= target) return
  askForBlocks(step, target, running?.base ?? null, running?.failed ?? new Set(), null)
}

/** Fetches the blocks that the log of `master` no longer has. True if all are executed here, so that this log may begin at `base`. */
export function catchUpToBase(step: CurrentStep, target: Height, base: LogBase, master: NodeId): boolean {
  const running = step.state.catchUp
  if (running !== null && running.target >= target && running.base !== null) return false
  if (tipHeight(step.state) >= target) return true
  askForBlocks(step, target, base, running?.failed ?? new Set(), master)
  return false
}

export function askForBlocks(
  step: CurrentStep,
  target: Height,
  base: LogBase | null,
  failed: ReadonlySet<NodeId>,
  preferred: NodeId | null,
): void {
  const peers = nearestPeers(step, failed)
  const peer = preferred !== null && !failed.has(preferred) && step.state.links.has(preferred) ? preferred : peers[0]
  setTimer(step, 'blocks', (peer === undefined ? ASK_AGAIN_MS : ANSWER_MS) as Ms)
  const request = step.state.counters.request + 1
  const chosen = peer ?? step.state.config.election.node
  step.state = {
    ...step.state,
    counters: { request },
    catchUp: { target, base, request, peer: chosen, askedAt: step.context.now, failed },
  }
  if (peer === undefined) return
  const from = (tipHeight(step.state) + 1) as Height
  const to = Math.min(target, from + LIMITS.blockRange - 1) as Height
  step.events.push({ kind: 'catching-up', from, to: target, peer })
  sendTo(step, peer, { t: 'getBlocks', request, from, to })
}

/** Linked peers that may have the next block and have not failed: same cluster and site, same cluster, then the others. */
export function nearestPeers(step: CurrentStep, failed: ReadonlySet<NodeId>): readonly NodeId[] {
  const { links, heights, config } = step.state
  const next = tipHeight(step.state) + 1
  const distance = (node: NodeId): number => {
    if (links.get(node) !== config.election.cluster) return 2
    return config.sites.get(node) === config.election.site ? 0 : 1
  }
  return [...links.keys()]
    .filter((node) => (heights.get(node) ?? 0) >= next && !failed.has(node))
    .sort((a, b) => distance(a) - distance(b) || (a < b ? -1 : 1))
}
