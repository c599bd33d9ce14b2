/** SP2, SP3: whether a claimant may replace a master that is heard, because that master cannot do its job. */

import type { Claim } from '../../../../formats/statements/types.ts'
import { moveInMs } from '../../placement/single-move.ts'
import type { RegistryContext } from '../messages.ts'
import { currentReport, freshReport } from '../nodes/cut.ts'
import type { FoundedRegistry, Hearing } from '../types.ts'
import { hasJustSwitched } from './limits.ts'

/** How long the claimant must still wait, and the grounds for a grant. Null if it may not replace the master. */
export function judgeMove(
  registry: FoundedRegistry,
  hearing: Hearing,
  { node, comparison }: Claim,
  { now, wallClock }: RegistryContext,
): { readonly inMs: number; readonly why: string } | null {
  if (comparison === undefined) return null
  // It would neither vote nor be heard, so the old master would take over again.
  if (comparison.fitness === 'stranded' && freshReport(registry, hearing, node, now) === null) return null
  // SP3: only the master's own word counts. Its standby passes it on when the arbiter does not hear the master.
  const report = currentReport(registry, hearing, registry.master, now)
  const said = report?.unfit && { ...report.unfit, forMs: report.unfit.forMs + (now - report.at) }
  const master = report === null ? comparison.master : said
  const inMs = master === undefined ? null : moveInMs(master, comparison, hasJustSwitched(registry, wallClock))
  if (inMs === null) return null
  const reached = comparison.fitness === 'stranded' ? 'more members' : 'a quorum'
  return { inMs, why: `${registry.master} runs but cannot vote, and ${node} reaches ${reached}` }
}
