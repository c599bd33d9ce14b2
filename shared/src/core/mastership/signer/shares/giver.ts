/**
 * SH1 to SH3: the follower's side of signing with key shares. The holder offers nonce commitments in advance, checks
 * each request of the master independently, and releases its partial signature only when the entry is on its disk.
 */

import { type NodeId, sameToken, type Token } from '../../../../base/ids.ts'
import { type ShareMessageOf, TEXTS_MOST } from '../../../../formats/share-messages.ts'
import type { Echoes } from './echoes.ts'
import type { Nonce, SharePorts, Signers } from './ports.ts'
import type { ShareRecord } from './record.ts'

type Ask = ShareMessageOf<'ask'>

export class Giver {
  readonly #ports: SharePorts
  readonly #record: ShareRecord
  readonly #echoes: Echoes
  /** SH1: the unused nonces of each split. They exist only in this map, and serve only the master that has `#token`. */
  readonly #nonces = new Map<string, readonly Nonce[]>()
  #token: Token | null = null
  /** The master's request that is not answered yet. Until it is answered, offers carry no nonce commitments. */
  #openAsk: Ask | null = null

  constructor(ports: SharePorts, record: ShareRecord, echoes: Echoes) {
    this.#ports = ports
    this.#record = record
    this.#echoes = echoes
  }

  /** If the master's token has changed, discards all nonces and the open request, and sends the new master an offer. */
  followMaster(): void {
    const master = this.#ports.master()
    if (master === null || (this.#token !== null && sameToken(master.token, this.#token))) return
    this.#token = master.token
    this.#nonces.clear()
    this.#openAsk = null
    if (master.node !== this.#ports.self) this.offer(master.node)
  }

  /**
   * Discards the nonces when the link to the master opens again. A host that resumes from a snapshot of its memory may
   * hold nonces that it has already used.
   */
  linkOpened(node: NodeId): void {
    if (node === this.#ports.master()?.node) this.#nonces.clear()
    this.offer(node)
  }

  offer(to: NodeId): void {
    const { shares, master, send } = this.#ports
    const getsCommitments = master()?.node === to && this.#openAsk === null
    const splits = shares().map((share) => {
      const { split } = share
      if (!getsCommitments) return { split, commitments: null }
      const nonces = this.#nonces.get(split) ?? Array.from({ length: TEXTS_MOST }, () => share.nonce())
      this.#nonces.set(split, nonces)
      return { split, commitments: nonces.map(({ commitment }) => commitment) }
    })
    send(to, { k: 'offer', token: this.#token, splits, ...this.#record.offerFields() })
  }

  onAsk(from: NodeId, ask: Ask): void {
    const why = this.#startSigning(from, ask)
    if (why !== null) this.#answer(from, { k: 'refusal', id: ask.id, why })
  }

  /**
   * Checks the master's request, and starts to sign it.
   * @returns why this holder refuses, or null
   */
  #startSigning(from: NodeId, ask: Ask): string | null {
    const { self, shares, master, read, disk, flush } = this.#ports
    const { id, split, token, voucher, commitments, earlier } = ask
    const currentMaster = master()
    if (currentMaster?.node !== from || !sameToken(currentMaster.token, token))
      return `it does not know ${from} as its master`
    const [share, nonces] = [shares().find((one) => one.split === split), this.#nonces.get(split)]
    if (share === undefined) return 'it has no share of that split'
    if (nonces === undefined || nonces[0]!.commitment !== commitments[self]?.[0]) return 'its commitment is used up'
    this.#nonces.delete(split)
    const parsed = read(ask.ask)
    if (typeof parsed === 'string') return parsed
    const entry = { ...parsed.request, token }
    const vouched = { entry, by: from, voucher, earlier }
    if (!share.isVouched(vouched)) return 'the master has not vouched for this request'
    const objection = this.#record.objection(entry)
    this.#record.store(vouched)
    if (objection !== null) return objection

    this.#openAsk = ask
    // Three steps must finish before the answer: the write to disk, the echo to the other holders, and the signing.
    let stepsLeft = 3
    const parts: string[] = []
    const stepDone = (failure: string | null = null) => {
      if (this.#openAsk !== ask || (failure === null && --stepsLeft > 0)) return
      this.#openAsk = null
      // Check the record again: another holder may have reported a conflicting entry meanwhile.
      const why = failure ?? this.#record.objection(entry)
      const partsMessage = () => ({ k: 'parts', id, parts, voucher: share.vouch(entry) }) as const
      this.#answer(from, why === null ? partsMessage() : { k: 'refusal', id, why })
    }
    disk.synced(stepDone)
    this.#echoes.broadcast(
      share.holders.filter((node) => node !== self && node !== from),
      vouched,
      stepDone,
    )
    // Compute the partial signatures while the write to disk and the echo are in progress.
    flush()
    parts.push(...parsed.texts.flatMap((text, at) => nonces[at]!.sign(signersOf(commitments, at), text) ?? []))
    stepDone(parts.length === parsed.texts.length ? null : 'the commitments are unusable')
    return null
  }

  #answer(to: NodeId, answer: ShareMessageOf<'parts' | 'refusal'>): void {
    this.#ports.send(to, answer)
    // The offer needs new nonces, which the answer must not wait for.
    this.#ports.flush()
    this.offer(to)
  }
}

export function signersOf(commitments: Ask['commitments'], text: number): Signers {
  return Object.fromEntries(Object.entries(commitments).map(([node, ofTexts]) => [node, ofTexts[text] ?? '']))
}
