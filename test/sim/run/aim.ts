/** The draws of a seed that aims at restarts and old disks. */
import type { Random } from '../../support/world/random.ts'
import { FAULT_KINDS, type FaultKind } from '../faults/kinds.ts'

type Rates = Readonly<Partial<Record<FaultKind, number>>>

/** How often some engine asks for a signature, in a seed that has engines. */
export const SIGNS_EVERY_MS = 15

/** Each kind, and the share of the aimed seeds that have it. */
const AIMED: Rates = {
  restart: 0.7,
  kill: 0.4,
  killCommitting: 0.2,
  killNewMaster: 0.3,
  whileAdding: 0.3,
  powerCut: 0.5,
  putBack: 0.6,
  putBackAlone: 0.3,
  putBackOrdered: 0.2,
  putBackUnseen: 0.6,
  forgottenPromise: 0.4,
  oldLogFirst: 0.2,
  goodLogFirst: 0.1,
  memberPutBack: 0.3,
  cutEdge: 0.5,
  edgeDown: 0.3,
  lateCopies: 0.3,
  outlivedRequest: 0.2,
  forgottenSyncSet: 0.2,
  forgottenTruncation: 0.2,
  forgottenRecovery: 0.1,
  forgottenFounding: 0.2,
  putBackThenFailover: 0.2,
  confirmFenced: 0.5,
  goodLogCut: 0.1,
}

/** Small networks, in which few others can tell a cluster what it has signed, with a second node that can be waited for. */
export function aimedNetwork(random: Random): { readonly clusters: number; readonly nodes: number } {
  return { clusters: random.pick([1, 1, 1, 2, 3, 4, 4, 4]), nodes: random.pick([2, 2, 3, 3, 3, 4]) }
}

/** Most of the other faults go: a disk can be put back only while its cluster has a second good one. */
export function aimedFaults(
  random: Random,
  drawn: { readonly faults: Rates },
): { faults: Rates; signsEveryMs?: number } {
  const kept = random.pick([0, 0.2, 0.5])
  const faults = Object.fromEntries(Object.entries(drawn.faults).filter(() => random.chance(kept)))
  for (const [kind, share] of Object.entries(AIMED)) {
    const rate = FAULT_KINDS[kind as FaultKind].weight * random.between(0.5, 4)
    if (random.chance(share)) faults[kind] = Number(rate.toFixed(3))
  }
  return random.chance(0.2) ? { faults, signsEveryMs: SIGNS_EVERY_MS } : { faults }
}
