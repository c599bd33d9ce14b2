/** PL2: the counters that a step has raised. The driver stores each, and tells its authority. While no error is counted, it has nothing to do. */
import type { Instant } from '../../../base/ids.ts'
import type { MastersTally } from '../registry/messages.ts'
import { scoreOf } from './counters.ts'
import type { AuditState, StoredCounter } from './types.ts'

export interface RaisedCounter {
  readonly stored: StoredCounter
  readonly tally: MastersTally
}

/** Errors beyond the threshold change nothing, and a dead member makes them without end. So they are left out. */
export function raisedCounters(before: AuditState, after: AuditState, now: Instant): readonly RaisedCounter[] {
  return [...after.counters].flatMap(([cluster, { by, errors, counted }]) => {
    const known = before.counters.get(cluster)
    const isRaised = errors.length > 0 && known?.by === by && errors.at(-1) !== known.errors.at(-1)
    if (!isRaised || known.passed) return []
    const { threshold, windowMs } = after.policy
    const counts: Record<string, number> = {}
    for (const { kind } of errors) counts[kind] = (counts[kind] ?? 0) + 1
    const token = { generation: by.generation, epoch: by.epoch }
    const forMs = Math.max(0, Math.ceil(errors[0]!.at + windowMs - now))
    return {
      stored: { by, errors, counted, passedAt: after.passes.get(cluster) },
      tally: { node: by.node, token, counts, score: scoreOf(after, errors), threshold, forMs },
    }
  })
}
