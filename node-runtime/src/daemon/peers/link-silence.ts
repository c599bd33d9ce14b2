import type { Genesis } from '@baton/shared/genesis'
import { SILENT_MS } from '../../adapters/peer-links/constants.ts'

/**
 * EL1: how long a link may be silent. After a lost site, the failovers and the removals of standbys end within this time. The end of a link
 * would start a master's wait for its standby again.
 */
export function linkSilenceMs({ clusters }: Pick<Genesis, 'clusters'>): number {
  return Math.max(SILENT_MS, ...clusters.map(({ policy }) => 2 * policy.masterTtlMs))
}
