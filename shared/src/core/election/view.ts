/** Takes in views of the registry. */
import { compareTokens, formatToken } from '../../ids.ts'
import type { RegistryView } from '../../protocol/control.ts'
import { isNewer, viewToken } from './known.ts'
import type { Turn } from './turn.ts'

/** A view is a hint (RG7): kept when it is newer and not below the token on disk (RG8). */
export function adoptView(turn: Turn, view: RegistryView): void {
  const { own, config, view: known } = turn.state
  if (view.cluster !== config.cluster) {
    turn.reject('PEER_UNEXPECTED', `a view of the registry of cluster ${view.cluster}`)
    return
  }
  if (own !== null && compareTokens(viewToken(view), own.token) < 0) {
    turn.reject(
      'LOWER_TOKEN',
      `the view has token ${formatToken(viewToken(view))}, but ${formatToken(own.token)} is on disk`,
    )
    return
  }
  if (!isNewer(view, known)) return
  turn.set({ view })
  // RG10: the pause has ended, so a claim that it held up is repeated at once.
  if (known !== null && known.pause !== null && view.pause === null) hastenClaim(turn, false)
}

/** Repeats a refused claim at once. With `lost`, also one whose answer can no longer arrive. */
export function hastenClaim(turn: Turn, lost: boolean): void {
  const { role } = turn.state
  if (role.kind === 'claiming' && (lost || role.retryAt !== null)) turn.set({ role: { ...role, retryAt: turn.now } })
}
