/** A line is known by what it asks of the ledger, not by its place or its spelling (CLI7). Progress files store these digests, so they must not change. */
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { PublicKey } from '@baton/shared/base/ids'
import { encodeOwnedAction } from '@baton/shared/core/chain/codec/owned-action'
import { decodeSigned, transactionId } from '@baton/shared/core/chain/codec/transaction'
import { applicationActions } from '@baton/shared/core/chain/types'
import { hasReference } from '@baton/shared/core/ledger/owned/references'
import { type AnyAction, sealsIn } from '../../client/action.ts'
import { inLatinLetters, lookOf } from '../../platform/text/invisible.ts'
import type { InputLine } from '../input/input-line.ts'
import type { LineContent } from './prepare-line.ts'

export interface ReadyLine {
  readonly line: InputLine
  readonly content: LineContent
  readonly digest: string
}

export const DIGEST_PATTERN = /^[0-9a-f]{16}$/

/** @param signer null when all lines are signed */
export function digestOf(content: LineContent, signer: PublicKey | null): string {
  if (content.kind === 'signed') return transactionId(sha256, content.bytes).slice(0, 16)
  const { actions } = content
  // Other readers make a line new, but must not repeat its payment.
  const readers = actions.some(isPayment) ? [] : sealsIn(actions).map((one) => one.readers.toSorted())
  return sha256(encodeCanonical([...actions.map((action) => fieldsOf(action, signer)), ...readers])).slice(0, 16)
}

/** A signed line has no actions here: it is one transaction, however often it is sent. */
export function actionsIn(content: LineContent): readonly AnyAction[] {
  return content.kind === 'actions' ? content.actions : []
}

/** Whether the action moves money, or proposes to. */
export function isPayment(action: AnyAction): boolean {
  return proposedIn(action).some(({ kind }) => PAYMENTS.has(kind))
}

/** The actions of a proposal, or else the action itself. */
export function proposedIn(action: AnyAction): readonly AnyAction[] {
  return action.kind === 'propose' ? action.actions : [action]
}

export function paysWithoutReference(signed: Uint8Array): boolean {
  const decoded = decodeSigned(sha256, signed)
  const actions = decoded.ok ? applicationActions(decoded.value.transaction) : []
  return actions.some((action) => isPayment(action) && !hasReference(action)) && actions.at(-1)!.kind !== 'once'
}

export function withoutReferences(actions: readonly AnyAction[]): readonly AnyAction[] {
  return actions.flatMap((action): AnyAction[] => {
    if (action.kind === 'propose')
      return [{ ...action, actions: withoutReferences(action.actions) as typeof action.actions }]
    if (!hasReference(action)) return [action]
    if (action.kind === 'once') return []
    const { reference: _, ...payment } = action
    return [payment]
  })
}

/**
 * The references of a line without what spreadsheets and people change in passing: leading zeros, case, signs, the width and the alphabet of letters.
 */
export function plainReferences(actions: readonly AnyAction[]): readonly string[] {
  return actions.filter(hasReference).map(({ reference }) =>
    inLatinLetters(lookOf(reference))
      .toLowerCase()
      .replace(/[^\p{L}\p{N}\p{M}]+/gu, ' ')
      .replace(/(?<!\d)0+(?=\d)/g, '')
      .replace(/(?<!\d) | (?!\d)/g, ''),
  )
}

const PAYMENTS: ReadonlySet<AnyAction['kind']> = new Set(['pay', 'issue', 'redeem', 'transfer', 'mint'])

/** Without the `sequence` of a transfer, which changes when a row is added above it, and without a `from` that need not be said. */
function fieldsOf(action: AnyAction, signer: PublicKey | null): readonly unknown[] {
  if (action.kind === 'transfer' || action.kind === 'mint') return [action.kind, action.to, action.amount]
  if ((action.kind !== 'pay' && action.kind !== 'redeem') || action.from !== signer) return encodeOwnedAction(action)
  const { from: _, ...own } = action
  return encodeOwnedAction(own)
}
