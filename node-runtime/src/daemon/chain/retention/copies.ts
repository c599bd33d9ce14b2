/** RT6: tells the peers which blocks this node has, and knows the same of them. */

import type { ClusterId, Instant, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import {
  canSend,
  dropsLastCopy,
  firstWithoutCopy,
  mayGiveUpBlocks,
  reachOf,
  readArchived,
} from '@baton/shared/core/chain/retention/copies'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import type { Keeping } from '@baton/shared/formats/peer-messages'
import type { HistoryStatus } from '../../../api/node-service.ts'
import type { Node } from '../../node.ts'

const TELL_MS = 2_000
/** The time in which the peers have told of a block, also after a start. A node that starts drops nothing before. */
const HEAR_MS = 5_000
/** A peer that restarts raises no alert. */
const REMEMBER_MS = 600_000

interface Told {
  readonly keeping: Keeping
  readonly cluster: ClusterId
  lostAt: Instant | null
}

export class Copies {
  readonly #node: Node
  readonly #told = new Map<NodeId, Told>()
  readonly #startedAt: Instant
  /** It has begun without blocks, and has not caught up since. */
  #isNew: boolean
  #said = ''
  /** When the first block of this node last had a lasting copy, or the node started. */
  #copiedAt: Instant

  constructor(node: Node) {
    const { store, metrics, clock } = node
    this.#node = node
    this.#startedAt = this.#copiedAt = clock.now()
    this.#isNew = store.tip() === 0 || node.carried.missedBlocks !== undefined
    node.onPeer('keeping', (from, keeping) => {
      const peer = this.#linked().find((one) => one.node === from)
      if (peer !== undefined) this.#told.set(from, { keeping, cluster: peer.cluster, lostAt: null })
      this.#lookForCopy()
      this.#isNew &&= !this.#hasCaughtUp()
    })
    node.on('linkOpened', (peer) => void node.send(peer.node, this.own))
    node.on('linkClosed', (peer) => {
      const told = this.#told.get(peer)
      if (told !== undefined) told.lostAt ??= clock.now()
    })
    node.job({ everyMs: TELL_MS }, () => this.#tell())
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
    return this.#node.clock.now() - this.#startedAt >= HEAR_MS
  }

  /** RT6. Infinite if the blocks may go without a copy. */
  get firstWithoutCopy(): number {
    return this.#needsCopy ? firstWithoutCopy(this.own, this.#others()) : Number.POSITIVE_INFINITY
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
    this.#lookForCopy()
    if (this.#node.clock.now() - this.#copiedAt < HEAR_MS) return null
    return 'this node drops its old blocks, and no node that it knows keeps or archives them. They can then never be read or proven again. It waits for an hour from the start of this alert, unless its disk is short: let one node archive them, or set lastCopy = "drop" under [history]'
  }

  /** RT7. */
  get mayGiveUpBlocks(): boolean {
    const { fetchHistory: fetches, archive } = this.#node.config
    return mayGiveUpBlocks({ ...this.own, isNew: this.#isNew, fetches, archives: archive !== null }, this.#others())
  }

  /** Whether a peer has said that it has dropped this block. */
  hasDropped(peer: NodeId, height: number): boolean {
    const keeping = this.#told.get(peer)?.keeping
    return keeping !== undefined && !canSend(keeping, height)
  }

  get #needsCopy(): boolean {
    const { retention, history } = this.#node.config
    return retention !== null && history.lastCopy !== 'drop'
  }

  #hasCaughtUp(): boolean {
    const [tip, others] = [this.#node.store.tip(), this.#others()]
    return (
      this.hasHeard && tip > 0 && others.length > 0 && others.every(({ height }) => height <= tip + LIMITS.blocksKept)
    )
  }

  #lookForCopy(): void {
    if (!this.#needsCopy || !dropsLastCopy(this.own, this.#others())) this.#copiedAt = this.#node.clock.now()
  }

  #linked() {
    return this.#node.links().open()
  }

  #others(): readonly Keeping[] {
    return [...this.#told.values()].map(({ keeping }) => keeping)
  }

  #tell(): void {
    const { clock, send } = this.#node
    for (const [peer, { lostAt }] of this.#told) {
      if (lostAt !== null && clock.now() - lostAt > REMEMBER_MS) this.#told.delete(peer)
    }
    const { own } = this
    if (JSON.stringify(own) === this.#said) return
    this.#said = JSON.stringify(own)
    for (const { node } of this.#linked()) send(node, own)
  }

  #status(): HistoryStatus {
    const { config, store } = this.#node
    const { own } = this
    const { usedBytes, reusableBytes } = store.space()
    const linked = [...this.#told.values()].filter(({ lostAt }) => lostAt === null)
    const reach = (told: readonly Told[]) => reachOf([own, ...told.map(({ keeping }) => keeping)])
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
