/** MB42: brings a peer that lacks changes of the members up to date, and asks a peer that has more. */

import type { Credential, Jws, NodeId } from '@baton/shared/base/ids'
import type { Members } from '@baton/shared/formats/peer-messages'
import { isChangeNotice } from '@baton/shared/trust/change-notice'
import type { LinkedPeer, PeerLinks } from '@baton/shared/wire/peer-links'
import type { NodeNotices } from '../../setup/identity/node-notices.ts'
import type { Node } from '../node.ts'

export interface PeerChangesPorts {
  readonly notices: Pick<NodeNotices, 'changes' | 'after'>
  readonly links: () => Pick<PeerLinks, 'open'>
  readonly send: Node['send']
  /** Verifies and stores the lines, and calls `announce` if they prove a further change. */
  readonly take: (lines: readonly Jws[], from: NodeId) => Promise<void>
  /** Of the masters that this node knows. */
  readonly credentials: () => readonly Credential[]
}

export class PeerChanges {
  readonly #ports: PeerChangesPorts
  /** Up to which change each link has got proofs. A peer cannot ask for the same ones twice. */
  readonly #sent = new WeakMap<LinkedPeer, number>()

  constructor(ports: PeerChangesPorts) {
    this.#ports = ports
  }

  linkOpened({ node }: LinkedPeer): void {
    if (this.#known > 0) this.#send(node, [])
  }

  /** This node has got a further proof. */
  announce(): void {
    for (const { node } of this.#ports.links().open()) this.#send(node, [])
  }

  async onMessage(from: NodeId, { changes, lines }: Members): Promise<void> {
    if (lines.length > 0) return this.#ports.take(lines as readonly Jws[], from)
    if (changes > this.#known) this.#send(from, [])
    else this.#sendAfter(from, changes)
  }

  get #known(): number {
    return this.#ports.notices.changes().length
  }

  #sendAfter(to: NodeId, changes: number): void {
    const { notices, links, send, credentials } = this.#ports
    const link = links()
      .open()
      .find(({ node }) => node === to)
    const from = Math.max(changes, (link && this.#sent.get(link)) ?? 0)
    if (link === undefined || from >= this.#known) return
    const lines = notices.after(from)
    this.#sent.set(link, from + lines.filter(isChangeNotice).length)
    this.#send(to, lines)
    // The peer has refused the grants in the greeting, if one of them needs these proofs.
    send(to, { t: 'inform', credentials: credentials() })
  }

  #send(to: NodeId, lines: readonly Jws[]): void {
    this.#ports.send(to, { t: 'members', changes: this.#known, lines })
  }
}
