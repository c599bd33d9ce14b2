import type { Genesis } from '@baton/shared/genesis'
import { SILENT_MS } from '../../adapters/peer-links/constants.ts'

/** EL1: how long a link may be silent. It outlasts the takeover after a lost site. */
export function linkSilenceMs({ clusters }: Pick<Genesis, 'clusters'>): number {
  return Math.max(SILENT_MS, ...clusters.map(({ policy }) => 2 * policy.masterTtlMs))
}
