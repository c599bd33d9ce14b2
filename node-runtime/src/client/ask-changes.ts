/** Asks a node for the proofs of the changes of the members (MB6). Nothing is verified here. */
import { changeNoticeSchema } from '@baton/shared/crypto/change-notice'
import type { Jws } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import { z } from 'zod'
import { readSaid } from './open-header.ts'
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
