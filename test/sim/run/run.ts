/**
 * Runs one seed: a network with clients that submit all the time, first with faults (safety mode), then repaired
 * (liveness mode). The same spec gives the same events.
 */

import { TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import { describeWorld } from '../../support/world/checks.ts'
import { Clients } from '../../support/world/clients.ts'
import { Engines } from '../../support/world/engines.ts'
import type { Breach } from '../../support/world/invariants/scene.ts'
import { Programs } from '../../support/world/programs.ts'
import { Random } from '../../support/world/random.ts'
import { playRetention } from '../../support/world/retention.ts'
import { World } from '../../support/world/world.ts'
import { FAULT_KINDS, type FaultKind } from '../faults/kinds.ts'
import { WIDE_MBIT } from '../faults/narrow-wires.ts'
import { Stage } from '../faults/stage.ts'
import { Traitors } from '../faults/traitors.ts'
import { giveUpAndJudge } from '../giving-up/judge.ts'
import { restoreAndJudge } from '../restoring/judge.ts'
import { strikeAndJudge, type Verdict } from '../staying/judge.ts'
import { sickenAndJudge } from '../staying/service.ts'
import { loseHostAndJudge, playChain } from '../validator/judge.ts'
import { playHolders } from '../validator/liar.ts'
import { makeChanges } from './changes.ts'
import { becomesWhole, neverFounded, type Timing } from './liveness.ts'
import { judgeRecords } from './records.ts'
import { playRival } from './rivalry.ts'
import { withBounds } from './settings.ts'
import { faultStream, type RunSpec } from './spec.ts'
import { Trace } from './trace.ts'

export interface RunResult {
  readonly seed: number
  /** What went wrong, in order; empty when nothing did. */
  readonly violations: readonly string[]
  /** The first broken invariant, or how liveness failed. */
  readonly broken: string | null
  /** The seed is one of those that aim at restarts and old disks. */
  readonly aimed: boolean
  /** Recoveries that ended without all logs (RC3). */
  readonly fallbacks: number
  /** The contradiction that a fallback excuses. It ends the run. */
  readonly excused: string | null
  readonly hash: string
  readonly events: number
  readonly evaluations: number
  readonly simulatedMs: number
  readonly heights: number
  readonly acknowledged: number
  readonly switches: number
  /** Null when liveness was not checked. */
  readonly timing: Timing | null
  /** How a seed whose faults stay has ended. */
  readonly staying: string | null
  readonly strikes: Readonly<Record<string, number>>
  readonly reached: Readonly<Record<string, number>>
  readonly story: readonly string[]
  /** The state of the network at the end, when something went wrong. */
  readonly world: string
}

export interface RunOptions {
  /** A node that stops on an assertion is not a violation. Only broken invariants are. */
  readonly failsQuietly?: boolean
}

/** How long the first messages of a network are disturbed, in seeds with `firstStart`, and how long it may then take to start by itself. */
const FIRST_START_MS = 5_000
const FOUNDED_WITHIN_MS = 30_000
const ADOPTED_AFTER_MS = 500

export function run(spec: RunSpec, options: RunOptions = {}): RunResult {
  return withBounds(spec, () => runWorld(spec, options))
}

function runWorld(spec: RunSpec, { failsQuietly = false }: RunOptions): RunResult {
  const trace = new Trace(() => world.watch.recount())
  const traitors = new Traitors(spec)
  const { seed, clusters, nodes, syncReplicas, durability, commitMs, jitterMs, heartbeatBlockMs, real } = spec
  const { recoverAfterMs, settleTimeMs, switchesPerHour } = spec
  const world: World = new World({
    seed,
    clusters,
    nodes,
    syncReplicas,
    durability: nodes === 1 ? 'preferred' : durability,
    commitMs,
    jitterMs,
    heartbeatBlockMs,
    policy: { ...TIMING_PRESETS[spec.fast === true ? 'fast' : 'lan'], recoverAfterMs, settleTimeMs, switchesPerHour },
    codec: real,
    ed25519: real,
    failsQuietly,
    observer: trace,
    tamper: traitors.tamper.bind(traitors),
    slander: traitors.slander,
    ...(spec.layout === undefined ? {} : { layout: spec.layout }),
    majorities: spec.majorities ?? 0,
    gatherMs: spec.gatherMs ?? 0,
    checkMs: spec.checkMs ?? 0,
    sliceMs: spec.sliceMs ?? 0,
    holdsBack: spec.holdsBack ?? false,
    ...(spec.faults.narrowBurst === undefined && !spec.plot?.scene?.startsWith('narrow')
      ? {}
      : { wire: { mbit: WIDE_MBIT, delayMs: 1 } }),
    ...(spec.ailments?.includes('narrowUplink') && { wire: { mbit: WIDE_MBIT, delayMs: 0, isUplink: true } }),
    ...(spec.crossingMs !== undefined && { wire: { mbit: WIDE_MBIT, delayMs: spec.crossingMs } }),
    rules: spec.rules,
    activation: spec.activation,
    changes: spec.changes ?? [],
    signs: spec.signsEveryMs !== undefined,
    recordBytesKept: spec.records?.bytesKept,
    audit: spec.missedInARow === undefined ? {} : { missedInARow: spec.missedInARow },
  })
  const start = world.now
  const { consent } = world.watch
  consent.isJudged = spec.plot !== undefined
  traitors.enter(world)
  setClocks(world, spec)
  const stage = new Stage(world, spec.downMax)
  const clients = new Clients(world, new Random(seed * 16 + 4), spec.loadEveryMs)
  const { signsEveryMs } = spec
  const engines = signsEveryMs === undefined ? null : new Engines(world, new Random(seed * 16 + 7), signsEveryMs)
  const programs = spec.records && new Programs(world, new Random(seed * 16 + 12), spec.records)
  // A fallback excuses nothing that a validator does.
  const hasVerdict = () => (spec.validator === true ? world.watch.found.length > 0 : world.watch.hasVerdict)
  const broke = () => hasVerdict() && spec.goesOn !== true

  const { firstStart, ...faults } = spec.faults
  if (firstStart !== undefined) {
    const first = new Stage(world, spec.downMax, stage.story)
    strikeOften(first, 'firstStart', firstStart, seed)
    world.run(FIRST_START_MS, broke)
    first.end()
    stage.strikes.set('firstStart', first.strikes.get('firstStart') ?? 0)
  }
  const founded = world.run(FOUNDED_WITHIN_MS, () => broke() || isFounded(world))
  let areChangesMade = () => true
  let retention = { dropped: 0, keptLastCopy: 0, taken: 0 }
  if (founded) {
    const hasOwnJudge = spec.staying === true || spec.givesUp !== undefined || spec.validator === true
    if (spec.blocksKept !== undefined && !hasOwnJudge) retention = playRetention(world, new Random(seed * 16 + 13))
    world.run(spec.calmMs, broke)
    world.vote()
    if (spec.givesUp === undefined) areChangesMade = makeChanges(world, new Random(seed * 16 + 9), spec)
    clients.start()
    if (spec.hasReaders === true) clients.read(new Random(seed * 16 + 15))
    if (spec.hasRival === true) playRival(world, new Random(seed * 16 + 11), spec.safetyMs)
    if (spec.validator === true && seed % 2 === 0) engines!.adoptLate(stage.hosts[0]!.cluster, ADOPTED_AFTER_MS)
    engines?.start()
    programs?.start()
    // SG9: a cluster that has never signed needs an operator after a lost log.
    if (spec.validator === true) world.run(FOUNDED_WITHIN_MS, () => engines!.signedHeights.size > 0)
    if (spec.validator === true) playChain(stage, engines!, seed)
    else engines?.confirmFencing()
    for (const [kind, rate] of Object.entries(faults)) strikeOften(stage, kind as FaultKind, rate, seed)
    world.run(spec.safetyMs, broke)
  }
  const verdict = founded && spec.staying === true ? judgeStaying(stage, spec) : null
  const differs = founded && spec.givesUp !== undefined ? giveUpAndJudge(stage, seed, spec.givesUp) : null
  const misses = founded && spec.validator === true && !broke() ? loseHostAndJudge(stage, engines!, seed, broke) : null
  const unmet = founded && spec.plot !== undefined ? restoreAndJudge(stage, seed, spec.plot, broke) : null
  stage.end()
  const isJudged = verdict !== null || spec.givesUp !== undefined || spec.validator === true
  const isRepaired = founded && spec.liveness && !isJudged && !broke()
  const liveness = !isRepaired ? null : becomesWhole(world, { clients, areChangesMade }, spec)
  const failed = liveness?.stuck ?? verdict?.stuck ?? differs ?? misses ?? unmet
  const mayRead =
    programs !== undefined && failed === null && !broke() && (liveness !== null || spec.plot !== undefined)
  const unread = mayRead ? judgeRecords(world, programs, spec, liveness?.timing.wholeMs != null) : null
  const { excused, fallbacks } = world.watch
  const stuck = founded ? (failed ?? unread) : neverFounded(world)
  world.watch.recount()
  const ofHolders = spec.validator === true ? playHolders(seed) : []
  const violations = [...world.watch.breaches, ...(stuck?.sentences ?? []), ...ofHolders]
  return {
    seed,
    violations,
    broken:
      (world.watch.found[0] as Breach | undefined)?.invariant ?? stuck?.cause ?? ofHolders[0]?.split(':')[0] ?? null,
    aimed: spec.aimed === true,
    fallbacks,
    excused: excused === null ? null : `${excused.at.toFixed(1)}: ${excused.invariant}: ${excused.sentence}`,
    hash: trace.hash,
    events: trace.events,
    evaluations: world.watch.evaluations,
    simulatedMs: world.now - start,
    heights: Math.max(...[...world.hosts.values()].map(({ state }) => state.chain.tip.height)),
    acknowledged: world.acknowledged.size,
    switches: [...world.authorities.values()].reduce((sum, { grants }) => sum + Math.max(0, grants.length - 1), 0),
    timing: liveness?.timing ?? null,
    staying: verdict?.outcome ?? null,
    strikes: Object.fromEntries(stage.strikes),
    reached: {
      ...Object.fromEntries(trace.reached),
      ...world.watch.records.reached,
      ...(consent.forgotten.blocks > 0 && { 'limit: every party has forgotten a block': 1 }),
      ...(consent.forgotten.acts > 0 && { 'limit: every party has forgotten a vote': 1 }),
      ...(consent.consented.blocks > 0 && { 'blocks given up with consent': 1 }),
      ...(retention.dropped > 0 && { 'blocks dropped': retention.dropped }),
      ...(retention.keptLastCopy > 0 && { 'last copy kept': retention.keptLastCopy }),
      ...(retention.taken > 0 && { 'state taken after dropped blocks': retention.taken }),
    },
    story: stage.story,
    world: violations.length === 0 ? '' : (stuck?.world ?? describeWorld(world)),
  }
}

function judgeStaying(stage: Stage, { seed, ailments, strikes }: RunSpec): Verdict {
  return ailments === undefined ? strikeAndJudge(stage, seed, strikes) : sickenAndJudge(stage, seed, ailments)
}

function isFounded(world: World): boolean {
  // A restarted master of a newcomer leads only after its admission (RG2).
  const hasTokens = world.clusters.every(({ founder }) => world.host(founder).durableToken !== null)
  return hasTokens && world.genesis.clusters.every(({ cluster }) => world.masterOf(cluster) !== null)
}

/** A Poisson process with its own random stream. */
function strikeOften(stage: Stage, kind: FaultKind, perSecond: number, seed: number): void {
  const random = faultStream(seed, kind)
  const next = () => {
    stage.soon((-Math.log(1 - random.next()) / perSecond) * 1_000, () => {
      const what = FAULT_KINDS[kind].strike(stage, random)
      if (what !== null) stage.told(kind, what)
      next()
    })
  }
  next()
}

function setClocks(world: World, { seed, clockPpm }: RunSpec): void {
  const random = new Random(seed * 16 + 5)
  const rate = () => 1 + (random.between(-1, 1) * clockPpm) / 1e6
  for (const { clock } of world.hosts.values()) clock.rate = rate()
  for (const { clock } of world.authorities.values()) clock.rate = rate()
}
