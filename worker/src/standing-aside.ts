/**
 * RG14: a proxy keeps the address on a control plane while `/healthz` passes. So one that has refused a failover, and cannot restore its registry, fails
 * that check for a moment: the proxy then tries the other control plane. It cannot fail for good, because the other may be lost, and an operator must
 * then reach this one. An own control plane runs its routes and its objects in one isolate, so they share this state.
 */

/** A proxy needs three failed checks, two seconds apart. */
const ASIDE_MS = 8_000
const PAUSES = { firstMs: 30_000, mostMs: 120_000, forgetMs: 600_000 }

let last = { at: -Infinity, pauseMs: 0, cluster: '', isDue: (): boolean => false }

/** @param isDue false as soon as that registry can go on by itself */
export function standAside(cluster: string, isDue: () => boolean, now: number): void {
  if (now - last.at < last.pauseMs || !isDue()) return
  const pauseMs = now - last.at < PAUSES.forgetMs ? Math.min(2 * last.pauseMs, PAUSES.mostMs) : PAUSES.firstMs
  last = { at: now, pauseMs, cluster, isDue }
}

/** The cluster for whose sake the check fails now; null if it passes. */
export function asideFor(now: number): string | null {
  return now - last.at < ASIDE_MS && last.isDue() ? last.cluster : null
}
