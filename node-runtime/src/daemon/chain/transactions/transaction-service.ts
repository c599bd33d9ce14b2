/** Where a transaction of the API enters the main thread. Each submission is counted with its outcome. */

import { BatonError } from '@baton/shared/base/errors'
import type { TransactionService } from '../../../api/node-service.ts'
import type { Node } from '../../node.ts'
import type { Mempool } from './mempool.ts'
import type { Submissions } from './submissions.ts'

export function transactionService(
  { metrics, clock: { now }, emit }: Node,
  submissions: Pick<Submissions, 'submit' | 'waits'>,
  mempool: Pick<Mempool, 'get'>,
): TransactionService {
  return {
    async submit(transaction, source) {
      const began = now()
      try {
        const submitted = await submissions.submit(transaction, source)
        metrics.add('baton_submissions_total', 1, { outcome: 'acknowledged' })
        metrics.observe('baton_submission_seconds', (now() - began) / 1_000)
        emit('clientWaited', now() - began)
        return submitted
      } catch (error) {
        const outcome = error instanceof BatonError ? error.code : 'INTERNAL'
        metrics.add('baton_submissions_total', 1, { outcome })
        if (outcome === 'NOT_HELD') emit('clientWaited', now() - began)
        throw error
      }
    },
    waits: (id) => mempool.get(id) !== undefined || submissions.waits(id),
  }
}
