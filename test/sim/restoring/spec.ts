/** The network and the plot of a seed whose first cluster moves between control planes (RG13), or whose members lose disks and registries at once. */
import { KNOWN_RULES } from '@baton/shared/core/chain/execution/rules-votes'
import { Random } from '../../support/world/random.ts'
import { drawRules, type RunSpec } from '../run/spec.ts'
import { type Disaster, drawDisaster } from './disaster-spec.ts'
import { HISTORIES, MISHAPS } from './mishaps.ts'
import { SCENES, type Scene } from './scenes.ts'

const STREAM = 1_016

export interface Move {
  /** What happens between the copy of the registry and the move. */
  readonly after: keyof typeof HISTORIES
  /** `earlier`: a control plane that was replaced, and still runs. A `snapshot` is not frozen. */
  readonly to: 'empty' | 'backup' | 'snapshot' | 'earlier'
  readonly mishap: keyof typeof MISHAPS
}

export interface Plot {
  readonly moves: readonly Move[]
  readonly disaster?: Disaster
  readonly scene?: keyof typeof SCENES
}

/** The fields that a scene sets in a drawn spec. */
export function sceneSpec(scene: keyof typeof SCENES): Partial<RunSpec> {
  const { network, spec }: Scene = SCENES[scene]
  const [clusters, nodes] = network
  return {
    rules: KNOWN_RULES,
    activation: undefined,
    plot: { moves: [], scene },
    clusters,
    nodes,
    syncReplicas: 1,
    durability: 'preferred',
    commitMs: 2,
    jitterMs: 1,
    recoverAfterMs: 30_000,
    ...spec,
  }
}

export function drawRestoringSpec(seed: number): RunSpec {
  const random = new Random(seed * 1_024 + STREAM)
  const nameIn = <Table extends object>(table: Table) => random.pick(Object.keys(table)) as keyof Table
  const moves = Array.from({ length: random.pick([1, 1, 2, 3]) }, (_, at): Move => {
    const to =
      at > 0 && random.chance(0.4)
        ? 'earlier'
        : random.pick(['empty', 'empty', 'backup', 'backup', 'snapshot'] as const)
    return { after: nameIn(HISTORIES), to, mishap: nameIn(MISHAPS) }
  })
  const clusters = random.chance(0.5) ? 1 : random.pick([2, 2, 4])
  const nodes = clusters === 4 ? 2 : random.pick([2, 3, 3])
  return {
    seed,
    plot: seed % 2 === 0 ? { moves: [], disaster: drawDisaster(seed, clusters) } : { moves },
    clusters,
    nodes,
    ...drawRules(seed, clusters),
    syncReplicas: random.pick([1, 1, 1, 2]),
    durability: nodes === 3 && random.chance(0.2) ? 'required' : 'preferred',
    commitMs: random.pick([0, 2, 15]),
    jitterMs: random.pick([0, 10, 100]),
    clockPpm: 0,
    heartbeatBlockMs: 2_000,
    loadEveryMs: 1_000,
    logHeightsKept: 64,
    appendEntries: 256,
    recoverAfterMs: 2_000,
    settleTimeMs: 10,
    switchesPerHour: 3_600,
    holdsBack: true,
    calmMs: 0,
    safetyMs: 0,
    faults: {},
    downMax: 0,
    traitors: [],
    real: false,
    liveness: false,
  }
}
