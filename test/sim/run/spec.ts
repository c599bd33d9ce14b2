/** What one seed runs. All draws are made here, in an order in which later additions do not change older draws. */

import { LIMITS } from '@baton/shared/base/limits'
import { KNOWN_RULES, type RulesVersion } from '@baton/shared/core/chain/execution/rules-votes'
import type { Activation } from '../../support/world/network.ts'
import type { PlannedChange } from '../../support/world/plan.ts'
import type { Writing } from '../../support/world/programs.ts'
import { Random } from '../../support/world/random.ts'
import { DRAWN_APART, FAULT_KINDS, type FaultKind, NEVER_DRAWN } from '../faults/kinds.ts'
import type { GivingUp } from '../giving-up/spec.ts'
import type { Plot } from '../restoring/spec.ts'
import type { Ailment } from '../staying/ailments.ts'
import { aimedFaults, aimedNetwork, SIGNS_EVERY_MS } from './aim.ts'
import { drawChanges } from './changes.ts'

/** How a cluster lies. At most f clusters do, unless a negative control asks for more. */
export type Treachery = 'silent' | 'equivocates' | 'wrongResults' | 'wrongProposals' | 'staleVotes' | 'slanders'

export interface RunSpec {
  readonly seed: number
  readonly clusters: number
  readonly nodes: number
  readonly syncReplicas: number
  readonly durability: 'preferred' | 'required'
  /** The longest disk commit, and the largest extra delay of a message. */
  readonly commitMs: number
  readonly jitterMs: number
  readonly heartbeatBlockMs: number
  /** Short logs make compaction common, and followers that fall behind it. */
  readonly logHeightsKept: number
  /** Log entries per message. Small values split a log into many messages. */
  readonly appendEntries: number
  /** FL7: larger blocks are only named; default: the usual size. */
  readonly unnamedBlockBytes?: number
  /** Average time between two transactions. */
  readonly loadEveryMs: number
  /** LE33: as often, a reader at some node asks for the next block. */
  readonly hasReaders?: boolean
  /** Machine clocks differ by up to this much. */
  readonly clockPpm: number
  /** Virtual time before the first fault, and duration of the safety mode. */
  readonly calmMs: number
  readonly safetyMs: number
  /** Average strikes per virtual second, for each drawn kind. */
  readonly faults: Readonly<Partial<Record<FaultKind, number>>>
  readonly recoverAfterMs: number
  readonly settleTimeMs: number
  readonly switchesPerHour: number
  /** How many hosts may be dead or frozen at once. */
  readonly downMax: number
  readonly traitors: readonly Treachery[]
  /** Uses the real codec and real Ed25519. */
  readonly real: boolean
  readonly liveness: boolean
  /** Missed heights in a row that count as one error (NW5); default: the usual number. */
  readonly missedInARow?: number
  /** This many clusters, counted from the first, have arbiter nodes (MJ1); default: none. */
  readonly majorities?: number
  /** How long a proposer waits for more transactions in round 0; default: not at all. */
  readonly gatherMs?: number
  /** The longest check of a credential, a statement or a proposed block; default: checks take no time. */
  readonly checkMs?: number
  /** The time between two slices of the work on a block; default: that work is one step. */
  readonly sliceMs?: number
  /** Masters hold back log entries for ordinary nodes, and results; default: they leave at once. */
  readonly holdsBack?: boolean
  /** The version of the ledger rules in the genesis. */
  readonly rules: RulesVersion
  /** The owners vote for later rules; default: they do not. */
  readonly activation?: Activation | undefined
  /** Under version 4 of the rules, a rival pushes the bounds of the ledger. */
  readonly hasRival?: boolean
  /** The owners make these changes, with such pauses on average; default: none. */
  readonly changes?: readonly PlannedChange[]
  readonly changeEveryMs?: number
  /** How the first newcomer lies; default: it does not. */
  readonly lyingNewcomer?: Treachery
  /** Each node has a foreign engine, which asks for a signature this often; default: none. */
  readonly signsEveryMs?: number
  /** The delay between the sites, one way; default: none. */
  readonly crossingMs?: number
  /** Programs keep their logs in the clusters, and so many bytes of records cause a compaction; default: there are none. */
  readonly records?: Writing & { readonly bytesKept: number }
  /** The timings of the preset `fast`; default: those of `lan`. */
  readonly fast?: boolean
  /** The nodes drop old blocks, and keep at least this many; default: they keep all. */
  readonly blocksKept?: number
  /** The seed aims at restarts and old disks (`aim.ts`). */
  readonly aimed?: boolean
  /** The faults stay, and `staying/judge.ts` draws and judges them. */
  readonly staying?: boolean
  /** The kinds of faults that stay, in their order; default: drawn ones. */
  readonly strikes?: readonly string[]
  /** Instead of those, these faults leave the nodes running and linked. */
  readonly ailments?: readonly Ailment[]
  /** The seed gives up blocks, and `giving-up/judge.ts` makes its changes and judges it. */
  readonly givesUp?: GivingUp
  /** The seed has one validator and no operator, and `validator/judge.ts` judges it. */
  readonly validator?: boolean
  /** `restoring/judge.ts` plays and judges this. */
  readonly plot?: Plot
  readonly layout?: 'two-company' | 'four-company'
  /** Continues after the first broken invariant, to show the consequences. */
  readonly goesOn?: boolean
}

const STREAM = {
  names: 97,
  spec: 101,
  faults: 211,
  errors: 307,
  kinds: 401,
  majorities: 503,
  gathering: 601,
  rules: 701,
  rival: 751,
  engines: 809,
  timings: 907,
  aim: 1_009,
  changing: 1_013,
  changes: 1_019,
  checks: 1_021,
  slices: 1_022,
  retention: 1_023,
} as const
const CALM = [20, 500, 3_000] as const

export function drawSpec(seed: number): RunSpec {
  const spec = drawAimed(seed)
  return { ...spec, ...drawRetention(spec), ...(seed % 4 === 0 && { hasReaders: true }) }
}

/** Every third seed aims at restarts and old disks. */
function drawAimed(seed: number): RunSpec {
  if (seed % 3 !== 0) return drawOn(seed, {})
  const random = new Random(seed * 1_024 + STREAM.aim)
  const spec = drawOn(seed, aimedNetwork(random))
  return { ...spec, ...aimedFaults(random, spec), aimed: true }
}

/** Half of the seeds change the members. That has its own random streams, so that the other draws of a seed do not change. */
export function changesMembers(seed: number): boolean {
  return new Random(seed * 1_024 + STREAM.changing).chance(0.5)
}

/** In a third of the seeds whose rules allow it. */
function drawRetention({ seed, rules, activation }: RunSpec): Pick<RunSpec, 'blocksKept'> {
  const random = new Random(seed * 1_024 + STREAM.retention)
  return (activation?.rules ?? rules) >= 2 && random.chance(1 / 3) ? { blocksKept: random.pick([1, 2, 8]) } : {}
}

export function withChanges(spec: RunSpec, plan?: readonly PlannedChange[]): RunSpec {
  const random = new Random(spec.seed * 1_024 + STREAM.changes)
  return {
    ...spec,
    ...(plan === undefined ? drawChanges(random, spec) : { changes: plan }),
    changeEveryMs: random.pick([0, 300, 1_500]),
    // Members change only from version 3 on.
    ...((spec.activation ?? spec).rules < 3 && { rules: 3, activation: undefined }),
    // An admission carries the newcomer's policy, which must be a valid one.
    switchesPerHour: Math.min(spec.switchesPerHour, 3_600),
  }
}

function drawOn(seed: number, network: Partial<Pick<RunSpec, 'clusters' | 'nodes'>>): RunSpec {
  const random = new Random(seed * 1_024 + STREAM.spec)
  const clusters = network.clusters ?? random.pick([1, 2, 3, 4, 4, 4, 5, 7])
  const nodes = network.nodes ?? random.pick(clusters === 7 ? [1, 2, 3] : [1, 2, 3, 3, 3, 4, 5])
  const f = Math.floor((clusters - 1) / 3)
  const eager = random.pick([0.3, 1, 1, 3])
  const faults: Partial<Record<FaultKind, number>> = {}
  for (const [kind, { weight }] of Object.entries(FAULT_KINDS)) {
    if (kind === 'miscount' || NEVER_DRAWN.has(kind as FaultKind)) continue
    const from = DRAWN_APART.has(kind) ? new Random(mixed(seed * 1_024 + STREAM.kinds, kind)) : random
    const drawn = from.chance(0.35)
    const rate = weight * eager * from.between(0.3, 1.5)
    if (drawn) faults[kind as FaultKind] = Number(rate.toFixed(3))
  }
  const traitors: Treachery[] = []
  if (random.chance(0.3)) {
    for (let n = 0; n < f; n++)
      traitors.push(
        random.pick(['silent', 'equivocates', 'wrongResults', 'wrongProposals', 'staleVotes', 'staleVotes']),
      )
  }
  const spec: RunSpec = {
    seed,
    clusters,
    nodes,
    syncReplicas: random.pick([1, 1, 1, 2]),
    durability: random.chance(0.15) ? 'required' : 'preferred',
    commitMs: random.pick([0, 0.2, 2, 15]),
    jitterMs: random.pick([0, 1, 10, 100]),
    heartbeatBlockMs: 2_000,
    logHeightsKept: random.pick([8, 16, 64]),
    loadEveryMs: random.pick([20, 60, 200]),
    clockPpm: random.pick([0, 500]),
    calmMs: random.pick(CALM),
    safetyMs: random.pick([4_000, 8_000, 16_000]),
    recoverAfterMs: random.pick([2_000, 5_000]),
    settleTimeMs: random.pick([10, 2_000, 60_000]),
    switchesPerHour: random.pick([6, 10_000]),
    downMax: random.pick([1, 2, 4, 12]),
    real: random.chance(0.03),
    liveness: true,
    appendEntries: random.pick([2, 256, 256]),
    ...drawErrors(seed, faults, traitors, f),
    ...drawMajorities(seed, clusters, nodes),
    gatherMs: new Random(seed * 1_024 + STREAM.gathering).pick([0, LIMITS.gatherMs]),
    checkMs: new Random(seed * 1_024 + STREAM.checks).pick([0, 1, 1, 20]),
    sliceMs: new Random(seed * 1_024 + STREAM.slices).pick([0, 0, 0.1, 2]),
    holdsBack: true,
    ...drawNames(seed),
    ...drawRules(seed, clusters),
    hasRival: new Random(seed * 1_024 + STREAM.rival).chance(1 / 3),
    ...new Random(seed * 1_024 + STREAM.engines).pick([{}, {}, { signsEveryMs: SIGNS_EVERY_MS }]),
  }
  const suitsFast = spec.jitterMs <= 10 && spec.commitMs <= 2
  return suitsFast && new Random(seed * 1_024 + STREAM.timings).chance(0.2) ? { ...spec, fast: true } : spec
}

/** One seed in eight begins with earlier rules, and most of those vote for later ones. */
export function drawRules(seed: number, clusters: number): Pick<RunSpec, 'rules' | 'activation'> {
  const random = new Random(seed * 1_024 + STREAM.rules)
  if (!random.chance(1 / 8)) return { rules: KNOWN_RULES }
  const rules = random.pick([1, 2, 3] as const)
  // With fewer than four clusters, lost disks can undo blocks, and with them the agreement on a height.
  if (clusters < 4 || random.chance(0.2)) return { rules }
  return { rules, activation: { rules: random.pick([(rules + 1) as RulesVersion, KNOWN_RULES] as const), from: 25 } }
}

/** FL7: the blocks of a run are small, so half of the seeds name all of them. */
export function drawNames(seed: number): Pick<RunSpec, 'unnamedBlockBytes'> {
  return new Random(seed * 1_024 + STREAM.names).pick([{}, { unnamedBlockBytes: 0 }])
}

/** MJ1 has its own random stream, so that the other draws of a seed do not change. */
function drawMajorities(seed: number, clusters: number, nodes: number): Pick<RunSpec, 'majorities'> {
  const random = new Random(seed * 1_024 + STREAM.majorities)
  if (nodes < 3 || !random.chance(0.2)) return {}
  return { majorities: random.pick([1, clusters]) }
}

/** Errors that the audit must find have their own random stream, so that the other draws of a seed do not change. */
function drawErrors(
  seed: number,
  faults: RunSpec['faults'],
  traitors: RunSpec['traitors'],
  f: number,
): Pick<RunSpec, 'faults' | 'traitors' | 'missedInARow'> {
  const random = new Random(seed * 1_024 + STREAM.errors)
  const [miscounts, slanders] = [random.chance(0.5), random.chance(0.3)]
  const rate = Number((FAULT_KINDS.miscount.weight * random.between(0.5, 5)).toFixed(3))
  return {
    missedInARow: random.pick([3, 20]),
    // A node that computes wrong results makes its cluster faulty until it is replaced.
    faults: miscounts && traitors.length === 0 && f > 0 ? { ...faults, miscount: rate } : faults,
    traitors: slanders && traitors.length === 0 && !miscounts ? Array.from({ length: f }, () => 'slanders') : traitors,
  }
}

/** Each kind of fault has its own random stream, so that leaving one out does not shift the others. */
export function faultStream(seed: number, kind: FaultKind): Random {
  return new Random(mixed(seed * 1_024 + STREAM.faults, kind))
}

function mixed(start: number, name: string): number {
  let value = start
  for (const letter of name) value = Math.imul(value ^ letter.charCodeAt(0), 0x01000193)
  return value
}
