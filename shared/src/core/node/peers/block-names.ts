/** FL7: which blocks a message to another site only names. `block-fetches.ts` gets them at the receiver. */

import type { Hash, Height, NodeId, SiteId } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { HashFunction } from '../../../base/step.ts'
import type { BlockName, LeftOutBlock } from '../../../formats/named-blocks.ts'
import type { MessageWithBlocks, PeerMessage, ProposalMessage } from '../../../formats/peer-messages.ts'
import { decodeStoredBlock } from '../../chain/codec/block.ts'
import { type NodeState, tipHeight } from '../state.ts'
import { clusterLedBy } from './masters.ts'
import { answersSlowly } from './speed.ts'
import { standbysOf } from './traffic.ts'

export interface NamingPorts {
  readonly state: () => NodeState
  readonly now: () => number
  readonly hash: HashFunction
  /** The bytes of an executed block; null if they are dropped or cannot be read. */
  readonly stored: (height: Height) => Uint8Array | null
}

/** The holders of so many proposed blocks are remembered. */
const PROPOSALS_KEPT = 16
export const NO_BYTES = new Uint8Array(0)

export class BlockNames {
  readonly #ports: NamingPorts
  readonly #sites: ReadonlyMap<NodeId, SiteId>
  readonly #holders = new Map<Hash, readonly NodeId[]>()
  /** For each receiver: until when holders that have failed it are not named to it. */
  readonly #failed = new Map<NodeId, Map<NodeId, number>>()
  /** A block that goes to several peers is hashed once. */
  readonly #names = new WeakMap<Uint8Array, BlockName>()
  /** All peers get the same object, so that the driver encodes it only once. */
  readonly #withHolders = new WeakMap<ProposalMessage, ProposalMessage>()

  /** @param sites of the linked peers */
  constructor(ports: NamingPorts, sites: ReadonlyMap<NodeId, SiteId>) {
    this.#ports = ports
    this.#sites = sites
  }

  noteHolders({ proposal, holders }: ProposalMessage): void {
    if (holders === undefined) return
    this.#holders.set(proposal.block, holders)
    if (this.#holders.size > PROPOSALS_KEPT) this.#holders.delete(this.#holders.keys().next().value!)
  }

  /** A receiver that asks this node for a block has not got it from the holders. Whole blocks spare it that wait in their next turns. */
  noteAsked(by: NodeId, { block }: BlockName): void {
    const failed = this.#failed.get(by) ?? new Map<NodeId, number>()
    for (const holder of this.#holdersAmong(this.#neighboursOf(by), block))
      failed.set(holder, this.#ports.now() + LIMITS.fetchMs)
    this.#failed.set(by, failed)
  }

  linkClosed(peer: NodeId): void {
    this.#failed.delete(peer)
  }

  /** What leaves for `to` in the place of `message`. */
  shorten(to: NodeId, message: MessageWithBlocks): PeerMessage {
    const blocks = blocksIn(message)
    // Unasked blocks are small, or go to a node that has lost its master.
    if (!blocks.some(isLarge) || (message.t === 'blocks' && message.request === 0)) return message
    const whole = message.t === 'proposal' ? this.#addHolders(message) : message
    const state = this.#ports.state()
    // FL8: a master that gets a proposal from a third one may have no link with the proposer.
    const proposer = message.t === 'proposal' ? state.peers.masterships.get(message.proposal.cluster)?.node : null
    const neighbours = this.#neighboursOf(to).filter((node) => node !== proposer)
    if (neighbours.length === 0) return whole
    const isAwaited = message.t === 'proposal' || standbysOf(state.guard).includes(to) || !!clusterLedBy(state, to)
    const names = blocks.flatMap((bytes, at): LeftOutBlock[] => {
      const name = isLarge(bytes) ? this.#nameOf(bytes) : null
      if (name === null) return []
      const holders = this.#holdersAmong(neighbours, name.block).filter(
        (node) => (this.#failed.get(to)?.get(node) ?? 0) <= this.#ports.now(),
      )
      // Without a holder, the receiver may have to ask this node, which costs a round trip.
      const isWorthIt = holders.length > 0 || (!isAwaited && name.height <= tipHeight(state))
      return isWorthIt && findBlock(this.#ports, name) !== null ? [{ ...name, at, length: bytes.length, holders }] : []
    })
    if (names.length === 0) return whole
    return { t: 'named', message: withBlocks(whole, new Map(names.map(({ at }) => [at, NO_BYTES]))), names, isAwaited }
  }

  #holdersAmong(nodes: readonly NodeId[], block: Hash): readonly NodeId[] {
    return nodes.filter((node) => this.#holders.get(block)?.includes(node))
  }

  /** None if the node is at this site. */
  #neighboursOf(node: NodeId): readonly NodeId[] {
    const site = this.#sites.get(node)
    if (site === undefined || site === this.#ports.state().config.election.site) return []
    return [...this.#sites.keys()].filter((other) => other !== node && this.#sites.get(other) === site)
  }

  /** A proposal leaves when its block is held, so the proposer's standbys have the block. A slow holder would make the receiver's vote late. */
  #addHolders(message: ProposalMessage): ProposalMessage {
    const state = this.#ports.state()
    const { config, guard, log } = state
    const logged = log.bodies.get(message.proposal.block)?.logged ?? null
    if (message.proposal.cluster !== config.election.cluster || guard.role.kind !== 'leading' || logged === null)
      return message
    let told = this.#withHolders.get(message)
    if (told === undefined) {
      const followers = [...guard.role.followers].flatMap(([node, { acked }]) => (acked.index >= logged ? node : []))
      told = { ...message, holders: [config.election.node, ...followers].filter((node) => !answersSlowly(state, node)) }
      this.#withHolders.set(message, told)
    }
    this.noteHolders(told)
    return told
  }

  #nameOf(bytes: Uint8Array): BlockName | null {
    const { hash } = this.#ports
    const known = this.#names.get(bytes)
    if (known !== undefined) return known
    const block = decodeStoredBlock(hash, bytes)
    if (!block.ok) return null
    const name = { height: block.value.header.height, block: block.value.hash, digest: hash(bytes) }
    this.#names.set(bytes, name)
    return name
  }
}

function isLarge({ length }: Uint8Array): boolean {
  return length > LIMITS.unnamedBlockBytes
}

/** Among the blocks that this node keeps anyway. */
export function findBlock({ state, hash, stored }: NamingPorts, name: BlockName): Uint8Array | null {
  if (name.height > tipHeight(state())) return state().log.bodies.get(name.block)?.block.bytes ?? null
  const block = decodeStoredBlock(hash, stored(name.height) ?? NO_BYTES)
  return block.ok && block.value.hash === name.block ? block.value.bytes : null
}

export function blocksIn(message: MessageWithBlocks): readonly Uint8Array[] {
  if (message.t === 'proposal') return [message.body]
  if (message.t === 'blocks') return message.blocks.map(({ block }) => block)
  return message.entries.map(({ kind, body }) => (kind === 'body' ? body : NO_BYTES))
}

/** The message with these bytes at these positions. */
export function withBlocks(message: MessageWithBlocks, blocks: ReadonlyMap<number, Uint8Array>): MessageWithBlocks {
  if (message.t === 'proposal') return { ...message, body: blocks.get(0) ?? message.body }
  if (message.t === 'blocks')
    return { ...message, blocks: message.blocks.map((one, at) => ({ ...one, block: blocks.get(at) ?? one.block })) }
  return { ...message, entries: message.entries.map((one, at) => ({ ...one, body: blocks.get(at) ?? one.body })) }
}
