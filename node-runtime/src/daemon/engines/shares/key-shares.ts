/**
 * Runs the core's `Holder` with this node's key shares, links and disk (SH1 to SH4). Deletes the whole key and older
 * shares once every holder has the newest share (SH5).
 */
import { rmSync, statSync } from 'node:fs'
import type { NodeId } from '@baton/shared/base/ids'
import { isUnheard } from '@baton/shared/core/mastership/election/detection'
import type { Collected } from '@baton/shared/core/mastership/signer/shares/collector'
import { HOLDER_OFFER_MS, HOLDER_POLL_MS, Holder } from '@baton/shared/core/mastership/signer/shares/holder'
import type { SharePorts } from '@baton/shared/core/mastership/signer/shares/ports'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import type { SharesMessage } from '@baton/shared/formats/peer-messages'
import type { EngineAsk, ShardMessage, ShareMessage } from '@baton/shared/formats/share-messages'
import { readShareMessage } from '@baton/shared/wire/share-messages'
import { canReplace } from '../../../platform/files/writable.ts'
import { whyNoSodium } from '../../chain/verifier/libraries.ts'
import type { Node } from '../../node.ts'
import { KeyFile } from '../cometbft/key-file.ts'
import { RecordFiles } from './record-files.ts'
import { ShardExchange } from './shard-exchange.ts'
import { deleteShare, newestFirst, openShare, type StoredShare } from './share-folder.ts'
import { missingShare, sharePaths, sharesFolder } from './share-paths.ts'

export interface KeySharesPorts extends Pick<SharePorts, 'read' | 'decided'> {
  readonly wholeKey: Pick<KeyFile, 'exists' | 'path'>
  readonly passphraseFile: string | null
  /** Called when `whyCannotSign` has changed. */
  readonly changed: () => void
  /** SH5: called after the file with the whole key has been deleted. */
  readonly onWholeKeyDeleted: () => void
  /** The public key of the whole key; null if its file is missing or unreadable. */
  readonly publicKey: () => Uint8Array | null
  /** `engine.publicKey` of a node that signs only with shares. */
  readonly configuredKey: Uint8Array | null
  /** The id of the chain for which the node's engine is set up. */
  readonly chain: () => string | null
}

/** How long the alert `key-shares` keeps naming a holder that has misbehaved. */
const BLAMED_MS = 10 * 60_000
/** The next poll asks the other holders, so a holder that stalls delays one signature by at most 75 ms. */
const HEDGE_MS = 25
const FAILURES_BEFORE_REPORT = 3

export class KeyShares {
  readonly #node: Node
  readonly #ports: KeySharesPorts
  readonly #disk: RecordFiles
  readonly #shards: ShardExchange
  #holder: Holder | null = null
  /** This node's usable shares, newest first. */
  #stored: readonly StoredShare[] = []
  /** The share files that could not be opened. A file is tried again when its content, mode or owner changes. */
  readonly #unusable = new Map<string, { readonly why: string; readonly changedAt: number | undefined }>()
  #whyCannotSign: string | null = null
  readonly #blamed = new Map<NodeId, { readonly why: string; readonly at: number }>()
  /** How many requests in a row this master has failed to get signed, and why the last one failed. */
  #failures: { readonly why: string; readonly count: number } | null = null

  constructor(node: Node, ports: KeySharesPorts) {
    this.#node = node
    this.#ports = ports
    this.#disk = new RecordFiles(sharesFolder(node.config.dataFolder), (chain) => chain === ports.chain(), node.fail)
    const { node: self, cluster, peers, dataFolder } = node.config
    this.#shards = new ShardExchange({
      self,
      others: peers.flatMap((peer) => (peer.cluster === cluster && peer.node !== self ? peer.node : [])),
      dataFolder,
      passphraseFile: ports.passphraseFile,
      newestShare: () => this.#stored[0],
      send: (to, message) => this.#send(to, message),
    })
    const poll = node.job({ everyMs: HOLDER_POLL_MS, firstMs: 'rest' }, () => this.#holder?.poll())
    node.job({ everyMs: HOLDER_OFFER_MS }, () => {
      this.#shards.advance()
      this.#load()
      if (this.#holder !== null) {
        poll.wake(0)
        this.#holder.broadcastOffers()
        this.#deleteReplacedSecrets()
      }
      const whyCannotSign = this.#findWhyCannotSign()
      if (whyCannotSign === this.#whyCannotSign) return
      this.#whyCannotSign = whyCannotSign
      ports.changed()
    })
    node.on('linkOpened', (peer) => this.#holder?.linkOpened(peer.node))
    // Send a new master the nonce commitments now, so that its first signature does not wait for the next poll.
    node.on('event', ({ kind }) => kind === 'tokenSeen' && this.#holder?.poll())
    node.alert('key-shares', () => this.#alertReasons().join('. ') || null)
    this.#load()
    this.#whyCannotSign = this.#findWhyCannotSign()
  }

  /** The validator's public key; null if this node has no share. */
  get publicKey(): Uint8Array | null {
    return this.#stored[0]?.publicKey ?? null
  }

  /** The share that this node signs with; null while it still has the whole key. */
  get inUse(): StoredShare['share'] | null {
    return this.#ports.wholeKey.exists() ? null : (this.#stored[0]?.share ?? null)
  }

  /** SH4: why this node could not sign with its shares if it were master; null if it could. */
  get whyCannotSign(): string | null {
    return this.#whyCannotSign
  }

  /**
   * Why this master gets no signatures, once several requests in a row have failed. A few failures are normal: after a
   * change of master, the holders may refuse the rest of the height.
   */
  get failure(): string | null {
    return this.#failures !== null && this.#failures.count >= FAILURES_BEFORE_REPORT ? this.#failures.why : null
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
    else if (message.k === 'shard') this.#shards.onMessage(from, message)
    else if (this.#holder !== null) this.#holder.onMessage(from, message)
    // A node without a share has signed nothing. It replies anyway, so that the sender need not wait for it.
    else if (message.k === 'echo') this.#send(from, { k: 'echoed', id: message.id, last: null })
  }

  stop(): Promise<void> {
    return this.#disk.close()
  }

  #findWhyCannotSign(): string | null {
    const { wholeKey, configuredKey } = this.#ports
    if ((this.#holder === null && configuredKey === null) || wholeKey.exists()) return null
    if (this.#stored.length === 0) return this.#shards.problem ?? missingShare(this.#node.config.dataFolder)
    return this.#holder!.collector.lacksUsableSplit()
      ? 'it has no share of the split that the other holders have'
      : null
  }

  #load(): void {
    const { config, log } = this.#node
    const paths = sharePaths(config.dataFolder)
    this.#stored = this.#stored.filter(({ path }) => paths.includes(path))
    const changedAt = (path: string) => statSync(path, { throwIfNoEntry: false })?.ctimeMs
    for (const [path, attempt] of this.#unusable) if (attempt.changedAt !== changedAt(path)) this.#unusable.delete(path)
    for (const path of paths) {
      if (this.#unusable.has(path) || this.#stored.some((one) => one.path === path)) continue
      const attempt = changedAt(path)
      try {
        const added = this.#open(path)
        this.#stored = [...this.#stored, added].sort(newestFirst)
        log.info({ event: 'share-taken', split: added.share.split }, `this node has a share of ${added.share.split}`)
      } catch (error) {
        this.#unusable.set(path, { why: (error as Error).message, changedAt: attempt })
      }
    }
    if (this.#stored.length === 0 || this.#holder !== null) return
    this.#holder = new Holder(this.#holderPorts(), this.#ports.chain())
    const why = whyNoSodium()
    if (why !== null) log.warn({ event: 'shares-slow' }, `${why}; a signature with shares takes several times as long`)
  }

  #open(path: string): StoredShare {
    const { passphraseFile, publicKey, configuredKey } = this.#ports
    const stored = openShare(path, this.#node.config.node, passphraseFile)
    if (Buffer.compare(stored.publicKey, configuredKey ?? publicKey() ?? this.publicKey ?? stored.publicKey) !== 0)
      throw new Error(`${path} is a share of another validator's key: delete it`)
    new KeyFile({ keyFile: path, passphraseFile }).seal()
    return stored
  }

  #send(to: NodeId, message: ShareMessage | ShardMessage): void {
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
      hedgeMs: () => HEDGE_MS,
      now: clock.now,
      read: this.#ports.read,
      decided: this.#ports.decided,
      send: (to, message) => this.#send(to, message),
      flush: () => this.#node.links().flush(),
      disk: this.#disk,
      blame: (peer, why) => {
        if (this.#blamed.get(peer)?.why !== why) log.warn({ event: 'holder-blamed', peer, why }, `${peer}: ${why}`)
        this.#blamed.set(peer, { why, at: clock.now() })
      },
    }
  }

  /** SH5: deletes older shares and the whole key, once every other holder reports the same split as its newest. */
  #deleteReplacedSecrets(): void {
    const { log } = this.#node
    const { wholeKey } = this.#ports
    const [newest, ...older] = this.#stored
    if (newest === undefined || this.#holder!.collector.holdersWithoutNewest(newest.share).length > 0) return
    for (const stored of older) {
      deleteShare(stored)
      log.info({ event: 'share-deleted', split: stored.share.split }, `the share of ${stored.share.split} is deleted`)
    }
    this.#stored = [newest]
    if (!wholeKey.exists() || !this.#mayDeleteWholeKey()) return
    rmSync(wholeKey.path)
    this.#ports.onWholeKeyDeleted()
    log.info({ event: 'engine-key-deleted' }, 'every holder has its share, so the whole key is deleted')
  }

  #mayDeleteWholeKey(): boolean {
    const { wholeKey, publicKey } = this.#ports
    return canReplace(wholeKey.path) && Buffer.compare(publicKey() ?? Buffer.of(), this.publicKey!) === 0
  }

  #alertReasons(): readonly string[] {
    const { wholeKey } = this.#ports
    const now = this.#node.clock.now()
    for (const [node, { at }] of this.#blamed) if (now - at >= BLAMED_MS) this.#blamed.delete(node)
    const newest = this.#stored[0]?.share
    const without = newest === undefined ? [] : this.#holder!.collector.holdersWithoutNewest(newest)
    const kept = wholeKey.exists() ? 'the whole key' : this.#stored.length > 1 ? 'an older share' : null
    const keeps = kept === null ? '' : `, so this node keeps ${kept}`
    const isStuck = newest !== undefined && wholeKey.exists() && !this.#mayDeleteWholeKey()
    return [
      ...[...this.#blamed].map(([node, { why }]) => `${node} may be compromised or broken: ${why}`),
      ...(without.length > 0
        ? [`${without.join(', ')}: silent, or without ${newest!.split} as the newest share${keeps}`]
        : []),
      ...(isStuck ? [`${wholeKey.path} is read-only, or not the key of these shares: remove it yourself`] : []),
      ...(this.#shards.problem === null ? [] : [this.#shards.problem]),
      ...this.#disk.damaged().map((path) => `${path} is damaged: delete it while the other holders run`),
      ...[...this.#unusable.values()].map(({ why }) => why),
    ]
  }
}
