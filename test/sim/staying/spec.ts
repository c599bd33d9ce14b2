/** The network of a seed whose faults stay. */
import { Random } from '../../support/world/random.ts'
import type { RunSpec } from '../run/spec.ts'

const STREAM = 1_023

export function staysBroken(seed: number): boolean {
  return seed % 4 === 2
}

export function drawStayingSpec(seed: number): RunSpec {
  const random = new Random(seed * 1_024 + STREAM)
  const clusters = random.pick([1, 2, 3, 4, 4, 4, 4, 5, 7])
  const nodes = random.pick(clusters === 7 ? [2, 2, 3] : [2, 2, 3, 3, 3, 4])
  const majorities = random.pick([0, 0, 0, 1, clusters])
  return {
    seed,
    staying: true,
    clusters,
    nodes,
    layout: random.pick(['two-company', 'four-company']),
    ...(nodes >= 3 && majorities > 0 ? { majorities } : {}),
    syncReplicas: random.pick([1, 1, 1, 2]),
    durability: random.chance(0.2) ? 'required' : 'preferred',
    commitMs: random.pick([0, 0.2, 2]),
    jitterMs: random.pick([0, 1, 10]),
    clockPpm: random.pick([0, 500]),
    heartbeatBlockMs: 2_000,
    loadEveryMs: random.pick([500, 2_000]),
    logHeightsKept: random.pick([8, 64]),
    appendEntries: 256,
    // The defaults of a network.
    recoverAfterMs: 30_000,
    settleTimeMs: 60_000,
    switchesPerHour: 6,
    holdsBack: true,
    calmMs: 0,
    safetyMs: 0,
    faults: {},
    downMax: 0,
    traitors: [],
    real: false,
    liveness: true,
  }
}
