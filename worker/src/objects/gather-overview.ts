/** The overview of a network, from the authorities of its voters and observers. */

import type { NetworkId, UnixMs } from '@baton/shared/base/ids'
import { type MemberSet, presentIn } from '@baton/shared/formats/members/member-list'
import { type LastResult, type Overview, unknownCluster, withResults } from '@baton/shared/insight/overview'
import { splitOf } from '@baton/shared/insight/split'
import { deployedSite } from '../deployed-files.ts'
import type { Env } from '../env.ts'
import { clusterAuthority } from '../place.ts'
import type { SeenCluster } from './authority-api.ts'

/** A block may be this late, as for the alert of a node, and its report takes another second. */
const LATE_MS = 6_000

/** Never rejects. @param lastResults asked only while the chain stands */
export async function gatherOverview(
  env: Env,
  network: NetworkId,
  members: MemberSet,
  lastResults: () => Promise<readonly LastResult[]>,
): Promise<Overview> {
  const { heartbeatBlockMs, preferredSite = null } = members.policy
  const seen = await Promise.all(
    presentIn(members).map(async (known): Promise<SeenCluster> => {
      try {
        const answer = await clusterAuthority(env, network, known.cluster).facts(known.cluster)
        if (!answer.ok) throw new Error(answer.why)
        const { facts, top } = answer.value
        return { facts: { ...facts, ...(known.standing === 'observer' && { observer: true }) }, top }
      } catch (error) {
        // One object that fails must not hide the other clusters.
        console.error(`no facts of ${known.cluster}`, error)
        return { facts: unknownCluster(known), top: null }
      }
    }),
  )
  const [top] = seen.flatMap((one) => one.top ?? []).sort((a, b) => b.height - a.height || b.forMs - a.forMs)
  const chain = top && { height: top.height, lastBlockMsAgo: top.forMs, stands: top.forMs > heartbeatBlockMs + LATE_MS }
  const overview = {
    network,
    at: Date.now() as UnixMs,
    node: null,
    controlPlaneUp: true,
    controlPlaneSite: deployedSite(),
    chain: chain ?? null,
    clusters: seen.map((one) => one.facts),
    preferredSite,
  }
  const results = chain?.stands === true ? await lastResults().catch(() => []) : []
  return withResults({ ...overview, split: splitOf(overview) }, results)
}
