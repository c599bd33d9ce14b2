/** RT6: broadcasts which blocks this node has, and passes the reports of its peers to `KnownCopies`. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { dateOf } from '@baton/shared/core/chain/retention/block-age'
import {
  canSend,
  firstUnarchived,
  lastingIn,
  mayGiveUpBlocks,
  reachOf,
  readArchived,
} from '@baton/shared/core/chain/retention/copies'
import { atStake, type Span } from '@baton/shared/core/chain/retention/inventory'
import { KnownCopies, type PeerReport } from '@baton/shared/core/chain/retention/needed-blocks'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import { newestSet } from '@baton/shared/formats/members/member-list'
import type { Keeping } from '@baton/shared/formats/peer-messages'
import type { HistoryStatus } from '../../../api/node-service.ts'
import type { Node } from '../../node.ts'
import { knownArchiveId } from '../archive/identity.ts'

const BROADCAST_MS = 2_000
/** The time in which the peers report a block, also after a start. A node that starts drops nothing before. */
const REPORT_MS = 5_000
/** A peer that restarts raises no alert. */
const REMEMBER_MS = 600_000
/** A node counts as fetching for this long after its first block fell. Nodes that drop differ by less than this part of their blocks. */
const FETCHING_MS = 10_000
const LACKED_PART = 0.05

export class Copies {
  readonly #node: Node
  readonly #known: KnownCopies
  /** It has begun without blocks, and has not caught up since. */
  #isNew: boolean
  #lastBroadcast = ''
  #archive: Pick<Keeping, 'archive'> = {}
  /** RT9: a peer has earlier blocks that this node is to keep, and has room for. */
  lacksKeptBlocks = false
  /** RT9: of this node and those of its cluster: the first block, and when it last fell, or was first told. */
  readonly #firsts = new Map<NodeId, { readonly first: number; readonly fellAt: number }>()

  constructor(node: Node) {
    const { store, metrics, clock, config } = node
    this.#node = node
    const needsCopy = config.retention !== null && config.history.lastCopy !== 'drop'
    const members = () => ({ own: config.cluster, voters: newestSet(node.state().chain.members).voters })
    this.#known = new KnownCopies(
      { needsCopy, reportMs: REPORT_MS, rememberMs: REMEMBER_MS, own: () => this.own, members },
      clock.now(),
    )
    this.#isNew = store.tip() === 0 || node.carried.missedBlocks !== undefined
    node.onPeer('keeping', (from, keeping) => {
      const peer = this.#linked().find((one) => one.node === from)
      if (peer !== undefined) this.#known.record(from, peer.cluster, keeping)
      if (peer?.cluster === config.cluster) this.#noteFirst(from, keeping.first)
      this.#known.checkLastCopy(clock.now())
      this.#isNew &&= !this.#hasCaughtUp()
    })
    node.on('linkOpened', (peer) => void node.send(peer.node, this.own))
    node.on('linkClosed', (peer) => this.#known.linkClosed(peer, clock.now()))
    node.on('linkClosed', (peer) => void this.#firsts.delete(peer))
    this.#firsts.set(config.node, { first: firstBlock(store), fellAt: -Infinity })
    node.job({ everyMs: BROADCAST_MS }, () => this.#broadcastRange())
    if (config.archive) node.job({ firstMs: 0, everyMs: REPORT_MS }, () => this.#readArchiveId())
    node.alert('last-copy', () => this.lastCopy)
    node.status('history', () => this.#status())
    node.on('metrics', () => {
      const { member, network, usedBytes, reusableBytes, archived } = this.#status()
      metrics.set('baton_archived_block', archived?.to ?? 0)
      metrics.set('baton_archive_lag_seconds', this.#archiveLagMs() / 1_000)
      metrics.set('baton_chain_first_block', member.withArchives, { of: 'member' })
      metrics.set('baton_chain_first_block', network.withArchives, { of: 'network' })
      metrics.set('baton_database_used_bytes', usedBytes)
      metrics.set('baton_database_reusable_bytes', reusableBytes)
    })
  }

  get hasHeard(): boolean {
    return this.#known.hasHeard(this.#node.clock.now())
  }

  /** RT6. Infinite if the blocks may go without a copy. */
  get firstWithoutCopy(): number {
    return this.#known.firstWithoutCopy()
  }

  get own(): Keeping {
    const { store, config } = this.#node
    const drops = config.retention !== null
    const archived = config.archive && readArchived(store, config.archive.folder)
    const lasts = !drops || config.archive !== null
    return { t: 'keeping', first: firstBlock(store), height: store.tip(), drops, lasts, archived, ...this.#archive }
  }

  async #readArchiveId(): Promise<undefined> {
    const { archive, dataFolder } = this.#node.config
    const id = await knownArchiveId(archive!.folder, dataFolder)
    this.#archive = id === null ? {} : { archive: sha256(Buffer.from(id)) }
  }

  /** What an operator must know if the next block that this node drops has no lasting copy; else null. */
  get lastCopy(): string | null {
    if (!this.#known.checkLastCopy(this.#node.clock.now())) return null
    return 'this node is to drop its old blocks, and neither a node of its cluster nor enough other members keep or archive them. So it keeps them, and its disk fills: let one node of this cluster archive them, or set lastCopy = "drop" under [history]'
  }

  /** BK10: from this block on, the network has the chain. Null before the peers have told, and where old blocks may go without a copy. */
  get firstKept(): number | null {
    if (!this.hasHeard || this.#node.config.history.lastCopy === 'drop') return null
    return reachOf([this.own, ...this.#known.others]).withArchives
  }

  /** BK9. Undefined: the block before the first one of this node has no lasting copy. */
  get keptFrom(): number | undefined {
    const from = this.#known.keptFrom()
    return from < this.own.first ? from : undefined
  }

  /** The linked nodes that say that they have later blocks. */
  get peersAhead(): readonly NodeId[] {
    const tip = this.#node.store.tip()
    return [...this.#known.reports].flatMap(([peer, { keeping, lostAt }]) =>
      lostAt === null && keeping.height > tip ? peer : [],
    )
  }

  /** RT7, RT10: whether a state in the place of this database would delete the last lasting copy of a block. */
  get hasLastCopy(): boolean {
    const { first, height, archived } = this.own
    return this.#lastCopies({ from: first, to: height }, [archived]).length > 0
  }

  /** RT10: the blocks of an earlier database that have no other lasting copy. */
  onlyIn(aside: Span): readonly Span[] {
    return this.#lastCopies(aside, lastingIn(this.own))
  }

  #lastCopies(going: Span, staying: readonly (Span | null)[]): readonly Span[] {
    const { retention, history, archive } = this.#node.config
    if (retention !== null && history.lastCopy === 'drop' && archive === null) return []
    return atStake(going, [...staying, ...this.#known.others.flatMap(lastingIn)])
  }

  /** RT7. */
  get mayGiveUpBlocks(): boolean {
    const { fetchHistory: fetches, archive } = this.#node.config
    return mayGiveUpBlocks({ ...this.own, isNew: this.#isNew, fetches, archives: archive !== null }, this.#known.others)
  }

  /** Whether a peer has said that it has dropped this block. */
  hasDropped(peer: NodeId, height: number): boolean {
    const keeping = this.#known.reports.get(peer)?.keeping
    return keeping !== undefined && !canSend(keeping, height)
  }

  /** Infinite for a peer that has not told. */
  firstOf(peer: NodeId): number {
    return this.#known.reports.get(peer)?.keeping.first ?? Infinity
  }

  /** RT9: why this node must not stop: it alone has blocks that another node of its cluster is still fetching. */
  get stopObstacle(): string | null {
    const { first, height, drops } = this.own
    const others = [...this.#firsts].filter(([node]) => node !== this.#node.config.node)
    const lacks = (its: number) => its - first > Math.max(LIMITS.blocksKept, LACKED_PART * (height - first))
    const [fetching] = others.find(([node]) => this.#isFetching(node)) ?? []
    if (!drops || fetching === undefined || !others.every(([, its]) => lacks(its.first))) return null
    return `${fetching} is still fetching its kept blocks, and no other node of the cluster has those from ${first} on`
  }

  #noteFirst(node: NodeId, first: number): void {
    const known = this.#firsts.get(node)
    this.#firsts.set(node, {
      first,
      fellAt: known === undefined || first < known.first ? this.#node.clock.now() : known.fellAt,
    })
  }

  #isFetching(node: NodeId): boolean {
    return this.#node.clock.now() - this.#firsts.get(node)!.fellAt < FETCHING_MS
  }

  /** The age of the first block that the archive lacks. */
  #archiveLagMs(): number {
    const { store, config, clock } = this.#node
    const date = config.archive && dateOf(sha256, store, firstUnarchived(firstBlock(store), this.own.archived))
    return date === null ? 0 : Math.max(0, clock.wallNow() - date)
  }

  #hasCaughtUp(): boolean {
    const [tip, others] = [this.#node.store.tip(), this.#known.others]
    return (
      this.hasHeard && tip > 0 && others.length > 0 && others.every(({ height }) => height <= tip + LIMITS.blocksKept)
    )
  }

  #linked() {
    return this.#node.links().open()
  }

  #broadcastRange(): void {
    const { clock, send } = this.#node
    this.#known.forgetLostPeers(clock.now())
    const { own } = this
    this.#noteFirst(this.#node.config.node, own.first)
    if (JSON.stringify(own) === this.#lastBroadcast) return
    this.#lastBroadcast = JSON.stringify(own)
    for (const { node } of this.#linked()) send(node, own)
  }

  #status(): HistoryStatus {
    const {
      config,
      store,
      carried: { restoredFrom },
    } = this.#node
    const { own } = this
    const { usedBytes, reusableBytes } = store.space()
    const linked = [...this.#known.reports.values()].filter(({ lostAt }) => lostAt === null)
    const reach = (reports: readonly PeerReport[]) => reachOf([own, ...reports.map(({ keeping }) => keeping)])
    return {
      keepMs: config.retention?.keepMs ?? null,
      keepBytes: config.retention?.keepBytes ?? null,
      usedBytes,
      reusableBytes,
      archived: own.archived,
      member: reach(linked.filter(({ cluster }) => cluster === config.cluster)),
      network: reach(linked),
      ...(own.drops && (this.lacksKeptBlocks || this.#isFetching(config.node)) && { fetching: true }),
      ...(restoredFrom && { restoredFrom }),
    }
  }
}
