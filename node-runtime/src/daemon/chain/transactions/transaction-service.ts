/** Where a transaction of the API enters the main thread. Each submission is counted with its outcome. */
import { BatonError } from '@baton/shared/base/errors'
import type { Instant } from '@baton/shared/base/ids'
import type { TransactionService } from '../../../api/node-service.ts'
import type { Metrics } from '../../../platform/metrics/metrics.ts'
import type { Mempool } from './mempool.ts'
import type { Submissions } from './submissions.ts'

export interface TransactionServicePorts {
  readonly submissions: Pick<Submissions, 'submit' | 'waits'>
  readonly mempool: Pick<Mempool, 'get'>
  readonly metrics: Pick<Metrics, 'add' | 'observe'>
  readonly now: () => Instant
  /** Called when a client gets its receipt, or has waited for it in vain. */
  readonly waited: (ms: number) => void
}

export function transactionService({
  submissions,
  mempool,
  metrics,
  now,
  waited,
}: TransactionServicePorts): TransactionService {
  return {
    async submit(transaction, source) {
      const began = now()
      try {
        const submitted = await submissions.submit(transaction, source)
        metrics.add('baton_submissions_total', 1, { outcome: 'acknowledged' })
        metrics.observe('baton_submission_seconds', (now() - began) / 1_000)
        waited(now() - began)
        return submitted
      } catch (error) {
        const outcome = error instanceof BatonError ? error.code : 'INTERNAL'
        metrics.add('baton_submissions_total', 1, { outcome })
        if (outcome === 'NOT_HELD') waited(now() - began)
        throw error
      }
    },
    waits: (id) => mempool.get(id) !== undefined || submissions.waits(id),
  }
}
