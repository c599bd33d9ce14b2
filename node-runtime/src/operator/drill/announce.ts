/**
 * DR1: a drill records itself at the arbiter of each of its clusters, and only then looks for other drills. So of two drills that begin at once, at
 * least one sees the other. The record is the planned return to the present master: it moves nothing if this process is lost.
 */
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import type { ClusterFacts } from '@baton/shared/insight/overview'
import type { Access } from './access.ts'
import type { Part, Plan } from './format.ts'
import { isOfDrill, longestMs, masterOf, switchoverRefusal } from './plan.ts'

/** A registry also changes for other reasons than a drill. */
const ATTEMPTS = 5

export type Arbiters = Pick<Access, 'look' | 'switchover' | 'cancelSwitchover'>

/** Returns what speaks against the drill now. With any of it, nothing stays recorded. @throws BatonError of an arbiter */
export async function announce(arbiters: Arbiters, plan: Plan): Promise<readonly string[]> {
  let refusals: readonly string[] | null = null
  try {
    refusals = await recordAndLook(arbiters, plan)
    return refusals
  } finally {
    if (refusals?.length !== 0) await withdraw(arbiters, plan)
  }
}

async function recordAndLook(arbiters: Arbiters, plan: Plan): Promise<readonly string[]> {
  for (let attempt = 1; ; attempt++) {
    const { at, clusters } = await arbiters.look()
    const refusals = obstacles(clusters, plan)
    if (refusals.length > 0) return refusals
    const returnAt = at + Math.min(longestMs(plan), LIMITS.switchoverAheadMs / 2)
    try {
      for (const [part, facts] of partsIn(clusters, plan)) {
        if (isOfDrill(facts, plan)) continue
        await arbiters.switchover(plan, part, part.home.node, { at: returnAt, against: facts.version ?? undefined })
      }
    } catch (error) {
      if (error instanceof BatonError && error.code === 'STALE_VERSION' && attempt < ATTEMPTS) continue
      throw error
    }
    return obstacles((await arbiters.look()).clusters, plan)
  }
}

/** Never throws: a record that stays ends by itself, and `baton switchover --cancel` ends it sooner. */
export async function withdraw(arbiters: Arbiters, plan: Plan): Promise<void> {
  const seen = await arbiters.look().catch(() => null)
  const recorded = partsIn(seen?.clusters ?? [], plan).filter(([, facts]) => isOfDrill(facts, plan))
  await Promise.allSettled(recorded.map(([part, { version }]) => arbiters.cancelSwitchover(plan, part, version ?? 0)))
}

/** A switch ends the record of its drill for a moment, so a master that has moved counts too. */
function obstacles(clusters: readonly ClusterFacts[], plan: Plan): readonly string[] {
  return clusters.flatMap((facts) => {
    const { cluster } = facts
    const takesPart = plan.parts.some((part) => part.cluster === cluster)
    const planned = isOfDrill(facts, plan) ? [] : switchoverRefusal(facts, takesPart)
    const master = plan.nodes.find((one) => one.cluster === cluster && one.role === 'master')
    const hasMoved = master !== undefined && master.node !== masterOf(facts)?.node
    return hasMoved ? [...planned, `The master of ${cluster} has changed since the plan was made.`] : planned
  })
}

function partsIn(clusters: readonly ClusterFacts[], { parts }: Plan): readonly (readonly [Part, ClusterFacts])[] {
  return parts.flatMap((part) =>
    clusters.filter(({ cluster }) => cluster === part.cluster).map((facts) => [part, facts] as const),
  )
}
