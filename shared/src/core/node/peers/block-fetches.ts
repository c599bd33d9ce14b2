/**
 * FL7: gets the blocks that a message only names, from nodes at this site or else from its sender. The inbox then gets the message as the sender's
 * machine has made it, so no machine knows of names.
 */

import type { Hash, NodeId, SiteId } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { patienceMs } from '../../../formats/genesis/waits.ts'
import type { Body, LeftOutBlock, Named, WantBody } from '../../../formats/named-blocks.ts'
import type { MessageWithBlocks, PeerMessage } from '../../../formats/peer-messages.ts'
import { proposalOf } from '../../chain/consensus/proposal-book.ts'
import type { NodeInput } from '../io.ts'
import { tipHeight } from '../state.ts'
import { blocksIn, findBlock, type NamingPorts, NO_BYTES, withBlocks } from './block-names.ts'
import { laneOf } from './traffic.ts'

export interface FetchPorts extends NamingPorts {
  readonly after: (ms: number, run: () => void) => void
  readonly send: (to: NodeId, message: PeerMessage) => void
  /** Gives the inbox a whole message. */
  readonly deliver: (from: NodeId, message: PeerMessage, frameBytes: number) => void
  readonly feed: (input: NodeInput) => void
  readonly endLink: (peer: NodeId) => void
}

const TICK_MS = 25
/** A neighbour has this part of `patience` to answer. If a vote waits, all have it together, so they cannot cost a standby its place. */
const PATIENCE_PARTS = 4
const NEIGHBOURS_ASKED = 8
/** Nobody else can send log entries, so the limit leaves time for the largest frame on a link of 250 kbit/s. */
const ENTRIES_MS = 10 * LIMITS.fetchMs

interface Fetch {
  readonly name: LeftOutBlock
  readonly of: Incomplete
  readonly unasked: NodeId[]
  asked: NodeId
  /** When the neighbour that was asked is passed over. */
  until: number
  isComing: boolean
  /** Neighbours that were told that the block is coming. */
  readonly askers: Set<NodeId>
}

interface Incomplete extends Named<MessageWithBlocks> {
  readonly from: NodeId
  readonly since: number
  readonly fetches: Set<Fetch>
  readonly found: Map<number, Uint8Array>
  /** FL1: later messages of the lane, which must not pass log entries. */
  readonly behind: (readonly [PeerMessage, frameBytes: number])[]
  /** Of the whole message, and of those behind it. */
  readonly bytes: { readonly own: number; behind: number }
}

export class BlockFetches {
  readonly #ports: FetchPorts
  readonly #sites: ReadonlyMap<NodeId, SiteId>
  /** For each peer at most one of each type. */
  readonly #incomplete = new Set<Incomplete>()
  /** Until when a neighbour that has failed is asked only as a holder. */
  readonly #avoided = new Map<NodeId, number>()
  /** When the last named proposal of each peer came. */
  readonly #proposedAt = new Map<NodeId, number>()
  #isTicking = false

  /** @param sites of the linked peers that take names */
  constructor(ports: FetchPorts, sites: ReadonlyMap<NodeId, SiteId>) {
    this.#ports = ports
    this.#sites = sites
  }

  receive(from: NodeId, message: PeerMessage, frameBytes: number): void {
    const before = this.#incomplete.size === 0 ? undefined : this.#incompleteOf(from, 'append')
    if (before !== undefined && laneOf(message) === 'chain') {
      before.behind.push([message, frameBytes])
      before.bytes.behind += frameBytes
      if (before.bytes.own + before.bytes.behind > LIMITS.peerQueueBytes) this.#giveUp(before)
    } else if (message.t === 'named') this.#begin(from, message, frameBytes)
    else this.#ports.deliver(from, message, frameBytes)
  }

  /** Bytes with the right hash count whoever sends them, and however late. */
  answered(from: NodeId, { digest, answer, bytes }: Body): void {
    const { hash, now } = this.#ports
    const fetches = this.#fetchesOf(digest)
    const isRight = answer === 'here' && fetches.length > 0 && hash(bytes) === digest
    if (isRight)
      for (const wanted of this.#fetches()) if (!wanted.of.isAwaited && wanted.asked === from) this.#extend(wanted)
    for (const wanted of fetches) {
      if (isRight && bytes.length === wanted.name.length) this.#found(wanted, bytes)
      else if (wanted.asked !== from) continue
      else if (answer !== 'coming' || wanted.of.isAwaited) {
        if (answer === 'here' || wanted.isComing) this.#avoided.set(from, now() + LIMITS.fetchMs)
        this.#askNext(wanted)
      } else if (!wanted.isComing) {
        wanted.isComing = true
        this.#extend(wanted)
      }
    }
  }

  /** The block, if a message that lacks others has it. */
  partOf(digest: Hash): Uint8Array | null {
    for (const { names, found } of this.#incomplete)
      for (const name of names) if (name.digest === digest && found.has(name.at)) return found.get(name.at)!
    return null
  }

  /** True if `asker` will get the block from a fetch of this node. Of two that still ask their neighbours, the higher id waits, so none wait for each other. */
  promises(asker: NodeId, { digest, isAwaited }: WantBody): boolean {
    const goesFirst = this.#ports.state().config.election.node < asker
    const wanted = this.#fetchesOf(digest).find(
      ({ of, asked }) => of.message.t !== 'proposal' && (goesFirst || asked === of.from),
    )
    return !isAwaited && wanted?.askers.add(asker) !== undefined
  }

  linkClosed(peer: NodeId): void {
    this.#avoided.delete(peer)
    this.#proposedAt.delete(peer)
    for (const incomplete of this.#incomplete) if (incomplete.from === peer) this.#drop(incomplete)
    for (const wanted of this.#fetches()) if (wanted.asked === peer) this.#askNext(wanted)
  }

  #begin(from: NodeId, named: Named<MessageWithBlocks>, frameBytes: number): void {
    const { now, hash, state } = this.#ports
    const own = named.names.reduce((sum, { length }) => sum + length, frameBytes)
    const parts = { fetches: new Set<Fetch>(), found: new Map(), behind: [], bytes: { own, behind: 0 } }
    const incomplete: Incomplete = { ...named, ...parts, from, since: now() }
    const isOwn = (state().peers.links.get(from) ?? state().config.election.cluster) === state().config.election.cluster
    const isTooLarge = own > LIMITS.peerFrameBytes || named.names.length > blocksIn(named.message).length
    if (isTooLarge || (named.message.t === 'append' && !isOwn)) {
      this.#ports.endLink(from)
      return
    }
    if (this.#isStale(incomplete)) return
    const replaced = this.#incompleteOf(from, named.message.t)
    if (replaced !== undefined) this.#drop(replaced)
    this.#incomplete.add(incomplete)
    const near = named.isAwaited ? [] : this.#neighbours()
    const isFlood = named.message.t === 'proposal' && this.#proposesAgain(from)
    for (const name of named.names) {
      const bytes = isFlood ? null : findBlock(this.#ports, name)
      const unasked = isFlood ? [] : [...new Set([...name.holders, ...near])].slice(0, NEIGHBOURS_ASKED)
      if (bytes?.length === name.length && hash(bytes) === name.digest) incomplete.found.set(name.at, bytes)
      else
        parts.fetches.add({ name, of: incomplete, unasked, asked: from, until: 0, isComing: false, askers: new Set() })
    }
    for (const wanted of parts.fetches) this.#askNeighbour(wanted)
    if (parts.fetches.size === 0) this.#complete(incomplete)
    else this.#tickSoon()
  }

  /** A name is cheap to send, and a block is not. So a peer that names one proposal right after another must supply the block itself. */
  #proposesAgain(peer: NodeId): boolean {
    const now = this.#ports.now()
    if (now - (this.#proposedAt.get(peer) ?? Number.NEGATIVE_INFINITY) < TICK_MS) return true
    this.#proposedAt.set(peer, now)
    return false
  }

  #neighbours(): readonly NodeId[] {
    const { site } = this.#ports.state().config.election
    const isAvoided = (node: NodeId) => (this.#avoided.get(node) ?? 0) > this.#ports.now()
    return [...this.#sites.keys()].filter((node) => this.#sites.get(node) === site && !isAvoided(node)).sort()
  }

  #askNext(wanted: Fetch): void {
    if (!wanted.of.fetches.has(wanted)) return
    if (wanted.asked === wanted.of.from) this.#giveUp(wanted.of)
    else this.#askNeighbour(wanted)
  }

  /** When no neighbour is left, it asks the sender. */
  #askNeighbour(wanted: Fetch): void {
    const { state, now, send } = this.#ports
    const { name, of, unasked } = wanted
    wanted.until = (of.isAwaited ? of.since : now()) + patienceMs(state().config.election) / PATIENCE_PARTS
    if (wanted.until <= now()) unasked.length = 0
    while (unasked.length > 0 && !this.#sites.has(unasked[0]!)) unasked.shift()
    wanted.asked = unasked.shift() ?? of.from
    wanted.isComing = false
    const { height, block, digest } = name
    send(wanted.asked, { t: 'wantBody', height, block, digest, isAwaited: of.isAwaited })
  }

  /** FL3: the time runs from the neighbour's last block. */
  #extend(wanted: Fetch): void {
    wanted.until = Math.min(this.#ports.now() + LIMITS.delayedStepMs, wanted.of.since + LIMITS.fetchMs)
  }

  #found(wanted: Fetch, bytes: Uint8Array): void {
    const { of, name } = wanted
    if (!of.fetches.delete(wanted)) return
    of.found.set(name.at, bytes)
    this.#tellAskers(wanted, 'here', bytes)
    if (of.fetches.size === 0) this.#complete(of)
    else this.#noteProgress(of)
  }

  #tellAskers({ name: { digest }, askers }: Fetch, answer: Body['answer'], bytes: Uint8Array): void {
    const message = { t: 'body', digest, isAwaited: false, answer, bytes } as const
    for (const asker of askers) this.#ports.send(asker, message)
  }

  #complete(incomplete: Incomplete): void {
    const { from, message, found, behind, bytes } = incomplete
    this.#incomplete.delete(incomplete)
    this.#ports.deliver(from, withBlocks(message, found), bytes.own)
    for (const [later, frameBytes] of behind) this.receive(from, later, frameBytes)
  }

  /** Proposals and blocks are asked for again. Log entries come again only on a new link. */
  #giveUp(incomplete: Incomplete): void {
    this.#drop(incomplete)
    if (incomplete.message.t === 'append') this.#ports.endLink(incomplete.from)
  }

  #drop(incomplete: Incomplete): void {
    this.#incomplete.delete(incomplete)
    for (const wanted of incomplete.fetches) this.#tellAskers(wanted, 'lacking', NO_BYTES)
    incomplete.fetches.clear()
  }

  #isStale({ message, from, since }: Incomplete): boolean {
    const state = this.#ports.state()
    if (message.t === 'append') return this.#ports.now() - since > ENTRIES_MS
    if (message.t === 'blocks') return state.log.catchUp?.request !== message.request || state.log.catchUp.peer !== from
    const { height, round, block } = message.proposal
    // FL2: the answer to a question about the height may follow right behind the proposal.
    const { consensus } = state
    if (consensus.kind === 'running' && consensus.height === height && proposalOf(consensus.proposals, round, block))
      return true
    return height <= tipHeight(state) || this.#ports.now() - since > LIMITS.fetchMs
  }

  #tickSoon(): void {
    if (this.#isTicking || this.#incomplete.size === 0) return
    this.#isTicking = true
    this.#ports.after(TICK_MS, () => this.#tick())
  }

  #tick(): void {
    const now = this.#ports.now()
    for (const incomplete of this.#incomplete) {
      if (this.#isStale(incomplete)) this.#giveUp(incomplete)
      const atNeighbours = [...incomplete.fetches].filter(({ asked }) => asked !== incomplete.from)
      // A follower that hears nothing of its entries would ask for them again (FL2).
      if (atNeighbours.length > 0 || incomplete.message.t === 'append') this.#noteProgress(incomplete)
      for (const wanted of atNeighbours.filter(({ until }) => until <= now)) {
        this.#avoided.set(wanted.asked, now + LIMITS.fetchMs)
        this.#askNext(wanted)
      }
    }
    this.#isTicking = false
    this.#tickSoon()
  }

  /** FL3: to the machine, the message is still arriving. */
  #noteProgress({ from, message }: Incomplete): void {
    this.#ports.feed({ kind: 'arriving', peer: from, lane: laneOf(message) })
  }

  #incompleteOf(peer: NodeId, type: MessageWithBlocks['t']): Incomplete | undefined {
    for (const one of this.#incomplete) if (one.from === peer && one.message.t === type) return one
    return undefined
  }

  #fetches(): readonly Fetch[] {
    return [...this.#incomplete].flatMap(({ fetches }) => [...fetches])
  }

  #fetchesOf(digest: Hash): readonly Fetch[] {
    return this.#fetches().filter(({ name }) => name.digest === digest)
  }
}
