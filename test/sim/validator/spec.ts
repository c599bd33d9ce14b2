/** The network of a seed with one validator, as `baton cometbft init` writes it (SG9). */

import { Random } from '../../support/world/random.ts'
import { FAULT_KINDS, type FaultKind } from '../faults/kinds.ts'
import { drawRules, type RunSpec } from '../run/spec.ts'

const STREAM = 1_011
/** What hosts and their links can suffer. */
const KINDS: readonly FaultKind[] = [
  'kill',
  'killCommitting',
  'restart',
  'pause',
  'resign',
  'killNewMaster',
  'whileAdding',
  'rolling',
  'slowDisk',
  'cut',
  'clogOneWay',
  'isolate',
  'swallow',
  'cutEdge',
  'putBack',
  'putBackAlone',
  'putBackOrdered',
  'putBackThenFailover',
  'powerCut',
  'switchover',
]

export function drawValidatorSpec(seed: number): RunSpec {
  const random = new Random(seed * 1_024 + STREAM)
  const drawn = KINDS.filter(() => random.chance(0.4))
  return {
    seed,
    validator: true,
    clusters: 1,
    ...drawRules(seed, 1),
    nodes: random.pick([3, 3, 3, 4, 5]),
    majorities: random.pick([1, 1, 1, 0]),
    syncReplicas: 1,
    durability: 'required',
    signsEveryMs: 40,
    commitMs: random.pick([0, 0.2, 2, 15]),
    jitterMs: random.pick([0, 1, 10]),
    clockPpm: random.pick([0, 500]),
    heartbeatBlockMs: 2_000,
    loadEveryMs: 5_000,
    logHeightsKept: random.pick([8, 64]),
    appendEntries: 256,
    recoverAfterMs: 5_000,
    settleTimeMs: random.pick([10, 60_000]),
    switchesPerHour: 6,
    holdsBack: true,
    calmMs: 2_000,
    safetyMs: random.pick([0, 4_000, 10_000]),
    faults: Object.fromEntries(drawn.map((kind) => [kind, FAULT_KINDS[kind].weight * random.between(0.3, 2)])),
    downMax: random.pick([1, 2, 5]),
    traitors: [],
    real: false,
    liveness: true,
  }
}
