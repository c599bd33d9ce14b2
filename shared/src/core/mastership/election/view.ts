/** Takes in views of the registry. */

import { compareTokens, formatToken } from '../../../base/ids.ts'
import { reject, setState } from '../../../base/step.ts'
import type { RegistryView } from '../../../formats/registry-view.ts'
import type { CurrentStep } from './current-step.ts'
import { isNewer, viewToken } from './known.ts'

/** A view is a hint (RG7): kept when it is newer and not below the token on disk (RG8). */
export function adoptView(step: CurrentStep, view: RegistryView): void {
  const { own, config, view: known } = step.state
  if (view.cluster !== config.cluster) {
    reject(step, { code: 'PEER_UNEXPECTED', why: `a view of the registry of cluster ${view.cluster}` })
    return
  }
  if (own !== null && compareTokens(viewToken(view), own.token) < 0) {
    reject(step, {
      code: 'LOWER_TOKEN',
      why: `the view has token ${formatToken(viewToken(view))}, but ${formatToken(own.token)} is on disk`,
    })
    return
  }
  // RG13: a frozen view may come from another registry, whose numbers say nothing about one that decides.
  const isSignedAnew = known !== null && !isNewer(known, view) && (view.record ?? known.record) !== known.record
  if (!isNewer(view, known) && !isSignedAnew && (view.frozen !== null || known?.frozen === null)) return
  setState(step, { view })
  // RG10: the pause has ended, so a claim that it held up is repeated at once.
  if (known !== null && known.pause !== null && view.pause === null) hastenClaim(step, false)
}

/** Repeats a refused claim at once. With `lost`, also one whose answer can no longer arrive. */
export function hastenClaim(step: CurrentStep, lost: boolean): void {
  const { role } = step.state
  if (role.kind === 'claiming' && (lost || role.retryAt !== null))
    setState(step, { role: { ...role, retryAt: step.now } })
}
