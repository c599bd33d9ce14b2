import type { Genesis } from '@baton/shared/genesis'
import { SILENT_MS } from '../../adapters/peer-links/constants.ts'

/**
 * EL1: how long a link may be silent. The election and the guard notice silence earlier by themselves, so a link outlasts every stall that a
 * cluster of this network bears.
 */
export function linkSilenceMs({ clusters }: Pick<Genesis, 'clusters'>): number {
  return Math.max(SILENT_MS, ...clusters.map(({ policy }) => 1.5 * policy.masterTtlMs))
}
