/** The network of a seed whose faults stay. */
import { Random } from '../../support/world/random.ts'
import { drawNames, drawRules, type RunSpec } from '../run/spec.ts'
import type { Ailment } from './ailments.ts'

const STREAM = 1_023
const AILING_STREAM = 1_020

export function staysBroken(seed: number): boolean {
  return seed % 4 === 2
}

/** Half of these seeds have ailing nodes, and the others broken links and dead nodes. */
export function drawStayingSpec(seed: number, isAiling?: boolean): RunSpec {
  const random = new Random(seed * 1_024 + AILING_STREAM)
  const isDrawn = random.chance(0.5)
  return (isAiling ?? isDrawn) ? drawAiling(drawNetwork(seed), random) : drawNetwork(seed)
}

function drawAiling({ majorities: _, ...spec }: RunSpec, random: Random): RunSpec {
  const clusters = random.pick([1, 2, 2, 3, 4, 4])
  const nodes = random.pick([2, 3, 3])
  const kinds: readonly Ailment[] = [
    ...(nodes > 2 ? (['slowAtTimes', 'slowByTurns'] as const) : []),
    ...(clusters > 1 ? (['narrowUplink', 'lossyUplink', 'wrongResults'] as const) : []),
    'hungApi',
    'failingEngine',
  ]
  const ailments: Ailment[] = [
    ...(clusters === 4 && random.chance(0.6) ? (['maintenance'] as const) : []),
    ...(['commonLoss', 'commonStalls'] as const).filter(() => random.chance(0.15)),
    ...new Set(Array.from({ length: random.pick([0, 1, 1, 1, 1, 1, 1, 1, 2, 2]) }, () => random.pick(kinds))),
    ...(random.chance(0.15) ? (['restart'] as const) : []),
    ...(random.chance(0.05) ? (['allVotesLost'] as const) : []),
  ]
  const hasOwnArbiter = nodes >= 3 && random.chance(0.3)
  return {
    ...spec,
    clusters,
    nodes,
    ...(hasOwnArbiter && { majorities: 1 }),
    syncReplicas: 1,
    loadEveryMs: 2_000,
    ailments,
  }
}

function drawNetwork(seed: number): RunSpec {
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
    ...drawNames(seed),
    ...drawRules(seed, clusters),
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
