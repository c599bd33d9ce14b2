/** RG9: a barred node reports that its results match the network's; then its bar may end. */
import { type Height, type Instant, sameToken } from '../../../ids.ts'
import type { RegistryView } from '../../../protocol/control.ts'
import { isLeading, type NodeState, tipHeight } from '../state.ts'
import type { Turn } from '../turn.ts'

export interface Verifying {
  /** The tip when the bar became known. */
  readonly since: Height
  readonly saidAt: Instant | null
}

const SAY_AGAIN_MS = 1_000

/** The registry may already have noted the verification and leave the bar to an operator (RG9). Then there is nothing more to report. */
export function noteBar(turn: Turn, { bars, quarantine = [] }: RegistryView): void {
  const { node } = turn.state.config.election
  const known = quarantine.some((barred) => barred.node === node && barred.verified !== null)
  const barred = bars.includes(node) && !known
  if (barred === (turn.state.verifying !== null)) return
  turn.state = { ...turn.state, verifying: barred ? { since: tipHeight(turn.state), saidAt: null } : null }
}

/** Repeated, at most once a second, until the registry shows that the bar is lifted. */
export function sayVerified(turn: Turn): void {
  const { verifying, election } = turn.state
  const { own } = election
  if (verifying === null || own === null || !isVerified(turn.state) || !election.authority.linkUp) return
  if (verifying.saidAt !== null && turn.context.now - verifying.saidAt < SAY_AGAIN_MS) return
  turn.state = { ...turn.state, verifying: { ...verifying, saidAt: turn.context.now } }
  turn.send.push({ kind: 'verified', token: own.token, height: tipHeight(turn.state) })
}

/**
 * True if this node follows the stream with a complete log and has executed all of it, up to a certified block above the height of the bar.
 * That block's header names the result of the block before it, so all earlier results match the network's (GU4).
 */
function isVerified(state: NodeState): boolean {
  const { verifying, election, guard, resync, catchUp, decided, config } = state
  const { view, own } = election
  if (verifying === null || view === null || own === null || isLeading(state) || !sameToken(view, own.token))
    return false
  if (view.orders.some(({ node }) => node === config.election.node)) return false
  if (guard.role.kind !== 'following' || !guard.role.attached || resync !== null || catchUp !== null) return false
  return decided.size === 0 && tipHeight(state) > verifying.since
}
