/**
 * Liveness under faults that stay. If any placement of masters lets the chain run, the chain must run within a bound, with no operator, and then stay
 * calm. Each member that has a node which could vote, must vote, and no slow node of it may have the place of a fast one.
 */

import type { ClusterId } from '@baton/shared/base/ids'
import type { FoundedRegistry } from '@baton/shared/core/mastership/registry/types'
import { describeWorld, unsettled } from '../../support/world/checks.ts'
import { Random } from '../../support/world/random.ts'
import type { World } from '../../support/world/world.ts'
import type { Stage } from '../faults/stage.ts'
import type { Stuck } from '../run/liveness.ts'
import { drawBreak, STAYING_FAULTS, Wreck } from './faults.ts'
import { Heirs } from './heirs.ts'
import { excuseFor } from './non-guarantees.ts'
import { afterAnySwitches, findFaster, findPlacement, findVoter, type TrueWorld } from './oracle.ts'

/** From the last change of the faults, with the preset `lan` and up to seven members. */
export const RUNS_WITHIN_MS = 45_000
/** Longer than any wait of the product before a move. */
const CALM_MS = 20_000
/** The chain runs, and a member votes, if that was last seen at most so long ago. */
const LATELY_MS = 5_000
const LOOK_MS = 100
const PAUSES_MS = [0, 300, 1_000, 2_000, 4_000, 8_000, 20_000] as const

export interface Verdict {
  readonly stuck: Stuck | null
  /** `runs`, `no placement`, or the name of a non-guarantee. */
  readonly outcome: string
}

/** What the oracle demands, and the world does not show. */
export interface Shortfall {
  /** Null: the chain stands. Otherwise this member does not vote, or `slow` has a place in it. */
  readonly cluster: ClusterId | null
  readonly slow?: { readonly slow: string; readonly fast: string }
  readonly voting: readonly string[]
  readonly why: string
}

/** Draws faults that stay, and judges what follows. */
export function strikeAndJudge(stage: Stage, seed: number, kinds?: readonly string[]): Verdict {
  const random = new Random(seed * 16 + 11)
  const judge = new Judge(stage.world)
  stage.world.run(30_000, () => unsettled(stage.world).length === 0)
  judge.run(random.between(1_000, 3_000))
  const struck = stage.world.now
  for (let left = kinds?.length ?? random.pick([1, 2, 2, 3, 3, 4]); left > 0; left--) {
    const kind = kinds?.at(-left) ?? random.pick(Object.keys(STAYING_FAULTS))
    judge.strike((wreck) => stage.told(kind, STAYING_FAULTS[kind]!(wreck, random, drawBreak(random))))
    if (random.chance(0.2)) {
      const isSilent = random.chance(0.5)
      judge.run(random.pick([0, 1_000]))
      judge.strike((wreck) => wreck.cutFromControlPlane(wreck.hosts, isSilent))
      stage.told('pausedControlPlane', isSilent ? 'silent' : 'closed')
      judge.run(random.between(500, 6_000))
      judge.wreck.mendControlPlane()
      stage.told('mendedControlPlane', '')
    }
    if (left > 1) judge.run(random.pick(PAUSES_MS))
    if (left > 1 && random.chance(0.1)) {
      judge.wreck.mendLinks()
      stage.told('mendedLinks', '')
      judge.run(random.pick(PAUSES_MS))
    }
  }
  const verdict = judge.verdict()
  const hasMoved = [...stage.world.authorities.values()].some(({ grants }) =>
    grants.some(({ node, at }, place) => at >= struck && node !== grants[place - 1]?.node),
  )
  return verdict.outcome === 'runs' && hasMoved ? { ...verdict, outcome: 'runs after a move' } : verdict
}

export class Judge {
  readonly wreck: Wreck
  readonly #world: World
  readonly #heirs: Heirs
  #height = 0
  #movedAt = 0

  constructor(world: World) {
    this.#world = world
    this.wreck = new Wreck(world)
    this.#heirs = new Heirs(this.wreck)
    world.moves.measure()
  }

  strike(fault: (wreck: Wreck) => void): void {
    this.#heirs.beforeFault()
    fault(this.wreck)
  }

  run(ms: number): void {
    const world = this.#world
    for (let left = ms; left > 0 && !world.watch.hasVerdict; left -= LOOK_MS) {
      world.run(Math.min(left, LOOK_MS))
      this.#heirs.look()
      if (world.watch.voters.tip > this.#height) [this.#height, this.#movedAt] = [world.watch.voters.tip, world.now]
    }
  }

  /** The faults change no more. Clients must go on submitting. */
  verdict(withinMs = RUNS_WITHIN_MS): Verdict {
    const world = this.#world
    const start = world.now
    let [calmSince, switches] = [start, this.#switches()]
    while (world.now - calmSince < CALM_MS) {
      this.run(500)
      if (world.watch.hasVerdict) return { stuck: null, outcome: 'safety' }
      const shortfall = this.#shortfall()
      const hasSwitched = switches !== this.#switches()
      switches = this.#switches()
      if (shortfall === null && !hasSwitched) continue
      calmSince = world.now
      if (world.now - start <= withinMs || (shortfall?.slow !== undefined && this.#settles(shortfall))) continue
      const excuse = shortfall === null ? null : excuseFor(this.#truth(), shortfall)
      if (excuse !== null) return { stuck: null, outcome: excuse }
      const cause = `does not ${shortfall === null ? 'stay calm' : demandOf(shortfall)} under faults that stay`
      const sentences = [
        `${cause}: ${shortfall?.why ?? 'a master is replaced'}, ${Math.round(world.now - start)} ms after the last fault`,
      ]
      return { stuck: { cause, sentences, world: describeWorld(world) }, outcome: cause }
    }
    return { stuck: null, outcome: world.now - this.#movedAt < LATELY_MS ? 'runs' : 'no placement' }
  }

  #shortfall(): Shortfall | null {
    const { now, watch, clusters } = this.#world
    const truth = this.#truth()
    if (now - this.#movedAt >= LATELY_MS) {
      const placement = findPlacement(truth, afterAnySwitches)
      return placement && { cluster: null, voting: [], why: `the chain would run with ${placement.join(', ')}` }
    }
    const votes = clusters.map(({ cluster }) => now - (watch.votedAt.get(cluster) ?? 0) < LATELY_MS)
    const voting = truth.clusters.filter((_, at) => votes[at]).map(({ master }) => master)
    for (const [at, { cluster }] of clusters.entries()) {
      const voter = votes[at] ? null : findVoter(truth, truth.clusters[at]!, afterAnySwitches, voting)
      if (voter !== null) return { cluster, voting, why: `${cluster} would vote with ${voter}` }
      const slow = votes[at] ? findFaster(truth, truth.clusters[at]!) : null
      if (slow !== null) return { cluster, voting, slow, why: `${slow.fast} could have the place of ${slow.slow}` }
    }
    return null
  }

  /** EL8: a slow master may have to wait for `settleTime` after a switch for another fault. The bound counts from then. */
  #settles({ cluster }: Shortfall): boolean {
    const { switches, policy } = this.#world.authorities.get(cluster!)!.state.registry as FoundedRegistry
    return switches.last !== null && this.#world.now - switches.last.at < policy.settleTimeMs + RUNS_WITHIN_MS
  }

  /** Without those in which a slowed master has given way to a fast node as soon as `settleTime` allowed it. */
  #switches(): number {
    const isFast = (node: string) => this.wreck.paceOf(node) === 'fast'
    return [...this.#world.authorities.values()].flatMap(({ grants, state }) => {
      const { settleTimeMs } = (state.registry as FoundedRegistry).policy
      return grants.filter(({ node, at }, place) => {
        const before = grants[place - 1]
        const isReturn = before !== undefined && grants[place - 2]?.node === node && at - before.at >= settleTimeMs
        return !(isReturn && isFast(node) && !isFast(before.node))
      })
    }).length
  }

  #truth(): TrueWorld {
    const { wreck } = this
    const clusters = [...this.#world.authorities.values()].map(({ cluster, arbiter, state }) => {
      const { master, syncSet, policy, recovery } = state.registry as FoundedRegistry
      return {
        nodes: this.#world.nodesOf(cluster).map(({ node }) => node),
        master,
        syncSet,
        heirs: this.#heirs.of(cluster).filter((node) => node !== master),
        needsTwo: policy.durability === 'required',
        recovers: recovery !== null,
        hasOwnArbiter: arbiter === 'majority',
      }
    })
    return {
      clusters,
      isAlive: (node) => wreck.isAlive(node),
      areLinked: (a, b) => wreck.areLinked(a, b),
      reachesControlPlane: (node) => wreck.reachesControlPlane(node),
      paceOf: (node) => wreck.paceOf(node),
    }
  }
}

function demandOf({ cluster, slow }: Shortfall): string {
  return cluster === null ? 'run' : slow === undefined ? 'vote' : 'replace a slow node'
}
