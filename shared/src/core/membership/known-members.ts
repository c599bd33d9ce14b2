/** MB42: which changes of the members a process knows, and which proof it takes next. The caller verifies each proof. */

import type { HashFunction } from '../../base/step.ts'
import type { ExecutedChange } from '../../formats/members/change.ts'
import type { MemberList } from '../../formats/members/member-list.ts'
import { withChange } from '../../formats/members/next-set.ts'

export interface KnownMembers {
  /** By the proofs that the process has. The next proof is verified with this list. */
  readonly proven: MemberList
  /** The longest list that it knows. Links, grants and notices are judged with this one. */
  readonly longest: MemberList
}

export function knownAtFounding(founders: MemberList): KnownMembers {
  return { proven: founders, longest: founders }
}

export function hasProof({ proven }: KnownMembers, { change }: ExecutedChange): boolean {
  return change.number <= proven.changes.length
}

export function isNextProof({ proven }: KnownMembers, { change }: ExecutedChange): boolean {
  return change.number === proven.changes.length + 1
}

/** Proofs are taken by number, without gaps: returns `known` itself unless the change follows the proven ones. */
export function withProof(hash: HashFunction, known: KnownMembers, executed: ExecutedChange): KnownMembers {
  const next = withChange(hash, known.proven, executed)
  return next.ok ? withList({ ...known, proven: next.value }, next.value) : known
}

/** Takes a list that needs no proof, such as that of the own chain. Returns `known` itself unless the list has more changes. */
export function withList(known: KnownMembers, list: MemberList): KnownMembers {
  return list.changes.length > known.longest.changes.length ? { ...known, longest: list } : known
}
