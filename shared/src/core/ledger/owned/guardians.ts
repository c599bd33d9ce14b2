/**
 * LE25: the guardian of a key is the one member that can freeze it. An admission needs no consent, so it alone must not give this power: the guardian
 * is fixed when the ledger first meets the key.
 */
import { formatAccount } from '../../../base/codec/account.ts'
import { encodeCanonical } from '../../../base/codec/cbor.ts'
import { publicKeyBytes } from '../../../base/codec/public-key.ts'
import type { ClusterId, PublicKey } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { StateView, StateWrite } from '../../chain/application.ts'
import type { ActionResult } from '../../chain/execution/all-or-none.ts'
import { storedField } from '../../chain/state/stored-field.ts'
import type { OwnedAction } from '../../chain/transactions/actions.ts'
import { ACCOUNT_PREFIX } from '../built-in/transfers.ts'
import { type Acting, DONE, refuse, unauthorized } from './acting.ts'
import type { Admission, Members } from './members.ts'

export interface Guarded {
  /** Null: no member can freeze the key. */
  readonly guardian: ClusterId | null
  readonly frozen: boolean
  /** The key to which balances and records can move. Only a frozen key has one. */
  readonly successor: PublicKey | null
  /** The keys whose successor this key is, also through others. The latest comes first. */
  readonly earlier: readonly PublicKey[]
}

/** Null: the guardian is not fixed yet. */
export function readGuarded(view: StateView, key: PublicKey): Guarded | null {
  const stored = storedField(view.get(guardedKey(key)), (fields) => ({
    guardian: fields.nullable(() => fields.cluster()),
    frozen: fields.boolean(),
    successor: fields.nullable(() => fields.publicKey()),
    earlier: fields.list(LIMITS.earlierKeys, (item) => item.publicKey()),
  }))
  // LE26. Any member can freeze the published key of a newcomer before it becomes an owner key.
  const isOwnerKey = stored?.frozen && view.changedMembers?.() != null && view.mintsFor?.(key) != null
  return isOwnerKey ? { ...stored, frozen: false, successor: null } : stored
}

export function guardedOf(view: StateView, key: PublicKey, members: Members): Guarded {
  return readGuarded(view, key) ?? firstGuarded(members.admissionsOf(key, view))
}

/**
 * Admissions from before version 3 have no order, so of several members none is the guardian.
 * @param first the guardian if no member has admitted the key
 */
export function firstGuarded(admissions: readonly Admission[], first: ClusterId | null = null): Guarded {
  const guardian = admissions.length > 1 ? null : (admissions[0]?.member ?? first)
  return { guardian, frozen: false, successor: null, earlier: [] }
}

/** @param first the guardian if the key is new */
export function fixGuardian({ draft, members }: Acting, key: PublicKey, first: ClusterId | null): Guarded {
  const known = readGuarded(draft, key)
  if (known !== null) return known
  // Units are the only trace of a use before version 3 that can be looked up by the key alone.
  const isNew = draft.get(ACCOUNT_PREFIX + key) === null
  const guarded = firstGuarded(members.admissionsOf(key, draft), isNew ? first : null)
  draft.apply([guardedWrite(key, guarded)])
  return guarded
}

/** The key alone cannot leave a guardian that has admitted it: a thief would do that first. */
export function entrust({ key, member }: Extract<OwnedAction, { kind: 'entrust' }>, acting: Acting): ActionResult {
  const { draft, members, signers } = acting
  if (member !== undefined && !hasAdmitted(acting, member, key)) return notAdmitted(member, key)
  const known = guardedOf(draft, key, members)
  const { guardian } = known
  const isFree = guardian === null || guardian === member || !hasAdmitted(acting, guardian, key)
  if (!(signers.include(key) && (isFree || signers.actFor(guardian))) && !signers.areMostMembers()) {
    return unauthorized(`${formatAccount(key)}${isFree ? '' : ` with an agent of ${guardian}`}, or most members,`)
  }
  // Without a guardian, nobody could end the freeze.
  const frozen = known.frozen && member !== undefined
  draft.apply([guardedWrite(key, { ...known, guardian: member ?? null, frozen, successor: null })])
  return DONE
}

export function hasAdmitted({ draft, members }: Acting, member: ClusterId, key: PublicKey): boolean {
  return members.admissionsOf(key, draft).some((admission) => admission.member === member)
}

export function notAdmitted(member: ClusterId, key: PublicKey) {
  return refuse('NOT_ADMITTED', `${member} has not admitted ${formatAccount(key)}`)
}

export function guardedWrite(key: PublicKey, { guardian, frozen, successor, earlier }: Guarded): StateWrite {
  const value = [guardian, frozen, successor === null ? null : publicKeyBytes(successor), earlier.map(publicKeyBytes)]
  return { key: guardedKey(key), value: encodeCanonical(value) }
}

export function guardedKey(key: PublicKey): string {
  return `g/${key}`
}
