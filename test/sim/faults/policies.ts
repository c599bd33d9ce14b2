/** An owner changes the policy of its cluster (PO1). Each node and the arbiter learn of it at a moment of their own. */

import type { ClusterId } from '@baton/shared/base/ids'
import { type ClusterPolicy, TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import type { Random } from '../../support/world/random.ts'
import type { World } from '../../support/world/world.ts'
import type { Fault, Stage } from './stage.ts'

/** How often a restored registry or a replaced disk is told again. */
const SWEEP_MS = 500
const UNTIL_THE_END_MS = 86_400_000

export const policyFaults = {
  policy: {
    weight: 0.5,
    strike: (stage, random) => {
      const { world } = stage
      const { cluster } = stage.victim(random)
      if (world.policies.newest(cluster).sequence === 0) changeBackAtTheEnd(stage, cluster)
      const values = drawValues(world, cluster, random)
      const signed = world.policies.sign(cluster, values)
      const delayMs = () => random.between(0, random.pick([20, 20, 1_000, 8_000]))
      // So an earlier policy may arrive after a later one.
      stage.soon(delayMs(), () => world.policies.tellArbiter(cluster, signed))
      for (const host of stage.hosts) stage.soon(delayMs(), () => world.policies.tell(host, cluster, signed))
      return `${cluster} ${JSON.stringify(values)}`
    },
  },
} satisfies Record<string, Fault>

function drawValues(world: World, cluster: ClusterId, random: Random): Partial<ClusterPolicy> {
  const first = world.policies.of(cluster)[0]!.policy
  const others = world.nodesOf(cluster).length - 1
  const timings = TIMING_PRESETS[random.pick(['fast', 'lan', 'metro', 'wan'] as const)]
  const isRequired = others > 0 && random.chance(0.5)
  const groups: readonly Partial<ClusterPolicy>[] = [
    { ...timings, startupGraceMs: 2 * timings.masterTtlMs },
    {
      durability: isRequired ? 'required' : 'preferred',
      syncReplicas: Math.min(others, random.pick(isRequired ? [1, 2] : [0, 1, 1, 2])),
    },
    {
      recovery: random.pick(['automatic', 'automatic', 'operator'] as const),
      recoverAfterMs: random.pick([first.recoverAfterMs, 5_000, 8_000]),
    },
    { settleTimeMs: random.pick([10, 2_000, 60_000]), switchesPerHour: random.pick([1, 6, 3_600]) },
  ]
  return Object.assign({}, ...groups.filter(() => random.chance(0.6)))
}

/** The time limits of the liveness mode follow from the first policy. */
function changeBackAtTheEnd(stage: Stage, cluster: ClusterId): void {
  const { world } = stage
  const { policies } = world
  const sweep = () => {
    const { sequence } = policies.newest(cluster)
    const { registry } = world.authorities.get(cluster)!.state
    if (registry.status !== 'absent' && registry.policyChange?.sequence !== sequence) policies.tellArbiter(cluster)
    for (const host of stage.hosts) policies.tell(host, cluster)
    world.after(SWEEP_MS, sweep)
  }
  stage.during(UNTIL_THE_END_MS, () => {
    policies.sign(cluster, policies.of(cluster)[0]!.policy)
    sweep()
  })
}
