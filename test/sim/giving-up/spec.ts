/** The network of a seed that gives up blocks (RC5). */
import { KNOWN_RULES } from '@baton/shared/core/chain/execution/rules-votes'
import { admit, eject, type PlannedChange, promote } from '../../support/world/plan.ts'
import { Random } from '../../support/world/random.ts'
import type { RunSpec } from '../run/spec.ts'

const STREAM = 1_017

/** The changes before the backups, those that are given up, and those on the chain that continues. */
export interface GivingUp {
  readonly kept: readonly PlannedChange[]
  readonly lost: readonly PlannedChange[]
  readonly later: readonly PlannedChange[]
  /** This member keeps its disks, and returns when the others have continued without it. */
  readonly away: string | null
}

export function drawGivingUpSpec(seed: number): RunSpec {
  const random = new Random(seed * 1_024 + STREAM)
  const clusters = random.pick([1, 2, 3, 4, 4, 4, 5])
  const policy = (heartbeatBlockMs: number): PlannedChange => ({ kind: 'policy', heartbeatBlockMs })
  // One member alone cannot give up what it has decided with others.
  const grows = clusters === 1 || random.chance(0.2)
  const kept = grows ? [admit(`c${clusters + 1}`), promote(`c${clusters + 1}`)] : random.pick([[], [policy(900)]])
  const voters = clusters + Number(grows)
  const [last, newcomer] = [`c${voters}`, `c${voters + 1}`]
  const away = voters >= 4 && random.chance(0.6) ? last : null
  const lost = random.pick([
    [policy(800)],
    [admit(newcomer)],
    [admit(newcomer), promote(newcomer), policy(800)],
    ...(voters >= 4 && away === null ? [[eject(last)], [policy(800), eject(last)]] : []),
  ])
  const later = random.pick([[], [policy(700)], [admit(newcomer)], [policy(700), admit(newcomer), policy(600)]])
  return {
    seed,
    givesUp: { kept, lost, later, away },
    changes: [...kept, admit(newcomer)],
    clusters,
    nodes: random.pick([1, 1, 2]),
    syncReplicas: 1,
    durability: 'preferred',
    commitMs: random.pick([0, 0.2, 2]),
    jitterMs: random.pick([0, 1, 10]),
    clockPpm: 0,
    heartbeatBlockMs: 1_000,
    loadEveryMs: random.pick([200, 500]),
    logHeightsKept: random.pick([8, 64]),
    appendEntries: 256,
    recoverAfterMs: 5_000,
    settleTimeMs: 10,
    switchesPerHour: 3_600,
    // Members change only from version 3 on.
    rules: random.chance(1 / 8) ? 3 : KNOWN_RULES,
    holdsBack: true,
    calmMs: 500,
    safetyMs: 0,
    faults: {},
    downMax: 0,
    traitors: [],
    real: false,
    liveness: true,
  }
}
