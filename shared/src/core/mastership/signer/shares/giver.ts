/** SH1 to SH3: the holder that a master asks. It offers commitments ahead, checks each request by itself, and gives its part once the entry is stored. */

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
  /** SH1: by split. They are only here, and for the master of `#token`. */
  readonly #nonces = new Map<string, readonly Nonce[]>()
  #token: Token | null = null
  /** The request that is not answered yet. The master gets no commitments meanwhile. */
  #working: Ask | null = null

  constructor(ports: SharePorts, record: ShareRecord, echoes: Echoes) {
    this.#ports = ports
    this.#record = record
    this.#echoes = echoes
  }

  /** Call it when the master may have changed. */
  look(): void {
    const master = this.#ports.master()
    if (master === null || (this.#token !== null && sameToken(master.token, this.#token))) return
    this.#token = master.token
    this.#nonces.clear()
    this.#working = null
    if (master.node !== this.#ports.self) this.offer(master.node)
  }

  /** Nonces end with the link, because a host that resumes from a snapshot has those that it has used since. */
  linkOpened(node: NodeId): void {
    if (node === this.#ports.master()?.node) this.#nonces.clear()
    this.offer(node)
  }

  offer(to: NodeId): void {
    const { shares, master, send } = this.#ports
    const gets = master()?.node === to && this.#working === null
    const splits = shares().map((share) => {
      const { split } = share
      if (!gets) return { split, commitments: null }
      const nonces = this.#nonces.get(split) ?? Array.from({ length: TEXTS_MOST }, () => share.nonce())
      this.#nonces.set(split, nonces)
      return { split, commitments: nonces.map(({ commitment }) => commitment) }
    })
    send(to, { k: 'offer', token: this.#token, splits, ...this.#record.shown() })
  }

  onAsk(from: NodeId, ask: Ask): void {
    const why = this.#begin(from, ask)
    if (why !== null) this.#answer(from, { k: 'refusal', id: ask.id, why })
  }

  /** Returns why this holder refuses, or null. */
  #begin(from: NodeId, ask: Ask): string | null {
    const { self, shares, master, read, disk } = this.#ports
    const { id, split, token, voucher, commitments } = ask
    const known = master()
    if (known?.node !== from || !sameToken(known.token, token)) return `it does not know ${from} as its master`
    const [share, nonces] = [shares().find((one) => one.split === split), this.#nonces.get(split)]
    if (share === undefined) return 'it has no share of that split'
    if (nonces === undefined || nonces[0]!.commitment !== commitments[self]?.[0]) return 'its commitment is used up'
    this.#nonces.delete(split)
    const found = read(ask.ask)
    if (typeof found === 'string') return found
    const entry = { ...found.request, token }
    const vouched = { entry, by: from, voucher }
    if (!share.isVouched(vouched)) return 'the master has not vouched for this request'
    const objection = this.#record.objection(entry)
    this.#record.take(vouched)
    if (objection !== null) return objection

    this.#working = ask
    let waitsFor = 3
    const parts: string[] = []
    const goOn = (failure: string | null = null) => {
      if (this.#working !== ask || (failure === null && --waitsFor > 0)) return
      this.#working = null
      // Another holder may have shown something else since the request began.
      const why = failure ?? this.#record.objection(entry)
      const given = () => ({ k: 'parts', id, parts, voucher: share.vouch(entry) }) as const
      this.#answer(from, why === null ? given() : { k: 'refusal', id, why })
    }
    disk.synced(goOn)
    this.#echoes.ask(
      share.holders.filter((node) => node !== self && node !== from),
      vouched,
      goOn,
    )
    // While the disk and the other holders work.
    parts.push(...found.texts.flatMap((text, at) => nonces[at]!.sign(signersOf(commitments, at), text) ?? []))
    goOn(parts.length === found.texts.length ? null : 'the commitments are unusable')
    return null
  }

  #answer(to: NodeId, answer: ShareMessageOf<'parts' | 'refusal'>): void {
    this.#ports.send(to, answer)
    this.offer(to)
  }
}

export function signersOf(commitments: Ask['commitments'], text: number): Signers {
  return Object.fromEntries(Object.entries(commitments).map(([node, ofTexts]) => [node, ofTexts[text] ?? '']))
}
