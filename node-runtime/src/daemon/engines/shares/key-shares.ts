/** SH: runs the `Holder` of the core with this node's shares, links and disk. SH5: deletes what the newest share replaces. */
import { rmSync, statSync } from 'node:fs'
import type { NodeId } from '@baton/shared/base/ids'
import { isUnheard } from '@baton/shared/core/mastership/election/detection'
import type { Collected } from '@baton/shared/core/mastership/signer/shares/collector'
import { HOLDER_OFFER_MS, HOLDER_POLL_MS, Holder } from '@baton/shared/core/mastership/signer/shares/holder'
import type { SharePorts } from '@baton/shared/core/mastership/signer/shares/ports'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import type { SharesMessage } from '@baton/shared/formats/peer-messages'
import type { EngineAsk, ShareMessage } from '@baton/shared/formats/share-messages'
import { readShareMessage } from '@baton/shared/wire/share-messages'
import { canReplace } from '../../../platform/files/writable.ts'
import { whyNoSodium } from '../../chain/verifier/libraries.ts'
import type { Node } from '../../node.ts'
import { KeyFile } from '../cometbft/key-file.ts'
import { RecordFiles } from './record-files.ts'
import { deleteShare, openShare, type StoredShare } from './share-folder.ts'
import { sharePaths, sharesFolder } from './share-paths.ts'

export interface KeySharesPorts extends Pick<SharePorts, 'read' | 'decided'> {
  readonly whole: Pick<KeyFile, 'exists' | 'path'>
  readonly passphraseFile: string | null
  /** `lack` has another answer. */
  readonly changed: () => void
  /** SH5: the file with the whole key is deleted. */
  readonly retired: () => void
  /** Of the whole key, if its file can be read. */
  readonly publicKey: () => Uint8Array | null
  /** The id of the chain for which the node's engine is set up. */
  readonly chain: () => string | null
}

/** A holder stays named for so long. */
const BLAMED_MS = 10 * 60_000
const FAILURES_TOLD = 3

export class KeyShares {
  readonly #node: Node
  readonly #ports: KeySharesPorts
  readonly #disk: RecordFiles
  #holder: Holder | null = null
  /** Newest first. */
  #stored: readonly StoredShare[] = []
  /** Files that cannot be used. Each is tried again when it, or its owner, has changed. */
  readonly #unusable = new Map<string, { readonly why: string; readonly changedAt: number | undefined }>()
  #lack: string | null = null
  readonly #blamed = new Map<NodeId, { readonly why: string; readonly at: number }>()
  /** The last requests of this master that got no signature. */
  #failures: { readonly why: string; readonly count: number } | null = null

  constructor(node: Node, ports: KeySharesPorts) {
    this.#node = node
    this.#ports = ports
    this.#disk = new RecordFiles(sharesFolder(node.config.dataFolder), (chain) => chain === ports.chain(), node.fail)
    const look = node.job({ everyMs: HOLDER_POLL_MS, firstMs: 'rest' }, () => this.#holder?.poll())
    node.job({ everyMs: HOLDER_OFFER_MS }, () => {
      this.#load()
      if (this.#holder === null) return
      look.wake(0)
      this.#holder.broadcastOffers()
      this.#retire()
      const lack = this.#findLack()
      if (lack === this.#lack) return
      this.#lack = lack
      ports.changed()
    })
    node.on('linkOpened', (peer) => this.#holder?.linkOpened(peer.node))
    // A new master needs the commitments at once.
    node.on('event', ({ kind }) => kind === 'tokenSeen' && this.#holder?.poll())
    node.alert('key-shares', () => this.#troubles().join('. ') || null)
    this.#load()
  }

  /** Null without a share. */
  get publicKey(): Uint8Array | null {
    return this.#stored[0]?.publicKey ?? null
  }

  /** Null while the node has the whole key. */
  get inUse(): StoredShare['share'] | null {
    return this.#ports.whole.exists() ? null : (this.#stored[0]?.share ?? null)
  }

  /** SH4: why this node could not sign as master with its shares; null when it could. */
  get lack(): string | null {
    return this.#lack
  }

  /** Why this master gets no signatures. Holders rightly refuse the rest of a height after a switch. */
  get failure(): string | null {
    return this.#failures !== null && this.#failures.count >= FAILURES_TOLD ? this.#failures.why : null
  }

  forgetFailures(): void {
    this.#failures = null
  }

  async sign(ask: EngineAsk): Promise<Collected> {
    const collected = await new Promise<Collected>((resolve) =>
      this.#holder === null ? resolve('this node has no share of the key') : this.#holder.collector.sign(ask, resolve),
    )
    this.#failures = typeof collected === 'string' ? { why: collected, count: (this.#failures?.count ?? 0) + 1 } : null
    return collected
  }

  onPeer(from: NodeId, { message: text }: SharesMessage): void {
    const message = readShareMessage(text)
    if (message === null) this.#node.refused(from, 'PEER_MALFORMED', 'a message about shares that cannot be read')
    else if (this.#holder !== null) this.#holder.onMessage(from, message)
    // A node without a share has agreed to nothing.
    else if (message.k === 'echo') this.#send(from, { k: 'echoed', id: message.id, last: null })
  }

  stop(): Promise<void> {
    return this.#disk.close()
  }

  #findLack(): string | null {
    if (this.#ports.whole.exists()) return null
    if (this.#stored.length === 0)
      return `its share is missing in ${sharesFolder(this.#node.config.dataFolder)}: renew the shares (baton cometbft split)`
    return this.#holder!.collector.lacksUsableSplit()
      ? 'it has no share of the split that the other holders have'
      : null
  }

  #load(): void {
    const { config, log } = this.#node
    const paths = sharePaths(config.dataFolder)
    this.#stored = this.#stored.filter(({ path }) => paths.includes(path))
    const changedAt = (path: string) => statSync(path, { throwIfNoEntry: false })?.ctimeMs
    for (const [path, tried] of this.#unusable) if (tried.changedAt !== changedAt(path)) this.#unusable.delete(path)
    for (const path of paths) {
      if (this.#unusable.has(path) || this.#stored.some((one) => one.path === path)) continue
      const tried = changedAt(path)
      try {
        const added = this.#open(path)
        this.#stored = [...this.#stored, added].sort((a, b) => b.createdAt.localeCompare(a.createdAt))
        log.info({ event: 'share-taken', split: added.share.split }, `this node has a share of ${added.share.split}`)
      } catch (error) {
        this.#unusable.set(path, { why: (error as Error).message, changedAt: tried })
      }
    }
    if (this.#stored.length === 0 || this.#holder !== null) return
    this.#holder = new Holder(this.#holderPorts(), this.#ports.chain())
    const why = whyNoSodium()
    if (why !== null) log.warn({ event: 'shares-slow' }, `${why}; a signature with shares takes several times as long`)
  }

  #open(path: string): StoredShare {
    const { passphraseFile, publicKey } = this.#ports
    const stored = openShare(path, this.#node.config.node, passphraseFile)
    if (Buffer.compare(stored.publicKey, publicKey() ?? this.publicKey ?? stored.publicKey) !== 0)
      throw new Error(`${path} is a share of another validator's key: delete it`)
    new KeyFile({ keyFile: path, passphraseFile }).seal()
    return stored
  }

  #send(to: NodeId, message: ShareMessage): void {
    this.#node.send(to, { t: 'shares', message: JSON.stringify(message) })
  }

  #holderPorts(): SharePorts {
    const { config, state, clock, log } = this.#node
    return {
      self: config.node,
      shares: () => this.#stored.map(({ share }) => share),
      master: () => state().election.own,
      hears: (node) => state().peers.links.has(node) && !isUnheard(state().election, node, clock.now()),
      patienceMs: () => patienceMs(state().election.config),
      now: clock.now,
      read: this.#ports.read,
      decided: this.#ports.decided,
      send: (to, message) => this.#send(to, message),
      disk: this.#disk,
      blame: (peer, why) => {
        if (this.#blamed.get(peer)?.why !== why) log.warn({ event: 'holder-blamed', peer, why }, `${peer}: ${why}`)
        this.#blamed.set(peer, { why, at: clock.now() })
      },
    }
  }

  #retire(): void {
    const { log } = this.#node
    const { whole } = this.#ports
    const [newest, ...older] = this.#stored
    if (newest === undefined || this.#holder!.collector.holdersWithout(newest.share).length > 0) return
    for (const stored of older) {
      deleteShare(stored)
      log.info({ event: 'share-deleted', split: stored.share.split }, `the share of ${stored.share.split} is deleted`)
    }
    this.#stored = [newest]
    if (!whole.exists() || !this.#mayDeleteWholeKey()) return
    rmSync(whole.path)
    this.#ports.retired()
    log.info({ event: 'engine-key-deleted' }, 'every holder has its share, so the whole key is deleted')
  }

  #mayDeleteWholeKey(): boolean {
    const { whole, publicKey } = this.#ports
    return canReplace(whole.path) && Buffer.compare(publicKey() ?? Buffer.of(), this.publicKey!) === 0
  }

  #troubles(): readonly string[] {
    const { whole } = this.#ports
    const now = this.#node.clock.now()
    for (const [node, { at }] of this.#blamed) if (now - at >= BLAMED_MS) this.#blamed.delete(node)
    const newest = this.#stored[0]?.share
    const without = newest === undefined ? [] : this.#holder!.collector.holdersWithout(newest)
    const kept = whole.exists() ? 'the whole key' : this.#stored.length > 1 ? 'an older share' : null
    const keeps = kept === null ? '' : `, so this node keeps ${kept}`
    const isStuck = newest !== undefined && whole.exists() && !this.#mayDeleteWholeKey()
    return [
      ...[...this.#blamed].map(([node, { why }]) => `${node} may be taken or broken: ${why}`),
      ...(without.length > 0 ? [`${without.join(', ')}: silent, or without a share of ${newest!.split}${keeps}`] : []),
      ...(isStuck ? [`${whole.path} is read-only, or not the key of these shares: remove it yourself`] : []),
      ...[...this.#unusable.values()].map(({ why }) => why),
    ]
  }
}
