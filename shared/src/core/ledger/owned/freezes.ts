/** LE26: a guardian freezes a key and names its successor. What that means for the key's transactions, and for those of others. */
import { formatAccount } from '../../../base/codec/account.ts'
import type { ClusterId, PublicKey } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { ExecutionOutcome, StateView } from '../../chain/application.ts'
import { isMember } from '../../chain/codec/owned-action.ts'
import type { ActionResult } from '../../chain/execution/all-or-none.ts'
import type { OwnedAction, PlainAction } from '../../chain/transactions/actions.ts'
import type { Action } from '../../chain/types.ts'
import { type Acting, DONE, refuse, unauthorized } from './acting.ts'
import { issuerOf } from './assets.ts'
import {
  firstGuarded,
  fixGuardian,
  guardedOf,
  guardedWrite,
  hasAdmitted,
  notAdmitted,
  readGuarded,
} from './guardians.ts'
import type { Admission } from './members.ts'

type Of<Kind extends OwnedAction['kind']> = Extract<OwnedAction, { kind: Kind }>

export function freeze({ key, successor }: Of<'freeze'>, acting: Acting): ActionResult {
  const { draft, members, minters, signers } = acting
  if (minters.mints(key, draft))
    return refuse('OWNER_KEY', `${formatAccount(key)} is an owner key, which replace-minter replaces`)
  const known = guardedOf(draft, key, members)
  const { guardian } = known
  if (guardian === null) return refuse('NOT_GUARDIAN', `no member is the guardian of ${formatAccount(key)}`)
  if (!signers.actFor(guardian)) return unauthorized(`an agent of ${guardian}`)
  if (!known.frozen && !hasAdmitted(acting, guardian, key)) return notAdmitted(guardian, key)
  draft.apply([guardedWrite(key, { ...known, frozen: true, successor: successor ?? known.successor })])
  return successor === undefined ? DONE : succeed(acting, guardian, successor, [key, ...known.earlier])
}

/** The references of `earlier` hold for the successor too, so only its own guardian may add to them. */
function succeed(acting: Acting, guardian: ClusterId, key: PublicKey, earlier: readonly PublicKey[]): ActionResult {
  const known = guardedOf(acting.draft, key, acting.members)
  if (known.frozen) return keyFrozen(key)
  if (!hasAdmitted(acting, guardian, key)) return notAdmitted(guardian, key)
  if (known.guardian !== guardian)
    return refuse('NOT_GUARDIAN', `${guardian} is not the guardian of ${formatAccount(key)}`)
  const all = [...new Set([...earlier, ...known.earlier])].filter((one) => one !== key)
  acting.draft.apply([guardedWrite(key, { ...known, earlier: all.slice(0, LIMITS.earlierKeys) })])
  return DONE
}

export function unfreeze({ key }: Of<'unfreeze'>, { draft, signers }: Acting): ActionResult {
  const known = readGuarded(draft, key)
  if (!known?.frozen || known.guardian === null) return notFrozen(key)
  if (!signers.actFor(known.guardian)) return unauthorized(`an agent of ${known.guardian}`)
  draft.apply([guardedWrite(key, { ...known, frozen: false, successor: null })])
  return DONE
}

export function isFrozen(view: StateView, key: PublicKey): boolean {
  return readGuarded(view, key)?.frozen ?? false
}

/** Refuses a frozen sender, and fixes the guardian of a new one. */
export function acceptKey(
  key: PublicKey,
  admissions: readonly Admission[],
  rules: number,
  view: StateView,
): ExecutionOutcome {
  if (rules < 3) return { ok: true, writes: [] }
  const known = readGuarded(view, key)
  if (known?.frozen) return keyFrozen(key)
  return { ok: true, writes: known === null ? [guardedWrite(key, firstGuarded(admissions))] : [] }
}

/** Runs before each action: fixes the guardians of the keys to which it gives something, and refuses what would pass a freeze. */
export function meetKeys(action: Action | PlainAction, acting: Acting): ActionResult {
  if (acting.rules < 3) return DONE
  switch (action.kind) {
    case 'admit':
      fixGuardian(acting, action.key, action.member)
      return DONE
    case 'expel':
      fixGuardian(acting, action.key, null)
      return DONE
    case 'give':
      for (const party of action.writers.parties) if (!isMember(party)) fixGuardian(acting, party, null)
      return DONE
    case 'pay':
    case 'transfer':
      return meetPayee(acting, action.to, null)
    case 'issue':
      return meetPayee(acting, action.to, issuerOf(action.asset))
    case 'mint':
      return meetPayee(acting, action.to, memberOfSender(acting))
    case 'replace-minter':
      return meetOwnerKey(acting, action.to)
    default:
      return DONE
  }
}

/** What is paid to a key that has been replaced might never move on. */
function meetPayee(acting: Acting, key: PublicKey, first: ClusterId | null): ActionResult {
  const { successor } = fixGuardian(acting, key, first)
  if (successor === null) return DONE
  return refuse('KEY_REPLACED', `${formatAccount(key)} is frozen, and its successor is ${formatAccount(successor)}`)
}

/** An owner key cannot be frozen. So a member could otherwise take the key of a thief away from its guardian. */
function meetOwnerKey(acting: Acting, key: PublicKey): ActionResult {
  const member = memberOfSender(acting)
  const { guardian, frozen } = fixGuardian(acting, key, member)
  if (frozen) return keyFrozen(key)
  if (guardian === null || member === null || guardian === member) return DONE
  return refuse('NOT_GUARDIAN', `${guardian} is the guardian of ${formatAccount(key)}`)
}

function memberOfSender({ members, signers, draft }: Acting): ClusterId | null {
  return members.admissionsOf(signers.first, draft).find(({ agent }) => agent)?.member ?? null
}

export function keyFrozen(key: PublicKey) {
  return refuse('KEY_FROZEN', `${formatAccount(key)} is frozen`)
}

export function notFrozen(key: PublicKey) {
  return refuse('NOT_FROZEN', `${formatAccount(key)} is not frozen`)
}
