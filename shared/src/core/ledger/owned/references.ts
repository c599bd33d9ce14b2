/**
 * A payer's reference executes once (LE22). The stored references form one queue, oldest first. Each new one removes expired ones from its front, so
 * that the queue needs no timer, and nobody can push another payer's reference out early (LE23).
 */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import { sameBytes } from '../../../base/codec/same-bytes.ts'
import { newBytes } from '../../../base/codec/small-bytes.ts'
import type { ClusterId, Hash, Height, PublicKey } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { StateView } from '../../chain/application.ts'
import { encodeOwnedAction, isMember, readPlainAction } from '../../chain/codec/owned-action.ts'
import type { ActionResult } from '../../chain/execution/all-or-none.ts'
import { damaged, storedField } from '../../chain/state/stored-field.ts'
import type { OwnedAction, Party, PlainAction } from '../../chain/transactions/actions.ts'
import type { Action } from '../../chain/types.ts'
import { type Acting, refuse } from './acting.ts'
import { readGuarded } from './guardians.ts'

export type Referenced = Extract<PlainAction, { kind: 'pay' | 'issue' | 'redeem' | 'once' }> & {
  readonly reference: string
}

/** Where a reference was executed, and with what. `time` is the date of the block. */
export interface UsedReference {
  readonly transaction: Hash
  readonly height: Height
  readonly index: number
  readonly time: number
  /** Without `from`, which is the payer. */
  readonly action: PlainAction
}

interface Entry extends UsedReference {
  /** The state key of the reference that was executed next. */
  readonly next: string | null
}

export const ALREADY_EXECUTED = 'ALREADY_EXECUTED'
export const REFERENCE_USED = 'REFERENCE_USED'

const QUEUE_KEY = 'j/references'
const [NO_NEXT] = encodeCanonical(null)
const KEPT_MS = LIMITS.referenceDays * 86_400_000
/** More than one, so that the queue shrinks after a busy time. */
const REMOVED_AT_ONCE = 2

export function hasReference(action: Action | OwnedAction): action is Referenced {
  return 'reference' in action && action.reference !== undefined
}

/** Whose reference it is: the account that pays, the member that issues, otherwise the key that signed first. */
export function payerOf(action: Referenced, first: PublicKey): Party {
  if (action.kind === 'issue') return `member:${action.asset.slice(0, action.asset.indexOf('/')) as ClusterId}`
  return action.kind === 'once' ? first : (action.from ?? first)
}

export function referenceKey(payer: Party, reference: string): string {
  return `i/${payer}/${reference}`
}

/** Null: it was not executed, or has expired. A key that has taken the place of lost keys also has their references. */
export function readReference(view: StateView, payer: Party, reference: string): UsedReference | null {
  for (const party of isMember(payer) ? [payer] : [payer, ...(readGuarded(view, payer)?.earlier ?? [])]) {
    const entry = readEntry(view, referenceKey(party, reference))
    if (entry === null) continue
    const { next: _, ...used } = entry
    return used
  }
  return null
}

/** Whether the reference was executed with this content. */
export function isRepeatOf(used: Pick<UsedReference, 'action'>, action: Referenced): boolean {
  const encoded = (one: PlainAction) => encodeCanonical(encodeOwnedAction(withoutPayer(one)))
  return sameBytes(encoded(used.action), encoded(action))
}

/**
 * A repeat is refused, and not passed over: otherwise the other actions of its transaction, such as a delivery, would take effect without it.
 * @param perform succeeds only with the payer's signature, so nobody else can use up a payer's reference
 */
export function performOnce(action: Referenced, acting: Acting, perform: () => ActionResult): ActionResult {
  const { draft, id, height, index, time } = acting
  const payer = payerOf(action, acting.signers.first)
  const used = readReference(draft, payer, action.reference)
  if (used?.transaction === id) return refuse('WRITTEN_TWICE', 'the transaction has one reference twice')
  if (used !== null) {
    const where = `in transaction ${used.transaction} at height ${used.height}`
    return isRepeatOf(used, action)
      ? refuse(ALREADY_EXECUTED, `its reference was executed ${where}`)
      : refuse(REFERENCE_USED, `its reference was executed with other content ${where}`)
  }
  const acted = perform()
  if (!acted.ok) return acted
  const entry = { transaction: id, height, index, time, action: withoutPayer(action), next: null }
  enqueue(acting, referenceKey(payer, action.reference), entry)
  return acted
}

function enqueue(acting: Acting, key: string, entry: Entry): void {
  const { draft } = acting
  const ends = readQueue(draft)
  draft.set(key, encodeEntry(entry))
  if (ends !== null) draft.set(ends.newest, withNext(draft.get(ends.newest), key))
  let oldest = ends?.oldest ?? key
  for (let removed = 0; removed < REMOVED_AT_ONCE; removed++) {
    const first = readEntry(draft, oldest)!
    if (first.next === null || !hasExpired(first, acting)) break
    draft.set(oldest, null)
    oldest = first.next
  }
  draft.set(QUEUE_KEY, encodeCanonical([oldest, key]))
}

/** The newest entry ends with null, which is one byte. So it need not be decoded and encoded again. */
function withNext(newest: Uint8Array | null, key: string): Uint8Array {
  if (newest === null || newest.at(-1) !== NO_NEXT) throw damaged('the newest reference')
  const next = encodeCanonical(key)
  const linked = newBytes(newest.length - 1 + next.length)
  linked.set(newest)
  linked.set(next, newest.length - 1)
  return linked
}

/** Dates come from clocks, so a number of blocks must have passed as well: a leap of the date alone removes no recent reference. */
function hasExpired(used: UsedReference, { time, height }: Acting): boolean {
  return time - used.time > KEPT_MS && height - used.height > LIMITS.transactionHeights
}

function withoutPayer(action: PlainAction): PlainAction {
  if (action.kind !== 'pay' && action.kind !== 'redeem') return action
  const { from: _, ...content } = action
  return content
}

export function readQueue(view: StateView): { readonly oldest: string; readonly newest: string } | null {
  return storedField(view.get(QUEUE_KEY), (fields) => ({
    oldest: fields.text(LIMITS.stateKeyCharacters),
    newest: fields.text(LIMITS.stateKeyCharacters),
  }))
}

export function readEntry(view: StateView, key: string): Entry | null {
  return storedField(view.get(key), (fields) => ({
    transaction: fields.hash(),
    height: fields.height(),
    index: fields.count(),
    time: fields.count(),
    action: fields.array(readPlainAction),
    next: fields.nullable(() => fields.text(LIMITS.stateKeyCharacters)),
  }))
}

function encodeEntry({ transaction, height, index, time, action, next }: Entry): Uint8Array {
  return encodeCanonical([hashToBytes(transaction), height, index, time, encodeOwnedAction(action), next])
}
