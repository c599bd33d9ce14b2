/** RG9: a barred node reports that its results match the network's; then its bar may end. */

import { sameToken } from '../../../base/ids.ts'
import type { RegistryView } from '../../../formats/registry-view.ts'
import { type CurrentStep, setResults } from '../current-step.ts'
import { isLeading, lacksBlocks, type NodeState, tipHeight } from '../state.ts'

const SAY_AGAIN_MS = 1_000

/** The registry may already have noted the verification and leave the bar to an operator (RG9). Then there is nothing more to report. */
export function noteBar(step: CurrentStep, { bars, quarantine }: RegistryView): void {
  const { node } = step.state.config.election
  const known = quarantine.some((barred) => barred.node === node && barred.verified !== null)
  const barred = bars.includes(node) && !known
  if (barred === (step.state.results.verifying !== null)) return
  setResults(step, { verifying: barred ? { since: tipHeight(step.state), saidAt: null } : null })
}

/** Repeated, at most once a second, until the registry shows that the bar is lifted. */
export function sayVerified(step: CurrentStep): void {
  const { election } = step.state
  const { verifying } = step.state.results
  const { own } = election
  if (verifying === null || own === null || !isVerified(step.state) || !election.authority.linkUp) return
  if (verifying.saidAt !== null && step.context.now - verifying.saidAt < SAY_AGAIN_MS) return
  setResults(step, { verifying: { ...verifying, saidAt: step.context.now } })
  step.send.push({ kind: 'verified', token: own.token, height: tipHeight(step.state) })
}

/**
 * True if this node follows the stream with a complete log and has executed all of it, up to a certified block above the height of the bar.
 * That block's header names the result of the block before it, so all earlier results match the network's (GU4).
 */
function isVerified(state: NodeState): boolean {
  const { election, guard, config, results } = state
  const { resync, decided } = state.log
  const { view, own } = election
  if (results.verifying === null || view === null || own === null || isLeading(state) || !sameToken(view, own.token))
    return false
  if (view.orders.some(({ node }) => node === config.election.node)) return false
  if (guard.role.kind !== 'following' || !guard.role.attached || resync !== null || lacksBlocks(state)) return false
  return decided.size === 0 && tipHeight(state) > results.verifying.since
}
