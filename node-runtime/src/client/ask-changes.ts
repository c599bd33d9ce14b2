/** The proofs of the changes of the members (MB6), from a node or from the caller. A `NoticeBook` verifies them. */

import { BatonError } from '@baton/shared/base/errors'
import type { Jws } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { changeNoticeSchema, isChangeNotice, peekChangeNotice } from '@baton/shared/trust/change-notice'
import { z } from 'zod'
import { readSaid } from '../api/open-header.ts'
import { nullFor } from './proof-source.ts'

const pageSchema = z.object({ changes: z.array(changeNoticeSchema).max(LIMITS.changesPerPage), more: z.boolean() })
/** Limits the memory that a node can take. The next call goes on from what was verified. */
const PAGES_MAX = 16

/** Those after number `after`. A node before 0.3.0 has none. @throws BatonError */
export async function askChanges(get: (path: string) => Promise<unknown>, after: number): Promise<readonly Jws[]> {
  const lines: Jws[] = []
  for (let page = 0; page < PAGES_MAX; page++) {
    const answer = await get(`/v1/members/proofs?after=${after + lines.length}`).catch(nullFor('NOT_FOUND'))
    if (answer === null) break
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

/** A caller that gives changes relies on all of them. @throws BatonError BAD_REQUEST */
export function requireProven(given: readonly Jws[], proven: number): void {
  if (areProven(given, proven)) return
  throw new BatonError('BAD_REQUEST', `\`notices\` has no valid proof of change ${proven + 1} of the members`, {
    remedy: 'give all `notices` that `provenMembers` has returned for this network',
  })
}
