/** A foreign engine beside each node: it asks its node for signatures, whether that node is master or not. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Hash } from '@baton/shared/base/ids'
import { signStateOf } from '@baton/shared/core/node/log/signatures'
import { isLeading } from '@baton/shared/core/node/state'
import { SIGN_STEPS, type SignPlace, type SignRequest } from '@baton/shared/formats/log/sign-state'
import type { Host } from './host.ts'
import type { Random } from './random.ts'
import type { World } from './world.ts'

const BLOCKS = ['a', 'b'].map((letter) => letter.repeat(64) as Hash)
/** An operator looks after a cluster that has lost its signatures. */
const OPERATOR_MS = 1_000
/** Share of the requests that come from an engine that is some heights behind, as after its own restart. */
const BEHIND = { share: 0.1, heightsMax: 4 } as const

export class Engines {
  readonly #world: World
  readonly #random: Random
  readonly #everyMs: number
  readonly #heights = new Map<ClusterId, number>()
  readonly #asked = new Map<string, SignRequest>()
  #requests = 0

  constructor(world: World, random: Random, everyMs: number) {
    this.#world = world
    this.#random = random
    this.#everyMs = everyMs
    world.engines = this
  }

  start(): void {
    this.#askAnywhere()
    this.#world.after(this.#random.between(0, 2) * this.#everyMs, () => this.start())
  }

  watchLost(): void {
    for (const host of this.#world.hosts.values()) {
      if (host.alive && signStateOf(host.state).lost && this.#isFenced(host)) this.#tellPlace(host)
    }
    this.#world.after(OPERATOR_MS, () => this.watchLost())
  }

  /** The node lets this request be signed. */
  signed(host: Host, request: number, date: Uint8Array): SignRequest | null {
    const ask = this.#asked.get(keyOf(host, request))
    if (ask === undefined) return null
    if (ask.step === 'precommit' && ask.block !== null && this.#random.chance(0.5)) {
      this.#heights.set(host.cluster, Math.max(this.#heightOf(host.cluster), ask.height + 1))
    }
    return date.length === 0 ? null : ask
  }

  #askAnywhere(): void {
    const host = this.#random.pick([...this.#world.hosts.values()])
    const master = this.#world.masterOf(host.cluster)
    const behind = this.#random.chance(BEHIND.share) ? 1 + this.#random.integer(BEHIND.heightsMax) : 0
    const asks = master === null || this.#random.chance(0.3) ? host : master
    this.ask(asks, Math.max(1, this.#heightOf(host.cluster) - behind))
  }

  /** The engine beside this host asks for some signature at this height. */
  ask(asks: Host, height: number): void {
    const step = this.#random.pick(SIGN_STEPS)
    const block = step === 'proposal' ? this.#random.pick(BLOCKS) : this.#random.pick([...BLOCKS, null])
    const content = sha256(Buffer.from(`${step} ${block}`))
    const date = Uint8Array.of(1, this.#random.integer(200))
    const ask = { height, round: this.#random.integer(4), step, content, block, date }
    if (!asks.alive || asks.frozen) return
    this.#requests += 1
    this.#asked.set(keyOf(asks, this.#requests), ask)
    asks.feed({ kind: 'signRequest', request: this.#requests, ask })
  }

  /** RG6: no earlier master can sign any more. A network of one cluster has nobody who would tell such a master that it is replaced. */
  #isFenced({ node, cluster }: Host): boolean {
    const others = this.#world.nodesOf(cluster).filter((other) => other.node !== node)
    const hasPeers = this.#world.members.plannedVoters.every((voters) => voters.length > 1 && voters.includes(cluster))
    return hasPeers && others.every(({ alive, state }) => !alive || !isLeading(state))
  }

  #tellPlace(host: Host): void {
    this.#requests += 1
    const height = Math.max(this.#heightOf(host.cluster), this.#world.watch.signedHeight(host.cluster))
    const place: SignPlace = { height, round: 99, step: 'precommit' }
    this.#heights.set(host.cluster, height + 1)
    host.feed({ kind: 'signedBefore', request: this.#requests, place, lock: null })
  }

  #heightOf(cluster: ClusterId): number {
    return this.#heights.get(cluster) ?? 1
  }
}

function keyOf({ node, life }: Host, request: number): string {
  return `${node}/${life}/${request}`
}
