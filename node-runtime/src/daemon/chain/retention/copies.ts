/** RT6: broadcasts which blocks this node has, and passes the reports of its peers to `KnownCopies`. */

import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { canSend, mayGiveUpBlocks, reachOf, readArchived } from '@baton/shared/core/chain/retention/copies'
import { KnownCopies, type PeerReport } from '@baton/shared/core/chain/retention/needed-blocks'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import type { Keeping } from '@baton/shared/formats/peer-messages'
import type { HistoryStatus } from '../../../api/node-service.ts'
import type { Node } from '../../node.ts'

const BROADCAST_MS = 2_000
/** The time in which the peers report a block, also after a start. A node that starts drops nothing before. */
const REPORT_MS = 5_000
/** A peer that restarts raises no alert. */
const REMEMBER_MS = 600_000

export class Copies {
  readonly #node: Node
  readonly #known: KnownCopies
  /** It has begun without blocks, and has not caught up since. */
  #isNew: boolean
  #lastBroadcast = ''

  constructor(node: Node) {
    const { store, metrics, clock, config } = node
    this.#node = node
    const needsCopy = config.retention !== null && config.history.lastCopy !== 'drop'
    this.#known = new KnownCopies(
      { needsCopy, reportMs: REPORT_MS, rememberMs: REMEMBER_MS, own: () => this.own },
      clock.now(),
    )
    this.#isNew = store.tip() === 0 || node.carried.missedBlocks !== undefined
    node.onPeer('keeping', (from, keeping) => {
      const peer = this.#linked().find((one) => one.node === from)
      if (peer !== undefined) this.#known.record(from, peer.cluster, keeping)
      this.#known.checkLastCopy(clock.now())
      this.#isNew &&= !this.#hasCaughtUp()
    })
    node.on('linkOpened', (peer) => void node.send(peer.node, this.own))
    node.on('linkClosed', (peer) => this.#known.linkClosed(peer, clock.now()))
    node.job({ everyMs: BROADCAST_MS }, () => this.#broadcastRange())
    node.alert('last-copy', () => this.lastCopy)
    node.status('history', () => this.#status())
    node.on('metrics', () => {
      const { member, network, usedBytes, reusableBytes, archived } = this.#status()
      metrics.set('baton_archived_block', archived?.to ?? 0)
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
    return { t: 'keeping', first: firstBlock(store), height: store.tip(), drops, lasts, archived }
  }

  /** What an operator must know if the next block that this node drops has no lasting copy; else null. */
  get lastCopy(): string | null {
    if (!this.#known.checkLastCopy(this.#node.clock.now())) return null
    return 'this node drops its old blocks, and no node that it knows keeps or archives them. They can then never be read or proven again. It waits for an hour from the start of this alert, unless its disk is short: let one node archive them, or set lastCopy = "drop" under [history]'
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
    if (JSON.stringify(own) === this.#lastBroadcast) return
    this.#lastBroadcast = JSON.stringify(own)
    for (const { node } of this.#linked()) send(node, own)
  }

  #status(): HistoryStatus {
    const { config, store } = this.#node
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
    }
  }
}
