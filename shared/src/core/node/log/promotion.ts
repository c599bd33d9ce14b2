/** What the log needs when this node becomes master, ends its recovery, or steps down. */

import type { Height, LogIndex, Token } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { firstBlock } from '../../chain/state/first-block.ts'
import { checkStoredBody } from '../../chain/state/stored-block.ts'
import { type CurrentStep, setLog } from '../current-step.ts'
import { loggedDecisions, loggedHeight, tipHeight } from '../state.ts'
import { logDecided, writeDecided } from './log-entries.ts'
import { changeRecords } from './records/series.ts'
import { writeEntry } from './run-guard.ts'

/** Decided heights in the log are held once the barrier after them is. Then clients that ask again may be answered (GU2). */
export function releaseDecided(step: CurrentStep): void {
  const index = (step.state.guard.last.index + 1) as LogIndex
  const logged = loggedDecisions(step.state)
  const executed = loggedHeight(step.state)
  const heights = [...(executed ? [executed] : []), ...logged.sort((a, b) => a - b)] as Height[]
  setLog(step, { releases: heights.map((height) => ({ index, what: { kind: 'height', height } })) })
}

/**
 * Logs the blocks that this node fetched while it followed, executed or not. The required set must hold them before any client is told of
 * them (GU1, GU2).
 */
export function logFetched(step: CurrentStep): void {
  const tip = tipHeight(step.state)
  const logged = loggedHeight(step.state)
  // LE20: the log can be older than a state that this node has taken.
  const stored = firstBlock(step.context.chain) - 1
  const first = logged === null ? Math.max(1, tip) : Math.max(logged + 1, tip - LIMITS.blockRange + 1, stored)
  for (let height = first; height <= tip; height++) logExecuted(step, height as Height)
  const { decided, bodies } = step.state.log
  const fetched = [...decided.values()].filter(
    ({ index, certificate }) => index === null && bodies.has(certificate.block),
  )
  for (const { certificate, certified } of fetched.sort((a, b) => a.certificate.height - b.certificate.height)) {
    logDecided(step, certificate, certified)
  }
}

/** HI3: a damaged block ends the node. In the log it would reach the standbys, and keep this node from starting again. */
function logExecuted(step: CurrentStep, height: Height): void {
  const { block, certificate } = checkStoredBody(step.context.hash, step.context.chain, height)
  writeEntry(step, { kind: 'body', block: block.bytes }, null)
  const index = writeDecided(step, certificate, height)
  setLog(step, { executedAt: [...step.state.log.executedAt, { height, index }] })
}

/** RC3: the grant on disk still says `recovering`, so the end is stored beside it. */
export function keepRecovered(step: CurrentStep, token: Token): void {
  setLog(step, { recovered: token })
  step.write.push({ kind: 'recovered', token })
}

export function dropReleases(step: CurrentStep): void {
  setLog(step, { releases: [], heldTokens: new Map() })
  // WL2: no program has read under the next mastership of this node.
  changeRecords(step, { writer: null, waitingRead: null, draft: null })
}
