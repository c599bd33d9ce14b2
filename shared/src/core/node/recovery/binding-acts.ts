/** Which acts in the log bind this cluster, and whether a log is complete enough to end a recovery (RC3). */

import { compareTokens } from '../../../ids.ts'
import type { LastClean } from '../../../protocol/registry-view.ts'
import type { Proposal, Vote } from '../../consensus/messages.ts'
import type { TransferMark } from '../log/types.ts'
import type { LoggedAct, NodeState } from '../state.ts'
import type { LogOrigin } from './types.ts'

/** True if nothing was cut from the log or written to it since the last clean epoch. An empty log proves nothing. */
export function isWhole({ crossed, lastToken }: LogOrigin, clean: LastClean): boolean {
  if (crossed !== null && compareTokens(crossed, clean.token) > 0) return false
  return lastToken.epoch > 0 && compareTokens(lastToken, clean.token) <= 0
}

/** The end mark of the newest transferred log in this one; null if there is none, or only a beginning. */
export function completeTransfer({ transferMarks }: NodeState): TransferMark | null {
  const newest = transferMarks.at(-1)
  return newest?.part === 'end' ? newest : null
}

/** The acts that bind this cluster. A transferred log replaces all acts before it. */
export function bindingActs({ acts, transferMarks }: NodeState): readonly LoggedAct[] {
  const begin = transferMarks.findLast(({ part }) => part === 'begin')
  return begin === undefined ? acts : acts.filter(({ index }) => index > begin.index)
}

export function isLogged(acts: readonly LoggedAct[], act: Vote | Proposal): boolean {
  return acts.some(({ content }) => {
    if (content.height !== act.height || content.round !== act.round || content.block !== act.block) return false
    return 'type' in act ? content.kind === 'vote' && content.type === act.type : content.kind === 'proposal'
  })
}
