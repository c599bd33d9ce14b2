/** The proofs of the changes of the members (MB6), from a node or from the caller. A `NoticeBook` verifies them. */

import { sameBytes } from '@baton/shared/base/codec/same-bytes'
import { BatonError } from '@baton/shared/base/errors'
import type { Jws } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { encodeChange } from '@baton/shared/formats/members/change-codec'
import { givenUpBy } from '@baton/shared/formats/members/continuation'
import { changeNoticeSchema, isChangeNotice, peekChangeNotice, provenChange } from '@baton/shared/trust/change-notice'
import { peekToken } from '@baton/shared/trust/continuation-notice'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import * as z from 'zod'
import { readSaid } from '../api/open-header.ts'

const pageSchema = z.object({ changes: z.array(changeNoticeSchema).max(LIMITS.changesPerPage), more: z.boolean() })
/** Limits the memory that a node can take. The next call goes on from what was verified. */
const PAGES_MAX = 16

/** Those after number `after`. @throws BatonError */
export async function askChanges(get: (path: string) => Promise<unknown>, after: number): Promise<readonly Jws[]> {
  const lines: Jws[] = []
  for (let page = 0; page < PAGES_MAX; page++) {
    const answer = await get(`/v1/members/proofs?after=${after + lines.length}`)
    const { changes, more } = readSaid(pageSchema, answer)
    lines.push(...changes)
    if (!more) break
  }
  return lines
}

/** Whether these lines have no change beyond the first `proven`. */
export function areProven(lines: readonly Jws[], proven: number): boolean {
  return lines.filter(isChangeNotice).every((line) => {
    const read = peekChangeNotice(line)
    return read.ok && read.value.payload.change.number <= proven
  })
}

/** The number of the first of these changes that `trust` neither has, in the same form and block, nor has given up. Null: none. */
export function firstUnproven(
  given: readonly Jws[],
  trust: Pick<BookTrust, 'members' | 'continuations'>,
): number | null {
  const { members, continuations = [] } = trust
  const numbers = given.filter(isChangeNotice).flatMap((line) => {
    const read = peekChangeNotice(line)
    if (!read.ok) return members.changes.length + 1
    const { executed, mark } = provenChange(read.value, peekToken)
    const own = members.changes[executed.change.number - 1]
    const isSame = own !== undefined && sameBytes(encodeChange(own), encodeChange(executed))
    return isSame || givenUpBy(continuations, mark) !== null ? [] : executed.change.number
  })
  return numbers.length === 0 ? null : numbers.reduce((a, b) => Math.min(a, b), members.changes.length + 1)
}

/** A caller that gives changes relies on all of them. @throws BatonError BAD_REQUEST */
export function requireProven(given: readonly Jws[], trust: BookTrust): void {
  const number = firstUnproven(given, trust)
  if (number === null) return
  throw new BatonError('BAD_REQUEST', `\`notices\` has no valid proof of change ${number} of the members`, {
    remedy: 'give all `notices` that `provenMembers` has returned for this network',
  })
}
