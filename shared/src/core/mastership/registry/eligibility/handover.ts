/** EL12: what the arbiter would answer to the claim of a master's successor, as far as a view of the registry shows it. */

import type { NodeId, UnixMs } from '../../../../base/ids.ts'
import type { RegistryView } from '../../../../formats/registry-view.ts'
import type { Refusal } from '../messages.ts'
import { isForced, settlingFor } from '../planner/limits.ts'
import { electionRefusal, refusal } from './electable.ts'
import { pauseAt } from './pause.ts'

const NEVER = Number.POSITIVE_INFINITY as UnixMs

/**
 * Null if the registry has nothing against a resignation in favor of `node`. The successor's own heartbeat tells of its log.
 * @param isUnable the master cannot go on, and says so in its resignation
 */
export function handoverRefusal(
  view: RegistryView,
  node: NodeId,
  isUnable: boolean,
  wallClock: UnixMs,
): Refusal | null {
  if (view.frozen !== null)
    return refusal('CLUSTER_FROZEN', `the registry is frozen or being restored (${view.frozen})`)
  // `/can-stop` shows this text without a token.
  if (pauseAt(view, wallClock) !== null) return refusal('PAUSED', 'switches are paused')
  const { expiresAt = NEVER, noFailover = false } = view.members.find((one) => one.node === node) ?? {}
  const unelectable = electionRefusal(view, { node, expiresAt, noFailover }, wallClock)
  return unelectable ?? (isForced(view, isUnable) ? null : settlingFor(view.holds, node, wallClock))
}
