/**
 * The only code that reads Baton's own sentences. Receipts and stored reasons have nothing else, so these sentences never change. Each
 * pattern is anchored at a place that no text of a user can take.
 */

import type { BatonError } from '../base/errors.ts'

/** Why a transaction was refused, for programs: in the `details` of an error, and between nodes. */
export type Reason = {
  /** The ledger's code, such as `VERSION_CONFLICT`. A receipt has it in a field of its own. */
  readonly refusal?: string
  /** Which action of the transaction was refused, from 1. */
  readonly action?: number
  /** API32: of the state in which the master has refused it. */
  readonly height?: number
  /** HI4: the transaction has expired, and the node lacks the ids of earlier blocks. */
  readonly mayBeExecuted?: true
  /** HI4: the transaction was executed, and the node has dropped that block. */
  readonly lacksResult?: true
}

export function reasonOf({ details }: Pick<BatonError, 'details'>): Reason {
  return details
}

/** `rest` is the text after code and action. */
export function readRefusal(text: string): Reason & { readonly rest: string } {
  const [head, refusal, action] = /^(?:([A-Z][A-Z\d_]*): )?(?:action (\d{1,9}): )?/.exec(text)!
  const mayBeExecuted =
    /^EXPIRED: its last height was \d+(?:, the next block has \d+)?\. It may have been executed/.test(text)
  const known = { ...(refusal && { refusal }), ...(action && { action: Number(action) }) }
  return { ...known, ...(mayBeExecuted && { mayBeExecuted }), rest: text.slice(head.length) }
}

/** The height of the next block when a transaction was found expired; NaN for any other text. */
export function expiredAt(text: string): number {
  return Number(/^EXPIRED: its last height was \d+, the next block has (\d+)/.exec(text)?.[1])
}

/** The balance and the amount that was asked for, or the supply and its limit. */
export function amountsIn(text: string): readonly number[] {
  const found =
    /^(?:the account holds (\d+), (\d+) are asked for|(\d+) of \S+ exist(?:, and the limit is (\d+))?)$/.exec(
      readRefusal(text).rest,
    )
  return found?.slice(1).filter(Boolean).map(Number) ?? []
}

const SENTENCES = {
  'module-agreed': /^the members have agreed on this module/,
  'module-voted': /^\S+ has voted for this module/,
  'module-too-early': /^a module can begin at height \d+ at the earliest/,
  backup: /^its data is a backup/,
  'restart-recovery': /it has restarted, and may lack entries of the sync set$/,
  'of-node': /^(?:this node (?:has no route|answers only clients)|the token is not one that this node accepts)/,
} as const

export function says(text: string | null | undefined, sentence: keyof typeof SENTENCES): boolean {
  return SENTENCES[sentence].test(text ?? '')
}

/** SG10. It stands apart, because the console needs no other sentence. */
export function asksForAdoption(text: string): boolean {
  return /^the (?:cluster has not taken over from the old signer|validator has signed height \d+ without this cluster): run baton cometbft adopt/.test(
    text,
  )
}
