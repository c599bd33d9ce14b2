/**
 * SH4: the master's side of signing with key shares. The master starts a FROST session with any holders that have
 * offered unused commitments, and starts another session whenever enough holders are free again. A silent or dishonest
 * holder therefore spoils only the session that it is in. To save the others the work, the holders of the last
 * signature get a short head start.
 */

import { type Instant, type NodeId, sameToken, type Token } from '../../../../base/ids.ts'
import { SIGN_STEPS } from '../../../../formats/log/sign-state.ts'
import {
  type Commitments,
  type EngineAsk,
  type ShareEntry,
  type ShareMessageOf,
  SPLITS_MOST,
  type Vouched,
} from '../../../../formats/share-messages.ts'
import { isSameRound } from '../sign-rules.ts'
import type { Echoes } from './echoes.ts'
import { signersOf } from './giver.ts'
import type { Nonce, Share, SharePorts } from './ports.ts'
import type { ShareRecord } from './record.ts'

/**
 * One signature for each message of the request (the vote or proposal, then any vote extension), or the reason for the
 * failure.
 */
export type Collected = readonly string[] | string

/** How long the master collects partial signatures for one request. CometBFT waits 5 s for its signer. */
const COLLECT_MS = 4_000
/** How long an offer counts as proof that its sender has a share. Each holder sends an offer every second. */
const OFFER_FRESH_MS = 4_000
/**
 * If a holder still offers a commitment this long after the master asked it to sign with it, the `ask` message was
 * lost.
 */
const ASK_LOST_MS = 2_000
/** For one of so many requests, no holder gets a head start, so that a faster one is found. */
const RACE_EVERY = 32

interface Offer extends Pick<ShareMessageOf<'offer'>, 'token' | 'splits' | 'last'> {
  readonly at: Instant
}

interface Session {
  readonly commitments: Commitments
  readonly nonces: readonly Nonce[]
  readonly parts: Map<NodeId, ShareMessageOf<'parts'>>
}

/** The sign request that the master is working on. */
interface Job {
  readonly share: Share
  readonly ask: EngineAsk
  readonly entry: ShareEntry
  readonly texts: readonly Uint8Array[]
  readonly voucher: string
  /** The signatures of the earlier steps of the round, which the holders store with the entry. */
  readonly earlier: readonly string[]
  readonly at: Instant
  readonly sessions: Map<number, Session>
  /** For each other holder, the number of sessions that the master may still start with it. */
  readonly tries: Map<NodeId, number>
  readonly refusals: Map<NodeId, string>
  readonly done: (collected: Collected) => void
}

export class Collector {
  readonly #ports: SharePorts
  readonly #record: ShareRecord
  readonly #echoes: Echoes
  readonly #offers = new Map<NodeId, Offer>()
  /**
   * For each holder, the last commitment that the master has put into a session. The holder keeps offering that
   * commitment until the `ask` message arrives, which may never happen.
   */
  readonly #used = new Map<NodeId, { readonly commitment: string; readonly at: Instant }>()
  #job: Job | null = null
  #sessions = 0
  #requests = 0
  /** The holders that get the head start. Empty: none does. */
  #favorites: readonly NodeId[] = []
  /**
   * The token of the mastership in which this node has finished waiting for the first offers of the other holders
   * (SH3).
   */
  #awaitedToken: Token | null = null
  /** The signatures that this node has released in one round, one for each step. */
  #released: readonly { readonly entry: ShareEntry; readonly date: string; readonly signature: string }[] = []

  constructor(ports: SharePorts, record: ShareRecord, echoes: Echoes) {
    this.#ports = ports
    this.#record = record
    this.#echoes = echoes
  }

  /**
   * SH5: the other holders that have not recently reported this split as their newest. Two nodes that were given two
   * splits in opposite orders must not each delete the one that the other keeps.
   */
  holdersWithoutNewest(share: Share): readonly NodeId[] {
    return this.#holdersWithout(share, 1)
  }

  /** The other holders that have not recently reported this split among their `newest` splits. */
  #holdersWithout({ holders, split }: Share, newest = SPLITS_MOST): readonly NodeId[] {
    const { self, now } = this.#ports
    const has = (offer?: Offer) =>
      offer !== undefined &&
      now() - offer.at < OFFER_FRESH_MS &&
      offer.splits.slice(0, newest).some((one) => one.split === split)
    return holders.filter((node) => node !== self && !has(this.#offers.get(node)))
  }

  /**
   * Whether this node could not sign as master, because for each of its splits too many holders report that they have
   * no share of it.
   */
  lacksUsableSplit(): boolean {
    const lacks = (node: NodeId, { split }: Share) =>
      this.#offers.get(node)?.splits.some((one) => one.split === split) === false
    const isUseless = (share: Share) =>
      share.holders.filter((node) => lacks(node, share)).length > share.holders.length - share.threshold
    return this.#ports.shares().every(isUseless)
  }

  /** Starts to collect the signatures for a request. An earlier request that is still open fails. */
  sign(ask: EngineAsk, done: Job['done']): void {
    const { self, shares, master, read, now } = this.#ports
    this.#fail('a later request has come')
    const [currentMaster, parsed] = [master(), read(ask)]
    const share =
      shares().find((one) => one.holders.length - this.#holdersWithout(one).length >= one.threshold) ?? shares()[0]
    if (currentMaster?.node !== self || share === undefined) {
      done('this node is not master, or has no share')
      return
    }
    if (typeof parsed === 'string') {
      done(parsed)
      return
    }
    const entry = { ...parsed.request, token: currentMaster.token }
    const objection = this.#record.objection(entry)
    if (objection !== null) {
      const stored = this.#storedSignature(share, entry, parsed.texts)
      done(stored === undefined ? objection : [this.#release(entry, ask, stored)])
      return
    }
    const earlier = this.#earlierSignatures(entry)
    if (++this.#requests % RACE_EVERY === 0) this.#favorites = []
    const tries = new Map(share.holders.filter((node) => node !== self).map((node) => [node, share.holders.length]))
    const progress = { at: now(), sessions: new Map(), tries, refusals: new Map() }
    this.#job = { share, ask, entry, texts: parsed.texts, voucher: share.vouch(entry), earlier, done, ...progress }
    this.advance()
  }

  onOffer(from: NodeId, { token, splits, last }: ShareMessageOf<'offer'>): void {
    this.#offers.set(from, { token, splits, last, at: this.#ports.now() })
    this.advance()
  }

  onRefusal(from: NodeId, { id, why }: ShareMessageOf<'refusal'>): void {
    const job = this.#job
    if (job?.sessions.get(id)?.commitments[from] === undefined) return
    job.sessions.delete(id)
    job.refusals.set(from, why)
    this.advance()
  }

  onParts(from: NodeId, message: ShareMessageOf<'parts'>): void {
    this.advance()
    const job = this.#job
    const session = job?.sessions.get(message.id)
    if (job === null || session?.commitments[from] === undefined) return
    session.parts.set(from, message)
    if (session.parts.size < job.share.threshold - 1) return
    job.sessions.delete(message.id)
    this.#finish(job, session)
  }

  /**
   * Starts sessions for the open request, or fails it on a timeout or a change of master. Call it often while a request
   * is open.
   */
  advance(): void {
    const job = this.#job
    if (job === null) return
    const { master, now } = this.#ports
    const { share, tries, sessions, refusals, entry } = job
    if (!hasToken(master(), entry.token)) {
      this.#fail('another mastership has begun')
      return
    }
    const willing = [...tries].filter(([, left]) => left > 0).map(([node]) => node)
    const isHopeless = sessions.size === 0 && willing.length < share.threshold - 1
    if (isHopeless || now() - job.at >= COLLECT_MS) {
      const each = [...tries.keys()].map((node) => `${node}: ${refusals.get(node) ?? 'no part'}`)
      this.#fail(`${share.threshold} holders of shares must sign. ${each.join('; ')}`)
      return
    }
    if (this.#awaitsHolders(job)) return
    const isAsked = (node: NodeId) => !this.#hasHeadStart(job) || this.#favorites.includes(node)
    const free = willing.filter(isAsked).flatMap((node) => this.#freeOffer(job, node))
    while (free.length >= share.threshold - 1) this.#startSession(job, free.splice(0, share.threshold - 1))
  }

  #hasHeadStart({ at, share, tries, refusals }: Job): boolean {
    const { now, hedgeMs, hears } = this.#ports
    const ready = this.#favorites.filter((node) => tries.has(node) && hears(node))
    return ready.length === share.threshold - 1 && refusals.size === 0 && now() - at < hedgeMs()
  }

  /**
   * SH3: whether a new master must still wait for an `offer` message under its own token from any other holder. One of
   * them may be the previous master, which may have signed together with a dishonest holder. That message proves that
   * the previous master has stepped down, and carries the last entry that it has signed.
   */
  #awaitsHolders({ entry, tries, at }: Job): boolean {
    if (hasToken({ token: this.#awaitedToken }, entry.token)) return false
    const withoutOffer = [...tries.keys()].filter((node) => !hasToken(this.#offers.get(node), entry.token))
    if (this.#echoes.waitsFor(withoutOffer, at)) return true
    this.#awaitedToken = entry.token
    return false
  }

  #freeOffer(job: Job, node: NodeId): readonly (readonly [NodeId, readonly string[]])[] {
    const offer = this.#offers.get(node)
    const commitments = offer?.splits.find(({ split }) => split === job.share.split)?.commitments
    const used = this.#used.get(node)
    if (!hasToken(offer, job.entry.token) || commitments == null) return []
    if (used !== undefined && used.commitment === commitments[0] && offer!.at - used.at < ASK_LOST_MS) return []
    // With more than two signers, one invalid commitment would make the honest holders of the session refuse, so check
    // it first.
    if (job.share.threshold === 2 || commitments.every(job.share.isCommitment)) return [[node, commitments]]
    this.#exclude(job, node, 'its commitment is no point of the curve')
    return []
  }

  #startSession(job: Job, others: readonly (readonly [NodeId, readonly string[]])[]): void {
    const { self, send, flush } = this.#ports
    const { share, ask, entry, voucher, earlier, texts, tries } = job
    const nonces = texts.map(() => share.nonce())
    const commitments = Object.fromEntries([...others, [self, nonces.map(({ commitment }) => commitment)]])
    const id = ++this.#sessions
    job.sessions.set(id, { commitments, nonces, parts: new Map() })
    for (const [node, offered] of others) {
      this.#used.set(node, { commitment: offered[0]!, at: this.#ports.now() })
      tries.set(node, tries.get(node)! - 1)
      send(node, { k: 'ask', id, split: share.split, token: entry.token, ask, voucher, commitments, earlier })
    }
    flush()
  }

  #finish(job: Job, { commitments, nonces, parts }: Session): void {
    const { self, disk } = this.#ports
    const { share, entry, texts, earlier } = job
    const vouched = [...parts].map(([by, { voucher }]) => ({ entry, by, voucher, earlier }))
    const liars = new Set(vouched.filter((one) => !share.isVouched(one)).map(({ by }) => by))
    if (liars.size === 0) {
      // Check the record again: another holder may have reported a conflicting entry meanwhile. This node's partial
      // signature has not left it yet, so it can still refuse.
      const objection = this.#record.objection(entry)
      if (objection !== null) {
        this.#fail(objection)
        return
      }
      this.#record.store(vouched[0]!)
    }
    const signatures = texts.flatMap((text, at) => {
      const signers = signersOf(commitments, at)
      const own = liars.size === 0 ? nonces[at]!.sign(signers, text) : null
      const given = [...parts].map(([node, message]) => [node, message.parts[at] ?? ''] as const)
      const combined = own === null ? null : share.combine(signers, text, Object.fromEntries([...given, [self, own]]))
      if (combined !== null && 'signature' in combined) return [combined.signature]
      for (const node of combined?.liars ?? []) liars.add(node)
      return []
    })
    for (const node of liars) this.#exclude(job, node, 'its part of a signature is false')
    if (signatures.length < texts.length) {
      this.advance()
      return
    }
    this.#job = null
    this.#favorites = [...parts.keys()]
    const collected = [this.#release(entry, job.ask, signatures[0]!), ...signatures.slice(1)]
    disk.synced(() => job.done(collected))
  }

  /**
   * Remembers a signature, and returns the first one that was made for this vote and timestamp. Each FROST session
   * yields a different signature, and CometBFT treats two signatures of one vote as a fault.
   */
  #release(entry: ShareEntry, { date }: EngineAsk, signature: string): string {
    const first = this.#released.find((one) => one.entry.content === entry.content && one.date === date)
    if (first !== undefined) return first.signature
    const others = this.#released.filter((one) => isSameRound(one.entry, entry) && one.entry.step !== entry.step)
    this.#released = [...others, { entry, date, signature }]
    return signature
  }

  /** The signatures of the steps before `entry` in its round: those that this node has released, then those of its record. */
  #earlierSignatures(entry: ShareEntry): readonly string[] {
    const released = this.#released.filter((one) => isSameRound(one.entry, entry) && one.entry.step !== entry.step)
    const stored = earlierIn(this.#record.last(entry.chain), entry)
    return [...new Set([...released.map(({ signature }) => signature), ...stored])].slice(0, SIGN_STEPS.length - 1)
  }

  /** A signature of this very request that some holder has stored. Repeating it signs nothing new, so no rule applies. */
  #storedSignature(share: Share, entry: ShareEntry, texts: Job['texts']): string | undefined {
    const lasts = [this.#record.last(entry.chain), ...[...this.#offers.values()].map(({ last }) => last)]
    const released = this.#released.map(({ signature }) => signature)
    const known = new Set([...released, ...lasts.flatMap((last) => earlierIn(last, entry))])
    return texts.length === 1 ? [...known].find((signature) => share.isSignature(signature, texts[0]!)) : undefined
  }

  #exclude(job: Job, node: NodeId, why: string): void {
    job.tries.set(node, 0)
    job.refusals.set(node, why)
    this.#ports.blame(node, why)
  }

  #fail(why: string): void {
    const job = this.#job
    this.#job = null
    job?.done(why)
  }
}

function earlierIn(last: Vouched | null, entry: ShareEntry): readonly string[] {
  return last !== null && isSameRound(last.entry, entry) ? (last.earlier ?? []) : []
}

function hasToken(one: { readonly token: Token | null } | null | undefined, token: Token): boolean {
  return one?.token != null && sameToken(one.token, token)
}
