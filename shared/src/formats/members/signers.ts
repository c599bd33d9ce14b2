/** MB3: whose signatures a motion needs. */
import type { ClusterId, PublicKey } from '../../base/ids.ts'
import { quorum } from '../../base/quorum.ts'
import type { Motion } from './change.ts'
import { keysOf, type MemberSet, presentIn } from './member-list.ts'

export interface Needed {
  /** At least `count` of these. */
  readonly among: readonly ClusterId[]
  readonly count: number
  /** And this member in any case. */
  readonly also: ClusterId | null
}

/** @param set the one before the change */
export function neededFor({ voters }: MemberSet, what: Motion): Needed {
  const among = what.kind === 'claim-owner' ? voters.filter((voter) => voter !== what.cluster) : voters
  const also = what.kind === 'remove' && what.reason === 'leaves' ? what.cluster : null
  return { among, count: quorum(among.length), also }
}

export function isAsked({ among, also }: Needed, member: ClusterId): boolean {
  return member === also || among.includes(member)
}

export function areEnough({ among, count, also }: Needed, signers: readonly ClusterId[]): boolean {
  return among.filter((member) => signers.includes(member)).length >= count && (also === null || signers.includes(also))
}

/**
 * The member for which each key signs. The ledger knows no notices, so a rotated key signs once it has replaced the minter (LE13).
 * @param minters of the voters
 */
export function signingKeys(
  set: MemberSet,
  minters: ReadonlyMap<PublicKey, ClusterId>,
): ReadonlyMap<PublicKey, ClusterId> {
  const observers = presentIn(set).filter(({ standing }) => standing === 'observer')
  return new Map([...minters, ...observers.flatMap((one) => keysOf(one).map((key) => [key, one.cluster] as const))])
}
