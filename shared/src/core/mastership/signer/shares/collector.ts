/**
 * SH4: the master's side. It begins a session with any holders that are free, and another one whenever enough are free again. A holder that stays
 * silent or lies so spoils one session, and no time limit is needed to find those that work.
 */

import { type Instant, type NodeId, sameToken, type Token } from '../../../../base/ids.ts'
import type { Commitments, EngineAsk, ShareEntry, ShareMessageOf } from '../../../../formats/share-messages.ts'
import type { Echoes } from './echoes.ts'
import { signersOf } from './giver.ts'
import type { Nonce, Share, SharePorts } from './ports.ts'
import type { ShareRecord } from './record.ts'

/** One signature for each text of the request, or why there are none. */
export type Collected = readonly Uint8Array[] | string

/** Shorter than the 5 s that CometBFT waits for its signer. */
const COLLECT_MS = 4_000
/** Each holder sends an offer every second. */
const OFFER_FRESH_MS = 4_000
const LOST_MS = 2_000

interface Offer extends Pick<ShareMessageOf<'offer'>, 'token' | 'splits'> {
  readonly at: Instant
}

interface Session {
  readonly commitments: Commitments
  readonly nonces: readonly Nonce[]
  readonly parts: Map<NodeId, ShareMessageOf<'parts'>>
}

interface Job {
  readonly share: Share
  readonly ask: EngineAsk
  readonly entry: ShareEntry
  readonly texts: readonly Uint8Array[]
  readonly voucher: string
  readonly at: Instant
  readonly sessions: Map<number, Session>
  /** How many more sessions each holder gets. */
  readonly tries: Map<NodeId, number>
  readonly refusals: Map<NodeId, string>
  readonly done: (collected: Collected) => void
}

export class Collector {
  readonly #ports: SharePorts
  readonly #record: ShareRecord
  readonly #echoes: Echoes
  readonly #offers = new Map<NodeId, Offer>()
  /** The last commitment of each holder that is in a session. It is offered again until the request arrives, which may be never. */
  readonly #used = new Map<NodeId, { readonly commitment: string; readonly at: Instant }>()
  #job: Job | null = null
  #sessions = 0
  /** The token under which this node has waited for the other holders. */
  #settled: Token | null = null
  #signed: { readonly key: string; readonly signature: Uint8Array } | null = null

  constructor(ports: SharePorts, record: ShareRecord, echoes: Echoes) {
    this.#ports = ports
    this.#record = record
    this.#echoes = echoes
  }

  /** The other holders that have not said lately that they have a share of this split. */
  without({ holders, split }: Share): readonly NodeId[] {
    const { self, now } = this.#ports
    const has = (offer?: Offer) =>
      offer !== undefined && now() - offer.at < OFFER_FRESH_MS && offer.splits.some((one) => one.split === split)
    return holders.filter((node) => node !== self && !has(this.#offers.get(node)))
  }

  /** Whether so many holders say that they lack each of this node's splits that it could not sign as master. */
  isLeftBehind(): boolean {
    const lacks = (node: NodeId, { split }: Share) =>
      this.#offers.get(node)?.splits.some((one) => one.split === split) === false
    const isUseless = (share: Share) =>
      share.holders.filter((node) => lacks(node, share)).length > share.holders.length - share.threshold
    return this.#ports.shares().every(isUseless)
  }

  /** Ends the request before. */
  sign(ask: EngineAsk, done: Job['done']): void {
    const { self, shares, master, read, now } = this.#ports
    this.#end('a later request has come')
    const [known, found] = [master(), read(ask)]
    const share = shares().find((one) => one.holders.length - this.without(one).length >= one.threshold) ?? shares()[0]
    if (known?.node !== self || share === undefined) {
      done('this node is not master, or has no share')
      return
    }
    if (typeof found === 'string') {
      done(found)
      return
    }
    const entry = { ...found.request, token: known.token }
    const objection = this.#record.objection(entry)
    if (objection !== null) {
      done(objection)
      return
    }
    const tries = new Map(share.holders.filter((node) => node !== self).map((node) => [node, share.holders.length]))
    const begun = { at: now(), sessions: new Map(), tries, refusals: new Map() }
    this.#job = { share, ask, entry, texts: found.texts, voucher: share.vouch(entry), done, ...begun }
    this.look()
  }

  onOffer(from: NodeId, { token, splits }: ShareMessageOf<'offer'>): void {
    this.#offers.set(from, { token, splits, at: this.#ports.now() })
    this.look()
  }

  onRefusal(from: NodeId, { id, why }: ShareMessageOf<'refusal'>): void {
    const job = this.#job
    if (job?.sessions.get(id)?.commitments[from] === undefined) return
    job.sessions.delete(id)
    job.refusals.set(from, why)
    this.look()
  }

  onParts(from: NodeId, message: ShareMessageOf<'parts'>): void {
    this.look()
    const job = this.#job
    const session = job?.sessions.get(message.id)
    if (job === null || session?.commitments[from] === undefined) return
    session.parts.set(from, message)
    if (session.parts.size < job.share.threshold - 1) return
    job.sessions.delete(message.id)
    this.#finish(job, session)
  }

  /** Call it often while a request is open. */
  look(): void {
    const job = this.#job
    if (job === null) return
    const { master, now } = this.#ports
    const { share, tries, sessions, refusals, entry } = job
    if (!isAt(master(), entry.token)) {
      this.#end('another mastership has begun')
      return
    }
    const willing = [...tries].filter(([, left]) => left > 0).map(([node]) => node)
    const isHopeless = sessions.size === 0 && willing.length < share.threshold - 1
    if (isHopeless || now() - job.at >= COLLECT_MS) {
      const each = [...tries.keys()].map((node) => `${node}: ${refusals.get(node) ?? 'no part'}`)
      this.#end(`${share.threshold} holders of shares must sign. ${each.join('; ')}`)
      return
    }
    if (this.#awaitsHolders(job)) return
    const free = willing.flatMap((node) => this.#freeOffer(job, node))
    while (free.length >= share.threshold - 1) this.#begin(job, free.splice(0, share.threshold - 1))
  }

  /** SH3: an earlier master may have signed with a liar. Its offer under the new token shows that it has ended, and its last entry. */
  #awaitsHolders({ entry, tries, at }: Job): boolean {
    if (isAt({ token: this.#settled }, entry.token)) return false
    const open = [...tries.keys()].filter((node) => !isAt(this.#offers.get(node), entry.token))
    if (this.#echoes.waitsFor(open, at)) return true
    this.#settled = entry.token
    return false
  }

  #freeOffer(job: Job, node: NodeId): readonly (readonly [NodeId, readonly string[]])[] {
    const offer = this.#offers.get(node)
    const commitments = offer?.splits.find(({ split }) => split === job.share.split)?.commitments
    const used = this.#used.get(node)
    if (!isAt(offer, job.entry.token) || commitments == null) return []
    if (used !== undefined && used.commitment === commitments[0] && offer!.at - used.at < LOST_MS) return []
    // Otherwise the other holders of its session would refuse.
    if (job.share.threshold === 2 || commitments.every(job.share.isCommitment)) return [[node, commitments]]
    this.#exclude(job, node, 'its commitment is no point of the curve')
    return []
  }

  #begin(job: Job, others: readonly (readonly [NodeId, readonly string[]])[]): void {
    const { self, send } = this.#ports
    const { share, ask, entry, voucher, texts, tries } = job
    const nonces = texts.map(() => share.nonce())
    const commitments = Object.fromEntries([...others, [self, nonces.map(({ commitment }) => commitment)]])
    const id = ++this.#sessions
    job.sessions.set(id, { commitments, nonces, parts: new Map() })
    for (const [node, offered] of others) {
      this.#used.set(node, { commitment: offered[0]!, at: this.#ports.now() })
      tries.set(node, tries.get(node)! - 1)
      send(node, { k: 'ask', id, split: share.split, token: entry.token, ask, voucher, commitments })
    }
  }

  #finish(job: Job, { commitments, nonces, parts }: Session): void {
    const { self, disk } = this.#ports
    const { share, entry, texts } = job
    const vouched = [...parts].map(([by, { voucher }]) => ({ entry, by, voucher }))
    const liars = new Set(vouched.filter((one) => !share.isVouched(one)).map(({ by }) => by))
    if (liars.size === 0) {
      // Another holder may have shown something else since the request began. Until now, nothing of this node has left it.
      const objection = this.#record.objection(entry)
      if (objection !== null) {
        this.#end(objection)
        return
      }
      this.#record.take(vouched[0]!)
    }
    const signatures = texts.flatMap((text, at) => {
      const signers = signersOf(commitments, at)
      const own = liars.size === 0 ? nonces[at]!.sign(signers, text) : null
      const given = [...parts].map(([node, message]) => [node, message.parts[at] ?? ''] as const)
      const made = own === null ? null : share.combine(signers, text, Object.fromEntries([...given, [self, own]]))
      if (made !== null && 'signature' in made) return [made.signature]
      for (const node of made?.liars ?? []) liars.add(node)
      return []
    })
    for (const node of liars) this.#exclude(job, node, 'its part of a signature is false')
    if (signatures.length < texts.length) {
      this.look()
      return
    }
    this.#job = null
    const collected = [this.#firstOf(job, signatures[0]!), ...signatures.slice(1)]
    disk.synced(() => job.done(collected))
  }

  /** Each session gives another signature, and an engine takes two signatures of one vote for a fault. */
  #firstOf({ entry, ask }: Job, signature: Uint8Array): Uint8Array {
    const key = `${entry.content} ${ask.date}`
    if (this.#signed?.key !== key) this.#signed = { key, signature }
    return this.#signed.signature
  }

  #exclude(job: Job, node: NodeId, why: string): void {
    job.tries.set(node, 0)
    job.refusals.set(node, why)
    this.#ports.blame(node, why)
  }

  #end(why: string): void {
    const job = this.#job
    this.#job = null
    job?.done(why)
  }
}

function isAt(one: { readonly token: Token | null } | null | undefined, token: Token): boolean {
  return one?.token != null && sameToken(one.token, token)
}
