/** EL8: limits how often a living master is replaced. Never delays the replacement of a dead master, or of one with an order against it. */

import type { Instant, UnixMs } from '../../../../base/ids.ts'
import type { Claim, Resignation } from '../../../../formats/statements/types.ts'
import type { Refusal, RegistryContext } from '../messages.ts'
import type { FoundedRegistry, Hearing, KnownGrant, Switches } from '../types.ts'
import { refusal } from './electable.ts'
import { masterSessionHasClosed, silenceRefusal } from './hearing.ts'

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
  const settling = living === null ? null : settlingFor(registry, claimed.claim, wallClock)
  if (settling === null) return null
  // If the master does not continue, it counts as dead after `masterTtl`, and the claim need not wait longer than that.
  const [left, silent] = [settling.retryAfterMs ?? Infinity, living?.retryAfterMs ?? Infinity]
  return { ...settling, retryAfterMs: Math.min(left, silent) }
}

/** Why this node may not replace a living master now; null when it may. */
export function settlingFor(registry: FoundedRegistry, claim: Pick<Claim, 'node'>, wallClock: UnixMs): Refusal | null {
  const { settleTimeMs, switchesPerHour } = registry.policy
  const { last, living } = registry.switches
  if (last !== null && (last.from === claim.node || last.from === null)) {
    const leftMs = settleTimeMs - ageOf(last.at, wallClock)
    const whom = last.from ?? 'a node that the restored registry does not know'
    if (leftMs > 0) return refusal('SETTLING', `a switch has just replaced ${whom} as master`, leftMs)
  }
  const recent = living.filter((at) => ageOf(at, wallClock) < HOUR_MS)
  if (recent.length < switchesPerHour) return null
  const leftMs = HOUR_MS - ageOf(recent[0]!, wallClock)
  return refusal('SETTLING', `${recent.length} switches have replaced a living master in the last hour`, leftMs)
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

/** The switch is planned or follows a resignation, and nothing demands it: no order against the master, no split, and no engine that has failed. */
function isUnforced({ claim: { evidence }, resignation }: Claimed, { orders, switchover }: FoundedRegistry): boolean {
  const isForced = orders.length > 0 || switchover?.forced === true || resignation?.unable === true
  return (evidence.kind === 'resigned' || evidence.kind === 'planned') && !isForced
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
