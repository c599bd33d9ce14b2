/**
 * Carries the proofs of changes between nodes and the directory, and opens and closes links as each node decides (`node-members.ts`). Unlike a daemon,
 * a newcomer runs before it has the proof of its admission (MB46). Until then it has links only within its cluster.
 */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Jws, NodeId } from '@baton/shared/base/ids'
import { directoryTask, linesAfter, linesForDirectory } from '@baton/shared/core/membership/exchange'
import { continuationsHash } from '@baton/shared/core/membership/history'
import { continuationsOf, type KnownMembers } from '@baton/shared/core/membership/known-members'
import type { NodeSend } from '@baton/shared/core/node/io'
import { knownCredentials } from '@baton/shared/core/node/mastership/mastership'
import { isLeading } from '@baton/shared/core/node/state'
import type { MemberList } from '@baton/shared/formats/members/member-list'
import type { Members } from '@baton/shared/formats/peer-messages'
import { HAND_OVER_MS } from '../../../node-runtime/src/daemon/links/transport/constants.ts'
import type { Host } from './host.ts'
import { type Links, pair } from './links.ts'
import { NodeMembers } from './node-members.ts'
import type { World } from './world.ts'

/** How often a node checks its links and compares its proofs with those of the directory. */
const LOOK_MS = 2_000
/** From a refused link to the next attempt. */
const REDIAL_MS = 250
/** Of a request beside the links, and between two checks whether a frozen process runs again. */
const REQUEST_MS = 10

export class WorldMembership {
  readonly #world: World
  readonly #links: Links
  readonly #founders: MemberList
  readonly #processes = new Map<Host, NodeMembers>()
  /** The pairs whose link was refused, and is tried again. */
  readonly #redialing = new Set<string>()
  /** By `from>to`. */
  readonly #handedOverAt = new Map<string, number>()

  constructor(world: World, links: Links, founders: MemberList) {
    this.#world = world
    this.#links = links
    this.#founders = founders
  }

  /** Of the running process. */
  of(host: Host): NodeMembers {
    return this.#processes.get(host)!
  }

  began(host: Host): void {
    this.#processes.set(host, new NodeMembers(host, this.#founders))
    this.#world.watch.membership.began(host, this.of(host).members)
    if (this.#revokedInCluster(host).length > 0) this.#tellRevoked(host)
    this.of(host).tellContinuations()
    const look = () => {
      this.#take(host, this.of(host).proofsInChain())
      this.#hear(host, [...this.of(host).heldBack])
      this.#askDirectory(host)
      this.#closeRefused(host)
      this.#later(host, LOOK_MS, look)
    }
    this.#later(host, LOOK_MS, look)
  }

  executed(host: Host, executed: Extract<NodeSend, { kind: 'executed' }>): void {
    const { height } = executed.block.header
    const own = this.of(host)
    const isNew = own.executed(height)
    this.#world.watch.membership.executed(host, height)
    if (isNew) this.#changed(host)
    this.#take(host, [...own.proofsInChain(), ...own.continuationIn(executed)])
  }

  /**
   * ID8: these are all revocations on the disk of the host. Its machine handles only those in its own cluster. A daemon closes the links at once. Here
   * they last until the next look, so that the machine's own rules about a revoked node are tested too.
   */
  setRevoked(host: Host, nodes: readonly NodeId[]): void {
    const before = this.#revokedInCluster(host)
    host.revoked = new Set(nodes)
    if (before.length > 0 || this.#revokedInCluster(host).length > 0) this.#tellRevoked(host)
  }

  #tellRevoked(host: Host): void {
    host.feed({ kind: 'revoked', nodes: this.#revokedInCluster(host) })
  }

  /** Whether both ends take a link now. If not, they try again. */
  admits(a: Host, b: Host): boolean {
    const [one, other] = [this.#accepts(a, b), this.#accepts(b, a)]
    if (one && other) return true
    this.#redial(a, b)
    return false
  }

  linkOpened(host: Host, peer: Host): void {
    for (const message of this.of(host).offers.announcement()) this.#links.send(host, peer.node, message)
  }

  onMembers(host: Host, from: NodeId, { changes, lines }: Members): void {
    this.#later(host, 0, () => {
      if (lines.length > 0) return this.#hear(host, lines as readonly Jws[])
      const link = this.#links.linkOf(host, from)
      if (link === undefined) return
      const credentials = knownCredentials(host.state.peers.masterships)
      for (const message of this.of(host).offers.reply(link, changes, credentials))
        this.#links.send(host, from, message)
    })
  }

  #accepts(host: Host, peer: Host): boolean {
    const own = this.of(host)
    if (host.cluster === peer.cluster || (own.knows(host.cluster) && own.knows(peer.cluster))) {
      return !this.#objects(host, peer)
    }
    if (this.of(peer).knows(host.cluster) && !own.knows(host.cluster)) {
      // MB46: a newcomer asks its peers.
      if (!this.#objects(peer, host)) this.#give(peer, host, own.proofs.changes().length)
    } else if (own.knows(host.cluster) && this.of(peer).knows(peer.cluster)) this.#handOver(peer, host)
    return false
  }

  #objects(host: Host, peer: Host): boolean {
    const objection = this.of(host).objection(peer)
    this.#world.watch.membership.judged(host, peer, objection)
    return objection !== null
  }

  /** MB42: `from` was refused as an unknown member. */
  #handOver(from: Host, to: Host): void {
    const [way, { now }] = [`${from.place}>${to.place}`, this.#world]
    if (now - (this.#handedOverAt.get(way) ?? -HAND_OVER_MS) < HAND_OVER_MS) return
    this.#handedOverAt.set(way, now)
    this.#give(from, to, 0)
  }

  #give(from: Host, to: Host, after: number): void {
    const lines = linesAfter(this.of(from).proofs, after)
    if (!from.frozen) this.#later(to, REQUEST_MS, () => this.#take(to, lines))
  }

  #hear(host: Host, lines: readonly Jws[]): void {
    this.#take(host, this.of(host).withoutForeign(lines))
  }

  #take(host: Host, lines: readonly Jws[]): void {
    const own = this.of(host)
    if (!own.take(lines)) return
    for (const peer of this.#links.peersOf(host)) this.linkOpened(host, peer)
    this.#changed(host)
    if (isLeading(host.state)) this.#askDirectory(host)
  }

  #changed(host: Host): void {
    this.#world.watch.membership.learned(host, this.of(host).members)
    this.#closeRefused(host)
  }

  /** A node with a session knows the directory's number from the master table. */
  #askDirectory(host: Host): void {
    const { directory } = this.#world
    if (host.session === null) return
    const { known } = this.of(host).proofs
    const hashOf = (one: KnownMembers) => continuationsHash(sha256, continuationsOf(one))
    if (hashOf(known) !== hashOf(directory.proofs.known)) {
      this.#later(host, REQUEST_MS, () => this.#hear(host, directory.proofs.lines()))
      directory.offerProofs(linesForDirectory(known, directory.proofs.changes().length))
      return
    }
    const task = directoryTask(this.of(host).proofs.changes(), directory.proofs.changes().length)
    if (task.kind === 'send') directory.offerProofs(task.proofs)
    else directory.fetchProofs(task.after, (lines) => this.#later(host, 0, () => this.#take(host, lines)))
  }

  #closeRefused(host: Host): void {
    for (const peer of this.#links.peersOf(host)) {
      if (!this.#objects(host, peer)) continue
      this.#links.close(host, peer)
      this.#redial(host, peer)
    }
  }

  #redial(a: Host, b: Host): void {
    const key = pair(a.place, b.place)
    if (this.#redialing.has(key)) return
    this.#redialing.add(key)
    this.#world.after(REDIAL_MS, () => {
      this.#redialing.delete(key)
      this.#links.open(a, b)
    })
  }

  #revokedInCluster({ revoked, cluster }: Host): NodeId[] {
    return [...revoked].filter((node) => this.#world.host(node).cluster === cluster)
  }

  /** In the present process of the host, when that is not frozen. */
  #later(host: Host, ms: number, run: () => void): void {
    const { life } = host
    this.#world.after(ms, () => {
      if (!host.alive || host.life !== life) return
      if (host.frozen) this.#later(host, REQUEST_MS, run)
      else run()
    })
  }
}
