/** EL8: limits how often a living master is replaced. Never delays the replacement of a dead master, or of one that fails. */

import type { Instant, NodeId, UnixMs } from '../../../../base/ids.ts'
import type { Hold, RegistryView } from '../../../../formats/registry-view.ts'
import type { Claim, Resignation } from '../../../../formats/statements/types.ts'
import { refusal } from '../eligibility/electable.ts'
import { masterSessionHasClosed, silenceRefusal } from '../eligibility/hearing.ts'
import type { Refusal, RegistryContext } from '../messages.ts'
import type { FoundedRegistry, Hearing, KnownGrant, Switches } from '../types.ts'

const HOUR_MS = 3_600_000

/** A claim, with the verified resignation in its evidence. */
interface Claimed {
  readonly claim: Claim
  readonly resignation: Resignation | null
}

/** Why a claim that replaces a living master must wait; null when it need not, or when it does not replace one. */
export function settlingRefusal(
  registry: FoundedRegistry,
  hearing: Hearing,
  claimed: Claimed,
  { now, wallClock }: RegistryContext,
): Refusal | null {
  if (!isUnforced(claimed, registry)) return null
  const living = livingRefusal(registry, hearing, now)
  const settling = living === null ? null : settlingFor(holdsOf(registry), claimed.claim.node, wallClock)
  if (settling === null) return null
  // If the master does not continue, it counts as dead after `masterTtl`, and the claim need not wait longer than that.
  const [left, silent] = [settling.retryAfterMs ?? Infinity, living?.retryAfterMs ?? Infinity]
  return { ...settling, retryAfterMs: Math.min(left, silent) }
}

/** The limits that the recent switches have set. They depend on no clock, so a view of the registry can carry them. */
export function holdsOf({ policy, switches: { last, living } }: FoundedRegistry): readonly Hold[] {
  const holds: Hold[] = []
  if (last !== null) {
    const why =
      last.from === null ? 'the master has just got its grant' : `a switch has just replaced ${last.from} as master`
    holds.push({ node: last.from, since: last.at, until: (last.at + policy.settleTimeMs) as UnixMs, why })
  }
  if (living.length >= policy.switchesPerHour) {
    const why = `${living.length} switches have replaced a living master in the last hour`
    holds.push({
      node: null,
      since: Math.max(...living) as UnixMs,
      until: (Math.min(...living) + HOUR_MS) as UnixMs,
      why,
    })
  }
  return holds
}

/** Why this node may not replace a living master now; null when it may. A wall clock that was set back delays no switch. */
export function settlingFor(holds: readonly Hold[], node: NodeId, wallClock: UnixMs): Refusal | null {
  const hold = holds.find((one) => (one.node ?? node) === node && one.since <= wallClock && wallClock < one.until)
  return hold === undefined ? null : refusal('SETTLING', hold.why, hold.until - wallClock)
}

export function hasJustSwitched({ switches: { last }, policy }: FoundedRegistry, wallClock: UnixMs): boolean {
  return last !== null && ageOf(last.at, wallClock) < policy.settleTimeMs
}

/** The switches to remember after a grant to the claimant. */
export function switchesAfter(
  registry: FoundedRegistry,
  hearing: Hearing,
  claimed: Claimed,
  { now, wallClock }: RegistryContext,
): Switches {
  const { switches, master: from, policy } = registry
  if (claimed.claim.node === from) return switches
  const last = { at: wallClock, from }
  if (!isUnforced(claimed, registry) || livingRefusal(registry, hearing, now) === null) return { ...switches, last }
  const recent = switches.living.filter((at) => ageOf(at, wallClock) < HOUR_MS)
  return { last, living: [...recent, wallClock].slice(-policy.switchesPerHour) }
}

/**
 * RG8: the last switch, as far as a restored registry learns it from the grant that its nodes have shown; `before` is the registry as it was
 * restored. The master before that grant is known only when the grant directly follows the recorded one.
 */
export function switchesAfterRestore(before: FoundedRegistry | null, { epoch, node, issuedAt }: KnownGrant): Switches {
  const { lastGrant, switches } = before ?? { lastGrant: null, switches: NO_SWITCHES }
  const known = lastGrant?.epoch ?? 0
  if (epoch <= known || epoch === 1) return switches
  const from = lastGrant !== null && epoch === known + 1 ? lastGrant.node : null
  return from === node ? switches : { ...switches, last: { at: issuedAt, from } }
}

/** The switch is planned or follows a resignation, and nothing demands it. */
function isUnforced({ claim: { evidence }, resignation }: Claimed, registry: FoundedRegistry): boolean {
  return (
    (evidence.kind === 'resigned' || evidence.kind === 'planned') && !isForced(registry, resignation?.unable === true)
  )
}

/** An order, a split or the errors of the master demand the switch, or the master cannot go on. */
export function isForced(
  { orders, switchover }: Pick<RegistryView, 'orders' | 'switchover'>,
  isUnable: boolean,
): boolean {
  return orders.length > 0 || switchover?.forced === true || isUnable
}

/**
 * Why the master counts as living. Null when its session has closed, or when it was not heard as master for `masterTtl`, for example because it
 * has lost its log.
 */
function livingRefusal(registry: FoundedRegistry, hearing: Hearing, now: Instant): Refusal | null {
  return masterSessionHasClosed(registry, hearing) ? null : silenceRefusal(registry, hearing, now)
}

/** A time in the future counts as long past, so that a wall clock that was set back delays no switch. */
function ageOf(at: UnixMs, wallClock: UnixMs): number {
  return at > wallClock ? Number.POSITIVE_INFINITY : wallClock - at
}

export const NO_SWITCHES: Switches = { last: null, living: [] }
