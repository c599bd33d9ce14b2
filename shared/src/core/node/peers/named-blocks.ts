/**
 * FL7, FL8: the ways of blocks between the machine and the links. For the drivers: every message passes `outgoing` on its way to a link, and `receive`
 * on its way to the inbox.
 */

import type { Height, NodeId, SiteId } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { WantBody } from '../../../formats/named-blocks.ts'
import type { PeerMessage, ProposalMessage } from '../../../formats/peer-messages.ts'
import { BlockFetches, type FetchPorts } from './block-fetches.ts'
import { BlockNames, findBlock, NO_BYTES } from './block-names.ts'
import { MissingLinks } from './missing-links.ts'

/** After answers of so many bytes, other work gets the thread. Each answer counts as `leastBytes` at least. */
const ANSWERS = { bytes: 1024 * 1024, leastBytes: 16 * 1024, pauseMs: 1 } as const
/** More than the names of one message of each type. */
const QUESTIONS_MAX = 2 * LIMITS.appendEntries

export class NamedBlocks {
  readonly #ports: FetchPorts
  readonly #sites = new Map<NodeId, SiteId>()
  readonly #names: BlockNames
  readonly #fetches: BlockFetches
  readonly #missing: MissingLinks
  /** The peers take turns. */
  readonly #questions = new Map<NodeId, WantBody[]>()
  #answeredBytes = 0

  constructor(ports: FetchPorts) {
    this.#ports = ports
    this.#names = new BlockNames(ports, this.#sites)
    this.#fetches = new BlockFetches(ports, this.#sites)
    this.#missing = new MissingLinks(ports, this.#sites)
  }

  linkOpened(peer: NodeId, site: SiteId): void {
    this.#sites.set(peer, site)
  }

  linkClosed(peer: NodeId): void {
    this.#sites.delete(peer)
    this.#questions.delete(peer)
    this.#names.linkClosed(peer)
    this.#fetches.linkClosed(peer)
  }

  outgoing(to: NodeId, message: PeerMessage): PeerMessage {
    if (message.t === 'proposal') return this.#names.shorten(to, this.#missing.withReceivers(to, message))
    return message.t === 'append' || message.t === 'blocks' ? this.#names.shorten(to, message) : message
  }

  receive(from: NodeId, message: PeerMessage, frameBytes: number): void {
    if (message.t === 'body') this.#fetches.answered(from, message)
    else if (message.t === 'wantBody') this.#asked(from, message)
    else this.#fetches.receive(from, message, frameBytes)
  }

  /** The inbox has verified this proposal. */
  proposed(from: NodeId, message: ProposalMessage): void {
    this.#names.noteHolders(message)
    this.#missing.passOn(from, message)
  }

  #asked(from: NodeId, question: WantBody): void {
    const questions = this.#questions.get(from) ?? []
    this.#questions.set(from, questions)
    if (questions.length === QUESTIONS_MAX) this.#ports.endLink(from)
    else questions.push(question)
    if (this.#answeredBytes < ANSWERS.bytes) this.#answerAll()
  }

  #answerAll(): void {
    for (const [to, questions] of this.#questions) {
      const question = questions.shift()!
      this.#questions.delete(to)
      if (questions.length > 0) this.#questions.set(to, questions)
      this.#answeredBytes += Math.max(ANSWERS.leastBytes, this.#answer(to, question))
      if (this.#answeredBytes < ANSWERS.bytes) continue
      this.#ports.after(ANSWERS.pauseMs, () => {
        this.#answeredBytes = 0
        this.#answerAll()
      })
      return
    }
  }

  /** Returns how many bytes it has sent, or has read in vain. */
  #answer(to: NodeId, question: WantBody): number {
    const { digest, isAwaited } = question
    if (isAwaited) this.#names.noteAsked(to, question)
    let read: Uint8Array | null | undefined
    const stored = (height: Height) => {
      read = this.#ports.stored(height)
      return read
    }
    const bytes = findBlock({ ...this.#ports, stored }, question) ?? this.#fetches.partOf(digest)
    const answer = bytes !== null ? 'here' : this.#fetches.promises(to, question) ? 'coming' : 'lacking'
    this.#ports.send(to, { t: 'body', digest, isAwaited, answer, bytes: bytes ?? NO_BYTES })
    return Math.max(bytes?.length ?? 0, read?.length ?? 0)
  }
}
