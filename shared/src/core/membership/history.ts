/** RC5: how two processes find that they know different histories, although the numbers of their changes agree. */

import { toUtf8 } from '../../base/crypto/bytes.ts'
import type { Hash } from '../../base/ids.ts'
import type { HashFunction } from '../../base/step.ts'
import type { Continuation } from '../../formats/members/continuation.ts'
import { type MemberList, newestSet } from '../../formats/members/member-list.ts'

/** The hash of a change covers the changes before it, but not its block. */
export interface LastChange {
  readonly number: number
  readonly hash: Hash
  readonly height: number
}

export function lastChangeOf(members: MemberList): LastChange | undefined {
  const { number, hash } = newestSet(members)
  const executed = members.changes.at(-1)
  return executed && { number, hash, height: executed.height }
}

/** How a chain with this tip contradicts a change that is known from elsewhere. Null if it has the change, or has not reached its block. */
export function whyOtherHistory(own: MemberList, tip: number, { number, hash, height }: LastChange): string | null {
  const executed = own.changes[number - 1]
  const said = `change ${number} of the members in block ${height}`
  if (executed === undefined) return tip < height ? null : `${said}, but the chain of this node has no such change`
  if (executed.height === height && own.sets[number]!.hash === hash) return null
  return `${said}, but the chain of this node has another change ${number}, in block ${executed.height}`
}

/** Undefined without continuations. */
export function continuationsHash(hash: HashFunction, continuations: readonly Continuation[]): Hash | undefined {
  return continuations.length === 0 ? undefined : hash(toUtf8(continuations.map(({ next }) => next).join(' ')))
}
