/** Performs the actions of a transaction, or of a proposal, in order. All of them take effect, or none (LE15). */
import { type ApplicationFailure, applicationFailure, type ExecutionOutcome } from '../application.ts'
import type { Draft } from './draft.ts'

/** `data` is in the receipt. */
export type ActionResult = { readonly ok: true; readonly data?: unknown } | ApplicationFailure

/** Returns the data of one action, or the list of the data of several. The caller discards all writes when one of them fails. */
export function allOrNone<Action>(actions: readonly Action[], perform: (action: Action) => ActionResult): ActionResult {
  const data: unknown[] = []
  for (const [index, action] of actions.entries()) {
    const acted = perform(action)
    if (acted.ok) data.push(acted.data ?? null)
    else return actions.length === 1 ? acted : applicationFailure(acted.code, `action ${index + 1}: ${acted.why}`)
  }
  if (data.every((item) => item === null)) return { ok: true }
  return { ok: true, data: data.length === 1 ? data[0] : data }
}

/** The outcome of actions that have written into `draft`. */
export function withWrites(acted: ActionResult, draft: Draft): ExecutionOutcome {
  if (!acted.ok) return acted
  const writes = draft.writes()
  return acted.data === undefined ? { ok: true, writes } : { ok: true, data: acted.data, writes }
}
