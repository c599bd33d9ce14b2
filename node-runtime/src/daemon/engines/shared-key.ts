/**
 * Distributes the validator's whole key within the cluster: a node without the key requests it from the other nodes.
 * The key travels over the peer links, which are encrypted and need a node certificate from the cluster's owner (ID2,
 * ID5).
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'
import type { KeyFile } from './cometbft/key-file.ts'

export interface SharedKeyPorts {
  readonly file: Pick<KeyFile, 'exists' | 'read' | 'write'>
  /** SH5: whether this node signs with a share or an HSM. It then neither requests nor sends the whole key. */
  readonly hasShare: () => boolean
  readonly cluster: ClusterId
  readonly links: () => readonly LinkedPeer[]
  readonly send: (to: NodeId, message: PeerMessage) => void
  /** Why the text is not a valid key file; null if it is valid. */
  readonly objection: (text: string) => string | null
  readonly log: Log
}

const REQUEST_EVERY_MS = 1_000

export class SharedKey {
  readonly #ports: SharedKeyPorts
  readonly #stopped = new AbortController()
  #isAwaited = false

  constructor(ports: SharedKeyPorts) {
    this.#ports = ports
  }

  /** Whether this node has requested the key from the other nodes, and still has neither the key nor a share. */
  get isAwaited(): boolean {
    return this.#isAwaited
  }

  /**
   * Requests the key from the other nodes every second, until this node has the key file or a share.
   * @returns false if the node stops first
   */
  async waitForKeyOrShare(): Promise<boolean> {
    const { file, hasShare, send } = this.#ports
    const { signal } = this.#stopped
    while (!file.exists() && !hasShare() && !signal.aborted) {
      this.#isAwaited = true
      for (const { node } of this.#clusterPeers()) send(node, { t: 'wantEngineKey' })
      await sleep(REQUEST_EVERY_MS, undefined, { signal }).catch(() => undefined)
    }
    this.#isAwaited = false
    return !signal.aborted
  }

  onPeer(from: NodeId, message: Extract<PeerMessage, { t: 'wantEngineKey' | 'engineKey' }>): void {
    const { file, hasShare, send, objection, log } = this.#ports
    if (hasShare() || !this.#clusterPeers().some(({ node }) => node === from)) return
    if (message.t === 'wantEngineKey') {
      if (!file.exists()) return
      log.warn({ event: 'engine-key-given', peer: from }, `${from} gets the key of the validator`)
      send(from, { t: 'engineKey', key: file.read() })
      return
    }
    // Ignore a key that this node does not need: it is a late answer, or was never requested.
    if (file.exists() || this.#stopped.signal.aborted) return
    const why = objection(message.key)
    if (why === null) file.write(message.key)
    else log.error({ event: 'engine-key-refused', peer: from, why }, `the key that ${from} has sent is refused: ${why}`)
  }

  stop(): void {
    this.#stopped.abort()
  }

  #clusterPeers(): readonly LinkedPeer[] {
    return this.#ports.links().filter(({ cluster }) => cluster === this.#ports.cluster)
  }
}
