/**
 * The key with which all nodes of the cluster sign for their foreign engine. A node that has none asks the others. Links are encrypted, and a node has one
 * only with a certificate of the owner (ID2, ID5).
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import { ENGINE_KEY_SINCE, type PeerMessage } from '@baton/shared/formats/peer-messages'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'
import type { KeyFile } from './cometbft/key-file.ts'

export interface SharedKeyPorts {
  readonly file: Pick<KeyFile, 'exists' | 'read' | 'write'>
  /** SH5: such a node neither wants nor gives the whole key. */
  readonly hasShare: () => boolean
  readonly cluster: ClusterId
  readonly links: () => readonly LinkedPeer[]
  readonly send: (to: NodeId, message: PeerMessage) => void
  /** Why this is no key; null when it is one. */
  readonly objection: (text: string) => string | null
  readonly log: Log
}

const ASK_MS = 1_000

export class SharedKey {
  readonly #ports: SharedKeyPorts
  readonly #stopped = new AbortController()
  #isAwaited = false

  constructor(ports: SharedKeyPorts) {
    this.#ports = ports
  }

  /** The other nodes were asked, and this one still has neither key nor share. */
  get isAwaited(): boolean {
    return this.#isAwaited
  }

  /** Resolves with true when the file or a share is there, and with false when the node stops before. */
  async there(): Promise<boolean> {
    const { file, hasShare, send } = this.#ports
    const { signal } = this.#stopped
    while (!file.exists() && !hasShare() && !signal.aborted) {
      this.#isAwaited = true
      for (const { node, protocol } of this.#own()) if (protocol >= ENGINE_KEY_SINCE) send(node, { t: 'wantEngineKey' })
      await sleep(ASK_MS, undefined, { signal }).catch(() => undefined)
    }
    this.#isAwaited = false
    return !signal.aborted
  }

  onPeer(from: NodeId, message: Extract<PeerMessage, { t: 'wantEngineKey' | 'engineKey' }>): void {
    const { file, hasShare, send, objection, log } = this.#ports
    if (hasShare() || !this.#own().some(({ node }) => node === from)) return
    if (message.t === 'wantEngineKey') {
      if (!file.exists()) return
      log.warn({ event: 'engine-key-given', peer: from }, `${from} gets the key of the validator`)
      send(from, { t: 'engineKey', key: file.read() })
      return
    }
    // An answer to an earlier request, or one that nobody has made.
    if (file.exists() || this.#stopped.signal.aborted) return
    const why = objection(message.key)
    if (why === null) file.write(message.key)
    else log.error({ event: 'engine-key-refused', peer: from, why }, `the key that ${from} has sent is refused: ${why}`)
  }

  stop(): void {
    this.#stopped.abort()
  }

  #own(): readonly LinkedPeer[] {
    return this.#ports.links().filter(({ cluster }) => cluster === this.#ports.cluster)
  }
}
