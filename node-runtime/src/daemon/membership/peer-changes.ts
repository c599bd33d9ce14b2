/** MB42: carries the proofs of changes between this node and its peers. */

import type { Credential, Jws, NodeId } from '@baton/shared/base/ids'
import { ChangeOffers, type HeldLines } from '@baton/shared/core/membership/exchange'
import type { Members } from '@baton/shared/formats/peer-messages'
import type { LinkedPeer, PeerLinks } from '@baton/shared/wire/peer-links'
import type { Node } from '../node.ts'

export interface PeerChangesPorts {
  readonly notices: HeldLines
  readonly links: () => Pick<PeerLinks, 'open'>
  readonly send: Node['send']
  /** Verifies and stores the lines, and calls `announce` if they prove a further change. */
  readonly take: (lines: readonly Jws[], from: NodeId) => Promise<void>
  /** Of the masters that this node knows. */
  readonly credentials: () => readonly Credential[]
}

export class PeerChanges {
  readonly #ports: PeerChangesPorts
  readonly #offers: ChangeOffers<LinkedPeer>

  constructor(ports: PeerChangesPorts) {
    this.#ports = ports
    this.#offers = new ChangeOffers(ports.notices)
  }

  linkOpened(link: LinkedPeer): void {
    for (const message of this.#offers.announcement()) this.#ports.send(link.node, message)
  }

  /** This node has got a further proof. */
  announce(): void {
    for (const link of this.#ports.links().open()) this.linkOpened(link)
  }

  async onMessage(from: NodeId, { changes, lines }: Members): Promise<void> {
    const { take, links, send, credentials } = this.#ports
    if (lines.length > 0) return take(lines as readonly Jws[], from)
    const link = links()
      .open()
      .find(({ node }) => node === from)
    if (link === undefined) return
    for (const message of this.#offers.reply(link, changes, credentials())) send(from, message)
  }
}
