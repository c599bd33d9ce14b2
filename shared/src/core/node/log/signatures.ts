/** SG1: the `signature` entries of the log. Each holds the whole sign state, so only the newest one counts. */

import type { LogIndex } from '../../../base/ids.ts'
import type { SignState } from '../../../formats/log/sign-state.ts'
import { NOTHING_SIGNED } from '../../mastership/signer/sign-rules.ts'
import { type CurrentStep, setLog } from '../current-step.ts'
import type { NodeState } from '../state.ts'
import type { LoggedSignature, LogState } from './types.ts'

export function signStateOf({ log }: { readonly log: Pick<LogState, 'signatures'> }): SignState {
  return log.signatures.at(-1)?.state ?? NOTHING_SIGNED
}

/** Remembers a new `signature` entry. Held entries can no longer be truncated, so only the newest of those is kept. */
export function keepSignature(step: CurrentStep, logged: LoggedSignature): void {
  const first = newestHeld(step.state)
  const signatures = step.state.log.signatures.filter(({ index }) => first === null || index >= first)
  setLog(step, { signatures: [...signatures, logged] })
}

/** GU6: the index of the oldest `signature` entry that compaction must leave in the log. */
export function firstSignature(state: NodeState): number {
  return newestHeld(state) ?? state.log.signatures[0]?.index ?? Number.POSITIVE_INFINITY
}

function newestHeld({ log: { signatures }, guard }: NodeState): LogIndex | null {
  return signatures.findLast(({ index }) => index <= guard.knownHeld)?.index ?? null
}
