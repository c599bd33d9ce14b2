/**
 * Counts the inputs that the node's machine has rejected. A rejected grant from a peer is also logged, because it would have changed who is master
 * (RG11).
 */

import type { Log } from '@baton/shared/base/log'
import type { Rejection } from '@baton/shared/base/step'
import type { NodeInput } from '@baton/shared/core/node/io'
import type { Metrics } from '../../platform/metrics/metrics.ts'
import type { RefusalLog } from './refusal-log.ts'

export interface RejectedInputsPorts {
  readonly metrics: Pick<Metrics, 'add'>
  readonly refusals: Pick<RefusalLog, 'refused'>
  readonly log: Pick<Log, 'debug'>
}

export function tellRejected(
  { metrics, refusals, log }: RejectedInputsPorts,
  { code, why }: Rejection,
  input: NodeInput,
): void {
  metrics.add('baton_rejected_inputs_total', 1, { code })
  if (input.kind === 'granted' && input.from !== null) {
    refusals.refused({ event: 'peer-message-refused', kind: code, source: input.from, code, why })
  } else {
    log.debug({ event: 'rejected', input: input.kind, code, why }, why)
  }
}
