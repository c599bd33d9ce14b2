/** Which members of a new network only dial, and which relays all nodes use (RL1, RL2). */
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { isWildcard, parseAddress, whyNoAddress } from '../../platform/sockets/address.ts'
import type { ClusterPlan } from './plan.ts'

export interface LinksPlan {
  /** Names of clusters, or `all`. */
  readonly dialOnly?: readonly string[] | undefined
  /** `host:port` of each. */
  readonly relays?: readonly string[] | undefined
}

export function isDialOnly({ dialOnly = [] }: LinksPlan, cluster: string): boolean {
  return dialOnly.includes(cluster) || dialOnly.join() === 'all'
}

/** @throws BatonError BAD_REQUEST */
export function checkLinksPlan(plan: LinksPlan, clusters: readonly ClusterPlan[]): void {
  const why = problemOf(
    plan,
    clusters.map(({ cluster }) => cluster),
  )
  if (why !== null) throw new BatonError('BAD_REQUEST', why, { remedy: 'see `baton network init --help`' })
}

function problemOf(plan: LinksPlan, clusters: readonly string[]): string | null {
  const { dialOnly = [], relays = [] } = plan
  const unknown = dialOnly.join() === 'all' ? undefined : dialOnly.find((name) => !clusters.includes(name))
  if (unknown !== undefined) return `--dial-only names ${unknown}, which is not a cluster of this network`
  for (const relay of relays) {
    const address = parseAddress(relay)
    if (address === null) return `--relays "${relay}" ${whyNoAddress(relay)}`
    if (isWildcard(address.host)) return `--relays "${relay}" must be an address that the nodes reach, not a wildcard`
  }
  if (new Set(relays).size < relays.length) return '--relays names a relay twice'
  if (relays.length > LIMITS.relays) return `--relays names ${relays.length} relays, more than ${LIMITS.relays}`
  const closed = clusters.filter((cluster) => isDialOnly(plan, cluster))
  if (closed.length < 2 || relays.length > 0) return null
  return `${closed.join(', ')} only dial, so they need a relay to reach each other: add --relays`
}
