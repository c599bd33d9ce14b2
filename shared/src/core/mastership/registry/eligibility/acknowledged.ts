/** EL6: the log length that a node has acknowledged, which it must still have when it claims. */
import { compareTokens, type LogIndex, type NodeId, type Token } from '../../../../base/ids.ts'
import type { Report } from '../messages.ts'
import type { Acknowledged, FoundedRegistry, HeardReport, Hearing } from '../types.ts'

/**
 * Returns the log length below which the node's claims are refused after this report. Under one token a log only grows, except that a
 * follower truncates it to its master's log (GU3). A shorter log is accepted as a truncation only if the process has shown the whole log
 * before: in this session, or by reporting in `longest` how long its log has been. Otherwise the node has lost part of its log and is
 * incomplete until it has caught up. A report under a lower token, for example from a node with an empty disk, does not change the length.
 */
export function acknowledge(
  written: Acknowledged | undefined,
  before: Pick<HeardReport, 'session' | 'acknowledged' | 'complete'> | undefined,
  session: string,
  report: Pick<Report, 'token' | 'durableIndex' | 'longest'>,
): { readonly acknowledged: Acknowledged; readonly complete: boolean } {
  const { token, durableIndex, longest = durableIndex } = report
  const known = newestOf(written, before?.acknowledged)
  const order = known === undefined ? 1 : compareTokens(token, known.token)
  if (known === undefined || order > 0) return { acknowledged: { token, durableIndex }, complete: true }
  if (order < 0) return { acknowledged: known, complete: longest >= known.durableIndex }
  const shown = before !== undefined && before.session === session && before.complete
  if (shown || longest >= known.durableIndex) return { acknowledged: { token, durableIndex }, complete: true }
  return { acknowledged: known, complete: false }
}

/** The length that counts: the one under the higher token. The heard one is newer than the written one under the same token. */
export function newestOf(written: Acknowledged | undefined, heard: Acknowledged | undefined): Acknowledged | undefined {
  if (written === undefined || heard === undefined) return heard ?? written
  return compareTokens(written.token, heard.token) > 0 ? written : heard
}

/**
 * The lengths that claims need under a new token. A node follows the new master from the log that it has, and loses nothing of it but what goes
 * beyond the master's log. So a node that had lost part of its log before the grant still lacks it afterwards.
 */
export function acknowledgedAfterGrant(
  { acknowledged, nodes }: FoundedRegistry,
  { reports }: Hearing,
  token: Token,
  logOfMaster: LogIndex,
): ReadonlyMap<NodeId, Acknowledged> {
  const after = new Map<NodeId, Acknowledged>()
  for (const node of nodes.keys()) {
    const known = newestOf(acknowledged.get(node), reports.get(node)?.acknowledged)
    if (known === undefined) continue
    after.set(node, {
      ...acknowledged.get(node),
      token,
      durableIndex: Math.min(known.durableIndex, logOfMaster) as LogIndex,
    })
  }
  return after
}
