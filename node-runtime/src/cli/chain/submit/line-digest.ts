/** A line is known by what it asks of the ledger, not by its place or its spelling (CLI7). Progress files store these digests, so they must not change. */
import { encodeCanonical } from '@baton/shared/codec/cbor'
import { encodeOwnedAction } from '@baton/shared/codec/owned-action'
import { transactionId } from '@baton/shared/codec/transaction'
import { hasReference } from '@baton/shared/core/ledger/owned/references'
import { sha256 } from '@baton/shared/crypto/hash-node'
import type { AnyAction } from '../../../client/action.ts'
import type { InputLine } from '../../../input/input-line.ts'
import type { LineContent } from './prepare-line.ts'

export interface ReadyLine {
  readonly line: InputLine
  readonly content: LineContent
  readonly digest: string
}

export const DIGEST_PATTERN = /^[0-9a-f]{16}$/

export function digestOf(content: LineContent): string {
  return content.kind === 'signed' ? transactionId(sha256, content.bytes).slice(0, 16) : digestOfAll(content.actions)
}

/** A signed line has no actions here: it is one transaction, however often it is sent. */
export function actionsIn(content: LineContent): readonly AnyAction[] {
  return content.kind === 'actions' ? content.actions : []
}

/** Whether the action moves money, or proposes to. */
export function isPayment(action: AnyAction): boolean {
  return action.kind === 'propose' ? action.actions.some(isPayment) : PAYMENTS.has(action.kind)
}

/** The digest that the line would have without its references. Null: it has none. */
export function digestWithoutReferences(actions: readonly AnyAction[]): string | null {
  if (!actions.some(hasReference)) return null
  const bare = actions.flatMap((action): AnyAction[] => {
    if (!hasReference(action)) return [action]
    if (action.kind === 'once') return []
    const { reference: _, ...payment } = action
    return [payment]
  })
  return digestOfAll(bare)
}

const PAYMENTS: ReadonlySet<AnyAction['kind']> = new Set(['pay', 'issue', 'redeem', 'transfer', 'mint'])

function digestOfAll(actions: readonly AnyAction[]): string {
  return sha256(encodeCanonical(actions.map(fieldsOf))).slice(0, 16)
}

/** Without the `sequence` of a transfer, which changes when a row is added above it. */
function fieldsOf(action: AnyAction): readonly unknown[] {
  if (action.kind === 'transfer' || action.kind === 'mint') return [action.kind, action.to, action.amount]
  return encodeOwnedAction(action)
}
