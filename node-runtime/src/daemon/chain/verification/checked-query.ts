/** Answers a query within the limits of the application's module, and from no damaged receipt (HI3). */

import { BatonError } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import type { LongWork } from '@baton/shared/base/long-work'
import type { HashFunction } from '@baton/shared/base/step'
import type { ChainState } from '@baton/shared/core/chain/chain'
import { BOUND, type MaybeBounded, Overrun } from '@baton/shared/core/chain/execution/module-bound'
import { answerYielding, type QueryAnswer } from '@baton/shared/core/chain/proofs/queries'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { StoredReceipts } from './stored-receipts.ts'

/** The function throws a BatonError for a refused query, and STORAGE_DAMAGED. */
export function checkedQuery(hash: HashFunction, reader: ChainReader, receipts: StoredReceipts) {
  return function* (chain: ChainState, application: MaybeBounded, path: string): LongWork<QueryAnswer> {
    const receiptsAt = new Set<Height>()
    const steps = answerYielding(chain, path, { hash, reader, application }, receiptsAt)
    const answer = yield* application[BOUND]?.query(path, steps) ?? steps
    if (answer instanceof Overrun)
      throw new BatonError(answer.code === 'MODULE_BUSY' ? 'BUSY' : 'BAD_REQUEST', `${answer.code}: ${answer.why}`)
    if (!answer.ok) throw new BatonError(answer.code, answer.why)
    // This is the node's work, so it does not count against the module's time.
    for (const height of receiptsAt) yield* receipts.check(height)
    return answer.value
  }
}
