/**
 * A foreign engine beside each node: it asks its node for signatures, whether that node is master or not. Each request passes the `SignGate` of its
 * process. The engine's chain shows only the votes of other signers, so the gate hides no old log from the invariants.
 */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Hash } from '@baton/shared/base/ids'
import {
  LAST_ROUND,
  type SignAnswer,
  type SignedChain,
  SignGate,
  type SignTask,
  type SignWork,
} from '@baton/shared/core/mastership/signer/sign-gate'
import type { SignedUpTo } from '@baton/shared/core/mastership/signer/sign-orders'
import type { NodeSend } from '@baton/shared/core/node/io'
import { signStateOf } from '@baton/shared/core/node/log/signatures'
import { isTakingOver } from '@baton/shared/core/node/mastership/takeover'
import { hasFenced, neverSignsAlone } from '@baton/shared/core/node/recovery/fence'
import { isLeading } from '@baton/shared/core/node/state'
import { SIGN_STEPS, type SignRequest } from '@baton/shared/formats/log/sign-state'
import type { Host } from './host.ts'
import type { Random } from './random.ts'
import type { World } from './world.ts'

const BLOCKS = ['a', 'b'].map((letter) => letter.repeat(64) as Hash)
/** An operator looks after a cluster that signs nothing. */
const OPERATOR_MS = 1_000
/** Share of the requests that come from an engine that is some heights behind, as after its own restart. */
const BEHIND = { share: 0.1, heightsMax: 4 } as const
/** How often a frozen process is checked for its thaw. */
const FROZEN_MS = 50
/** How long a chain must be without a block to count as stalled. */
const STALLED_MS = 1_200

/** The chain of one cluster's validator. */
interface EngineChain {
  /** The height that it works on. */
  height: number
  /** The last height whose block has a vote of another signer. */
  signedElsewhere: number
  /** Another signer votes at every height. */
  hasOtherSigner: boolean
  /** How long a node takes to read it. */
  readMs: number
  /** When each block was decided, if the chain goes on by itself. */
  readonly dates: Map<number, number>
}

/** What a process has for its engine. */
interface SignerProcess {
  readonly life: number
  readonly gate: SignGate
  /** Requests that the machine has not answered. */
  readonly waiting: Map<number, (answer: SignAnswer) => void>
  order: SignedUpTo | null
}

export class Engines {
  readonly #world: World
  readonly #random: Random
  readonly #everyMs: number
  readonly #chains = new Map<ClusterId, EngineChain>()
  readonly #processes = new Map<Host, SignerProcess>()
  readonly #asked = new Map<number, SignRequest>()
  #requests = 0
  /** Hosts whose engine is not in step. */
  readonly behind = new Set<Host>()
  /** SG3: the last height of the signer before the cluster, and when the operator names it. A new chain has no such signer. */
  #adoption = { height: 0, at: 0 }
  /** The chain stands until then, and no engine has noticed. */
  standsUntil = 0
  /** Hosts whose engine lacks so many blocks, and does not notice. */
  readonly lagging = new Map<Host, number>()
  /** The highest height at which each host has signed. */
  readonly signedHeights = new Map<Host, number>()

  constructor(world: World, random: Random, everyMs: number) {
    this.#world = world
    this.#random = random
    this.#everyMs = everyMs
    world.engines = this
    for (const host of world.hosts.values()) if (isLeading(host.state)) this.#process(host).gate.mastershipBegan()
  }

  start(): void {
    this.#askAnywhere()
    this.#world.after(this.#random.between(0, 2) * this.#everyMs, () => this.start())
  }

  /** SG9: from now on the other validators decide a block this often, and each engine tells its node how it is. */
  goOn(everyMs: number): void {
    for (const host of this.#world.hosts.values()) {
      if (host.alive && !host.frozen) host.feed({ kind: 'engine', ready: !this.behind.has(host), goesOn: true })
    }
    for (const { founder, cluster } of this.#world.clusters) {
      this.#decide(this.#world.host(founder), this.#chain(cluster).height)
    }
    this.#world.after(everyMs, () => this.goOn(everyMs))
  }

  /** The engine of a master that has not heard of its successor goes on asking, too. */
  askEarlierMasters(): void {
    for (const host of this.#world.hosts.values()) {
      const isEarlier = host.alive && isLeading(host.state) && host !== this.#world.masterOf(host.cluster)
      if (isEarlier) this.ask(host, this.#chain(host.cluster).height)
    }
    this.#world.after(this.#everyMs, () => this.askEarlierMasters())
  }

  /** Where a master asks for it, the operator says that no other signer is left. */
  confirmFencing(): void {
    for (const host of this.#world.hosts.values()) {
      const process = this.#process(host)
      if (host.alive && process.gate.needsOperator) process.order = { place: null, at: this.#world.now }
    }
    this.#world.after(OPERATOR_MS, () => this.confirmFencing())
  }

  /**
   * The cluster misses some heights, and another signer votes at the next three. The last of them has no block yet, and is returned.
   * @param readMs how long each look into this chain takes from now on
   */
  signElsewhere(cluster: ClusterId, readMs: number): number {
    const chain = this.#chain(cluster)
    const height = this.#workingHeight(cluster) + BEHIND.heightsMax + 2
    for (const at of [height - 2, height - 1, height]) this.#world.watch.signedElsewhere(cluster, at)
    Object.assign(chain, { height, signedElsewhere: height - 1, readMs })
    chain.dates.set(height - 1, this.#world.now)
    return height
  }

  /** Like `signElsewhere`, but the other signer goes on until the returned function is called. */
  runOtherSigner(cluster: ClusterId): () => void {
    this.signElsewhere(cluster, 0)
    const chain = Object.assign(this.#chain(cluster), { hasOtherSigner: true })
    return () => void Object.assign(chain, { hasOtherSigner: false })
  }

  /** A slow signer has voted at the first height, which no block shows yet. The operator adopts the validator only after some time. */
  adoptLate(cluster: ClusterId, afterMs: number): void {
    this.#world.watch.signedElsewhere(cluster, 1)
    this.#adoption = { height: 1, at: this.#world.now + afterMs }
  }

  /** The height that the chain is deciding. */
  heightOf(cluster: ClusterId): number {
    return this.#workingHeight(cluster)
  }

  /** An operator's command leaves an order on this host. */
  order(host: Host, place: SignedUpTo['place']): void {
    this.#process(host).order = { place, at: this.#world.now }
  }

  /** The node lets this request be signed. */
  signed(host: Host, request: number, date: Uint8Array): SignRequest | null {
    const ask = this.#asked.get(request)
    if (ask === undefined) return null
    if (ask.step === 'precommit' && ask.block !== null && this.#random.chance(0.5)) this.#decide(host, ask.height)
    if (date.length === 0) return null
    this.signedHeights.set(host, Math.max(ask.height, this.signedHeights.get(host) ?? 0))
    return ask
  }

  /** Call with everything that a machine sends. */
  take(host: Host, send: NodeSend): void {
    if (send.kind !== 'mastership' && send.kind !== 'signature' && send.kind !== 'notSigned') return
    const { gate, waiting } = this.#process(host)
    if (send.kind !== 'mastership') {
      waiting.get(send.request)?.(send.kind === 'signature' ? { signs: true, ...send } : { signs: false, ...send })
      waiting.delete(send.request)
    } else if (send.master) gate.mastershipBegan()
    else {
      gate.mastershipEnded()
      for (const answer of waiting.values()) answer({ signs: false, why: 'this node is no longer master', last: null })
      waiting.clear()
    }
  }

  #askAnywhere(): void {
    const host = this.#random.pick([...this.#world.hosts.values()])
    const master = this.#world.masterOf(host.cluster)
    const behind = this.#random.chance(BEHIND.share) ? 1 + this.#random.integer(BEHIND.heightsMax) : 0
    const asks = master === null || this.#random.chance(0.3) ? host : master
    this.ask(asks, Math.max(1, this.#chain(host.cluster).height - behind))
  }

  /** The engine beside this host asks for some signature at this height. */
  ask(asks: Host, height: number): void {
    const step = this.#random.pick(SIGN_STEPS)
    const block = step === 'proposal' ? this.#random.pick(BLOCKS) : this.#random.pick([...BLOCKS, null])
    const content = sha256(Buffer.from(`${step} ${block}`))
    const date = Uint8Array.of(1, this.#random.integer(200))
    const ask = { height, round: this.#random.integer(4), step, content, block, date }
    if (asks.alive && !asks.frozen && !this.behind.has(asks)) this.#run(asks, this.#process(asks).gate.answer(ask))
  }

  #run(host: Host, work: SignWork<SignAnswer>, result?: unknown): void {
    const next = work.next(result)
    if (next.done !== true) this.#perform(host, next.value, (result) => this.#run(host, work, result))
  }

  #perform(host: Host, task: SignTask, done: (result?: unknown) => void): void {
    const process = this.#process(host)
    const later = (ms: number, result?: unknown) =>
      this.#world.after(ms, () => {
        if (host.life !== process.life) return
        if (host.frozen) later(FROZEN_MS, result)
        else done(result)
      })
    switch (task.kind) {
      case 'pause':
        later(task.ms)
        return
      case 'awaitCommit':
        later(Math.max(0, host.commitsUntil - this.#world.now))
        return
      case 'readChain': {
        const { signedElsewhere, readMs, dates } = this.#chain(host.cluster)
        const height = Math.max(0, this.#workingHeight(host.cluster) - 1 - (this.lagging.get(host) ?? 0))
        const read: SignedChain = { height, date: dates.get(height) ?? 0, signed: signedElsewhere }
        if (readMs === 0) done(read)
        else later(readMs, read)
        return
      }
      case 'deleteOrder':
        process.order = null
        done()
        return
      case 'warn':
        done()
        return
      case 'signedBefore':
      case 'sign': {
        const request = ++this.#requests
        process.waiting.set(request, (answer) => later(0, answer))
        if (task.kind === 'sign') {
          this.#asked.set(request, task.request)
          host.feed({ kind: 'signRequest', request, ask: task.request })
          return
        }
        // The other validators decide that height without this one.
        this.#decide(host, task.place.height)
        host.feed({ kind: 'signedBefore', request, place: task.place, lock: null })
      }
    }
  }

  #process(host: Host): SignerProcess {
    const known = this.#processes.get(host)
    if (known?.life === host.life) return known
    const gate = new SignGate({
      signState: () => signStateOf(host.state),
      isTakingOver: () => isTakingOver(host.state, host.clock.now()),
      hasFenced: () => (neverSignsAlone(host.state) ? hasFenced(host.state) : null),
      behind: () => (this.behind.has(host) ? 'it is down' : null),
      isStalled: () => {
        const { dates, height } = this.#chain(host.cluster)
        return this.#world.now - (dates.get(height - 1) ?? 0) >= STALLED_MS
      },
      // The operator's word is there only while it is true.
      order: () =>
        signStateOf(host.state).lost && !this.#isFenced(host) ? null : (process.order ?? this.#firstOrder(host)),
      fork: () => null,
      signedInFile: () => null,
      wallClock: () => this.#world.now,
    })
    const process: SignerProcess = { life: host.life, gate, waiting: new Map(), order: null }
    this.#processes.set(host, process)
    return process
  }

  /** SG3: the order before the first signature. The operator gives it on each master, for as long as it is true. */
  #firstOrder({ cluster, state }: Host): SignedUpTo | null {
    const [{ height, at }, { last, lost }, { now, watch }] = [this.#adoption, signStateOf(state), this.#world]
    const isTrue =
      last === null && !lost && watch.signedHeight(cluster) === 0 && this.#chain(cluster).signedElsewhere === 0
    return isTrue && now >= at ? { place: { height, round: LAST_ROUND, step: 'precommit' }, at: now } : null
  }

  /** RG6: no earlier master can sign any more. A network of one cluster has nobody who would tell such a master that it is replaced. */
  #isFenced({ node, cluster, state }: Host): boolean {
    // SG9: an earlier master finds no second disk.
    if (neverSignsAlone(state) && hasFenced(state)) return true
    const others = this.#world.nodesOf(cluster).filter((other) => other.node !== node)
    const hasPeers = this.#world.members.plannedVoters.every((voters) => voters.length > 1 && voters.includes(cluster))
    return hasPeers && others.every(({ alive, state }) => !alive || !isLeading(state))
  }

  #decide({ cluster }: Host, height: number): void {
    if (this.#world.now < this.standsUntil) return
    const chain = this.#chain(cluster)
    if (height >= chain.height) chain.dates.set(height, this.#world.now)
    for (; chain.hasOtherSigner && chain.height <= height; chain.height++) {
      chain.signedElsewhere = chain.height
      this.#world.watch.signedElsewhere(cluster, chain.height + 1)
    }
    chain.height = Math.max(chain.height, height + 1)
  }

  /** A test may have asked for a height ahead of the chain. */
  #workingHeight(cluster: ClusterId): number {
    return Math.max(this.#chain(cluster).height, this.#world.watch.signedHeight(cluster))
  }

  #chain(cluster: ClusterId): EngineChain {
    const chain = this.#chains.get(cluster) ?? {
      height: 1,
      signedElsewhere: 0,
      hasOtherSigner: false,
      readMs: 0,
      dates: new Map(),
    }
    this.#chains.set(cluster, chain)
    return chain
  }
}
