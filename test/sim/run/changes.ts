/** The changes of members and of the network's policy that a seed makes. */
import { type PlannedChange, plannedVoters, tolerates } from '../../support/world/plan.ts'
import type { Random } from '../../support/world/random.ts'
import type { World } from '../../support/world/world.ts'
import type { RunSpec } from './spec.ts'

/** More make a run slow. */
const CLUSTERS_MAX = 8
const NEWCOMERS_MAX = 3

/** The lying clusters of the spec stay within f at every height. */
export function drawChanges(random: Random, spec: RunSpec): Pick<RunSpec, 'changes' | 'lyingNewcomer'> {
  const { clusters, traitors } = spec
  const lyingNewcomer = random.chance(0.15) ? random.pick(['wrongResults', 'slanders', 'equivocates'] as const) : null
  const liars = [...traitors.map((_, n) => `c${clusters - n}`), ...(lyingNewcomer === null ? [] : [`c${clusters + 1}`])]
  const changes: PlannedChange[] = []
  for (let left = random.pick([2, 3, 4, 6, 9]); left > 0; left--) {
    const bearable = possible(clusters, changes, random).filter((change) =>
      tolerates(plannedVoters({ clusters, changes: [...changes, change] }), liars),
    )
    changes.push(random.pick(bearable))
  }
  return lyingNewcomer === null ? { changes } : { changes, lyingNewcomer }
}

/** What can follow these changes. A change that is listed more often is drawn more often. */
function possible(clusters: number, changes: readonly PlannedChange[], random: Random): readonly PlannedChange[] {
  const named = (...kinds: readonly PlannedChange['kind'][]) =>
    changes.flatMap((change) => (change.kind !== 'policy' && kinds.includes(change.kind) ? [change.cluster] : []))
  const voters = plannedVoters({ clusters, changes }).at(-1)!
  const newcomers = named('admit')
  const observers = newcomers.filter((cluster) => !named('promote', 'leaves', 'ejected').includes(cluster))
  const next = clusters + newcomers.length + 1
  const removal = (cluster: string) => ({ kind: random.pick(['leaves', 'ejected'] as const), cluster })
  const often = (times: number, change: PlannedChange) => Array.from({ length: times }, () => change)
  return [
    { kind: 'policy', heartbeatBlockMs: random.pick([1_000, 2_000]) },
    ...(next > CLUSTERS_MAX || newcomers.length >= NEWCOMERS_MAX
      ? []
      : often(4, { kind: 'admit', cluster: `c${next}` })),
    ...observers.flatMap((cluster) => [...often(8, { kind: 'promote', cluster }), removal(cluster)]),
    ...(voters.length > 1 ? often(3, removal(random.pick(voters))) : []),
  ]
}

/** Makes the changes one after another, with random pauses. They go on in liveness mode. Returns whether all are made. */
export function makeChanges(world: World, random: Random, { changes = [], changeEveryMs = 0 }: RunSpec): () => boolean {
  let made = 0
  const next = () => {
    const change = changes[made]
    if (change === undefined) return
    world.after(random.between(0, 2) * changeEveryMs, () =>
      world.members.change(change, () => {
        made += 1
        next()
      }),
    )
  }
  next()
  return () => made === changes.length
}
