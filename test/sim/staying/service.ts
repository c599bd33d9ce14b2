/**
 * Judges a network with ailing nodes by what its clients wait. If every member could have a well master and well standbys, then from 45 s after the
 * last fault on, the clients of each member wait about as long as before it. Only a trial of an ailing node may interrupt that, briefly and seldom.
 * The judge reads no figure, counter or memory of the product.
 */
import type { ClusterId, Ms } from '@baton/shared/base/ids'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import type { FoundedRegistry } from '@baton/shared/core/mastership/registry/types'
import { describeWorld, unsettled } from '../../support/world/checks.ts'
import type { Host } from '../../support/world/host.ts'
import { Random } from '../../support/world/random.ts'
import type { World } from '../../support/world/world.ts'
import type { Stage } from '../faults/stage.ts'
import { AILMENTS, type Ailment, Ward } from './ailments.ts'
import { RUNS_WITHIN_MS, type Verdict } from './judge.ts'

/** In place of five minutes. */
const HOME_AFTER_MS = 5_000 as Ms
/** Long enough for the first way home and its end. */
const WATCHED_MS = 40_000
const WINDOW_MS = 10_000
/** A trial that fails is over after so long, with its backlog. A chain with slow blocks needs some of them to show it. */
const TRIAL_MS = { own: 20_000, foreign: 40_000 }
/** The median wait may be so many times that of before, and so much longer. */
const SLOWER = { times: 3, ms: 60 }
/** Where no master can help, each of three nodes may be tried, and then one again every half minute. */
const HOPELESS_SWITCHES = 6
const WRITE_EVERY_MS = 500
const LOOK_MS = 20

interface Write {
  readonly signed: SignedTransaction
  readonly at: number
  /** How long the client of each member has waited for it. */
  readonly waited: Map<ClusterId, number>
}

/** One client of each member. Its write is answered when the master of that member has executed it, and serves. */
class Writers {
  readonly #world: World
  readonly #value: string
  readonly #all: Write[] = []
  #open: Write[] = []

  constructor(world: World, bytes: number) {
    this.#world = world
    this.#value = 'v'.repeat(bytes)
  }

  run(ms: number): void {
    const world = this.#world
    for (let left = ms; left > 0 && !world.watch.hasVerdict; left -= LOOK_MS) {
      if (world.now - (this.#all.at(-1)?.at ?? 0) >= WRITE_EVERY_MS) this.#write()
      world.run(LOOK_MS)
      if (this.#open.length > 0) this.#look()
    }
  }

  /** Of the writes of that time, shortest first. An open one counts with its wait so far. */
  waits(cluster: ClusterId, from: number, to: number): readonly number[] {
    const sent = this.#all.filter(({ at }) => from <= at && at < to)
    return sent.map(({ at, waited }) => waited.get(cluster) ?? this.#world.now - at).sort((a, b) => a - b)
  }

  #write(): void {
    const world = this.#world
    for (const { signed } of this.#open) world.resubmit(signed)
    const write = { signed: world.submit('c1-n1', 'judged', this.#value), at: world.now, waited: new Map() }
    this.#all.push(write)
    this.#open.push(write)
  }

  #look(): void {
    const world = this.#world
    const running = runningClusters(world)
    for (const cluster of running) {
      const master = world.masterOf(cluster)
      if (master === null || master.isApiHung || master.miscounts || master.frozen) continue
      for (const { signed, at, waited } of this.#open) {
        if (!waited.has(cluster) && master.store.transaction(signed.id) !== null) waited.set(cluster, world.now - at)
      }
    }
    this.#open = this.#open.filter(({ waited }) => !running.every((cluster) => waited.has(cluster)))
  }
}

export function sickenAndJudge(stage: Stage, seed: number, kinds: readonly Ailment[]): Verdict {
  const { world } = stage
  const random = new Random(seed * 16 + 11)
  world.moves.homeAfterMs = HOME_AFTER_MS
  world.moves.measure()
  world.run(30_000, () => unsettled(world).length === 0)
  const ward = new Ward(world, kinds, random)
  const writers = new Writers(world, kinds.includes('narrowUplink') ? 4_000 : 1)
  const begin = world.now
  writers.run(5_000)
  const first = world.now
  for (const [at, kind] of kinds.entries()) {
    if (at > 0) writers.run(random.pick([0, 1_000, 5_000, 15_000]))
    stage.told(kind, AILMENTS[kind](ward, random))
  }
  const from = world.now + RUNS_WITHIN_MS
  const voteGaps: { readonly at: number; readonly ms: number }[] = []
  while (world.now < from + WATCHED_MS && !world.watch.hasVerdict) {
    writers.run(1_000)
    if (ward.chain !== null && world.now >= from) voteGaps.push({ at: world.now, ms: world.now - ward.chain.votedAt })
  }
  if (world.watch.hasVerdict) return { stuck: null, outcome: 'safety' }

  const failed = (cause: string, why: string): Verdict => {
    return { stuck: { cause, sentences: [`${cause}: ${why}`], world: describeWorld(world) }, outcome: cause }
  }
  const grants = [...world.authorities.values()].flatMap(({ cluster, grants: all }) =>
    all.flatMap(({ node, at }, place) => (at >= first && node !== all[place - 1]?.node ? [{ cluster, node, at }] : [])),
  )
  const moves = grants.map(({ node, at }) => `${node} at ${Math.round(at)}`).join(', ')
  if (grants.length > allowedSwitches(ward)) return failed('does not stay calm with ailing nodes', moves)
  if (ward.isHopeless || !couldAllBeWell(ward)) return { stuck: null, outcome: 'no well placement' }

  const trials = grants.filter(({ node }) => ward.ailing.has(world.host(node)))
  const trialMs = ward.chain === null ? TRIAL_MS.own : TRIAL_MS.foreign
  const isInTrial = (since: number, until: number) => trials.some(({ at }) => at < until && since < at + trialMs)
  const gap = voteGaps.find(({ at, ms }) => ms > RUNS_WITHIN_MS || (ms > WINDOW_MS && !isInTrial(at, at)))
  if (gap !== undefined)
    return failed('the validator does not vote', `for ${Math.round(gap.ms)} ms at ${Math.round(gap.at)}; ${moves}`)
  // Lost packets cost their time in every placement.
  const lossMs = kinds.includes('commonLoss') ? 400 : 0
  for (const cluster of runningClusters(world)) {
    const longest = writers.waits(cluster, from - RUNS_WITHIN_MS, world.now).at(-1)!
    if (longest >= RUNS_WITHIN_MS)
      return failed('a client waits too long', `${Math.round(longest)} ms at ${cluster}; ${moves}`)
    const before = median(writers.waits(cluster, begin, first))
    for (let since = from; since + WINDOW_MS <= world.now; since += WINDOW_MS) {
      const ms = median(writers.waits(cluster, since, since + WINDOW_MS))
      if (ms <= SLOWER.times * before + SLOWER.ms + lossMs || isInTrial(since, since + WINDOW_MS)) continue
      const why = `${Math.round(ms)} ms at ${cluster} from ${Math.round(since)} on, against ${Math.round(before)} ms before; ${moves}`
      return failed('clients wait longer than with the best masters', why)
    }
  }
  return { stuck: null, outcome: grants.length > 0 ? 'serves after a move' : 'serves' }
}

/** An ailing node is left once, and may then get one trial at home, and another with a second fault. A restart costs a failover and the way home. */
function allowedSwitches({ ailing, restarts, isHopeless }: Ward): number {
  return 3 * ailing.size + 2 * restarts + (ailing.size > 0 ? 2 : 0) + (isHopeless ? HOPELESS_SWITCHES : 0)
}

function couldAllBeWell({ world, ailing, chain }: Ward): boolean {
  return runningClusters(world).every((cluster) => {
    const hosts = world.nodesOf(cluster)
    const { syncReplicas } = (world.authorities.get(cluster)!.state.registry as FoundedRegistry).policy
    // A node with wrong results or a cut-off daemon could not take over, so it is no well standby.
    const couldTakeOver = (host: Host) => !host.miscounts && (chain?.faults.get(host) ?? 'votes') === 'votes'
    const quick = hosts.filter((host) => ailing.get(host) !== 'in the sync set' && couldTakeOver(host))
    const isSlowed = hosts.some((host) => ailing.get(host) === 'in the sync set')
    return hosts.some((host) => !ailing.has(host)) && (!isSlowed || quick.length > syncReplicas)
  })
}

function runningClusters(world: World): readonly ClusterId[] {
  return world.clusters.flatMap(({ cluster }) => (world.nodesOf(cluster).some(({ alive }) => alive) ? cluster : []))
}

function median(sorted: readonly number[]): number {
  return sorted[sorted.length >> 1] ?? 0
}
