/**
 * SH: the holders of shares, with one that lies. The cryptography is symbolic: a signature exists when the liar has the parts of all honest holders of a
 * session, or when an honest master has released it.
 */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Instant, NodeId, Token } from '@baton/shared/base/ids'
import { HOLDER_OFFER_MS, HOLDER_POLL_MS, Holder } from '@baton/shared/core/mastership/signer/shares/holder'
import type { ReadAsk, Recorded, Share, Signers } from '@baton/shared/core/mastership/signer/shares/ports'
import type { EngineAsk, ShareEntry, ShareMessage } from '@baton/shared/formats/share-messages'
import type { Random } from '../../support/world/random.ts'
import { Schedule } from '../../support/world/schedule.ts'

export const CHAIN = 'chain'
export const SPLIT = 'split'
export const PATIENCE_MS = 500
export const NOTHING: Recorded = { last: null, lock: null }

export interface Master {
  readonly node: NodeId
  readonly token: Token
}

export interface HolderHost {
  readonly node: NodeId
  /** Null while it is down. */
  holder: Holder | null
  disk: Recorded
  master: Master | null
  /** Its engine fetches blocks. */
  isSyncing?: boolean
  diskAgeMs?: number
}

/** `step height/round block`, such as `prevote 7/0 a`. */
export function askOf(text: string): EngineAsk {
  return { bytes: text, date: '' }
}

export function read({ bytes }: EngineAsk): ReadAsk {
  const [step, height, round, block] = bytes.split(/[ /]/) as [ShareEntry['step'], string, string, string]
  const hashOf = (text: string) => sha256(Buffer.from(text))
  const place = { step, height: Number(height), round: Number(round) }
  return {
    request: { chain: CHAIN, ...place, content: hashOf(bytes), block: block === 'nil' ? null : hashOf(block) },
    texts: [Buffer.from(bytes)],
  }
}

export function voucherOf(by: NodeId, entry: ShareEntry): string {
  return `${by} ${entry.content} ${entry.token.epoch}`
}

export class Holders {
  readonly schedule = new Schedule()
  readonly nodes: readonly NodeId[]
  readonly threshold: number
  readonly honest: readonly HolderHost[]
  readonly breaches: string[] = []
  readonly blamed = new Set<NodeId>()
  /** What the liar does with a message. */
  onLiar: (from: NodeId, message: ShareMessage) => void = () => {}
  readonly liar: NodeId | null
  /** Of the chain. Null: no engine is in step. */
  height: number | null = 1
  readonly #random: Random
  readonly #delayMs: number
  readonly #arrivals = new Map<string, number>()
  /** The text that is signed in each place. */
  readonly #signed = new Map<string, string>()
  /** The honest holders whose parts of each session the liar has. */
  readonly #parts = new Map<string, Set<NodeId>>()
  #nonces = 0

  constructor(random: Random, count: number, threshold: number, hasLiar: boolean) {
    this.#random = random
    this.#delayMs = random.pick([1, 20, 100])
    this.nodes = Array.from({ length: count }, (_, at) => `n${at + 1}` as NodeId)
    this.threshold = threshold
    this.liar = hasLiar ? random.pick(this.nodes) : null
    const honest = this.nodes.filter((node) => node !== this.liar)
    this.honest = honest.map((node) => ({ node, holder: null, disk: NOTHING, master: null }))
    for (const host of this.honest) this.start(host)
  }

  after(ms: number, run: () => void): void {
    this.schedule.after(ms, run)
  }

  start(host: HolderHost): void {
    let [recorded, syncedAt] = [host.disk, 0]
    const whileUp = (run: () => void) => () => void (host.holder === holder && run())
    const fresh = () => `nonce-${++this.#nonces}`
    const share = symbolicShare(host.node, this, fresh, (what) => this.breaches.push(what))
    const holder: Holder = new Holder(
      {
        self: host.node,
        shares: () => [share],
        master: () => host.master,
        hears: (node) => this.#hostOf(node)?.holder !== null,
        patienceMs: () => PATIENCE_MS,
        hedgeMs: () => 2.5 * this.#delayMs,
        now: () => this.schedule.now as Instant,
        read,
        decided: () => (host.isSyncing === true ? null : this.height),
        send: (to, message) => this.send(host.node, to, message),
        flush: () => {},
        disk: {
          ageMs: () => host.diskAgeMs ?? 0,
          read: () => recorded,
          write: (_, written) => {
            recorded = written
            syncedAt = Math.max(syncedAt, this.schedule.now) + this.#random.between(0, 30)
            this.after(
              syncedAt - this.schedule.now,
              whileUp(() => Object.assign(host, { disk: written })),
            )
          },
          synced: (done) => this.after(Math.max(0, syncedAt - this.schedule.now) + 0.01, whileUp(done)),
        },
        blame: (node, why) => why.includes('is false') && this.blamed.add(node),
      },
      CHAIN,
    )
    host.holder = holder
    const every = (ms: number, run: () => void): void =>
      this.after(
        ms,
        whileUp(() => [run(), every(ms, run)]),
      )
    every(HOLDER_POLL_MS, () => holder.poll())
    every(HOLDER_OFFER_MS, () => holder.broadcastOffers())
    for (const other of this.honest) other.holder?.linkOpened(host.node)
    for (const node of this.nodes) holder.linkOpened(node)
  }

  /** Links keep the order, and end with either process. */
  send(from: NodeId, to: NodeId, message: ShareMessage): void {
    const target = this.#hostOf(to)
    const holder = target?.holder
    const link = `${from} ${to}`
    const at = Math.max(this.#arrivals.get(link) ?? 0, this.schedule.now + this.#random.between(0, this.#delayMs))
    this.#arrivals.set(link, at + 0.001)
    if (target === undefined && message.k === 'parts') this.#leaked(from, message.parts[0]!)
    this.after(at - this.schedule.now, () => {
      if (target === undefined) this.onLiar(from, message)
      else if (target.holder === holder) holder?.onMessage(from, message)
    })
  }

  /** A signature of this text exists. */
  signed(text: string): void {
    const place = text.slice(0, text.lastIndexOf(' '))
    const before = this.#signed.get(place) ?? text
    this.#signed.set(place, before)
    if (before !== text) this.breaches.push(`SH2 one content for each place: ${text} is signed beside ${before}`)
  }

  #leaked(from: NodeId, part: string): void {
    const session = part.slice(part.indexOf('|') + 1)
    const [text, signers] = session.split('|') as [string, string]
    const got = (this.#parts.get(session) ?? new Set()).add(from)
    this.#parts.set(session, got)
    const needed = Object.keys(JSON.parse(signers)) as NodeId[]
    if (needed.length >= this.threshold && needed.every((node) => node === this.liar || got.has(node)))
      this.signed(text)
  }

  #hostOf(node: NodeId): HolderHost | undefined {
    return this.honest.find((host) => host.node === node)
  }
}

/** @param fresh names a new nonce @param breach is told of a nonce that signs again */
export function symbolicShare(
  self: NodeId,
  { nodes, threshold }: Pick<Holders, 'nodes' | 'threshold'>,
  fresh: () => string,
  breach: (what: string) => void,
): Share {
  return {
    split: SPLIT,
    threshold,
    holders: nodes,
    nonce: () => {
      const nonce = {
        commitment: fresh(),
        isUsed: false,
        sign(signers: Signers, text: Uint8Array) {
          if (signers[self] !== nonce.commitment) return null
          if (nonce.isUsed) breach(`SH1 a nonce signs once: ${self} uses ${nonce.commitment} again`)
          nonce.isUsed = true
          return partOf(self, signers, text)
        },
      }
      return nonce
    },
    isCommitment: () => true,
    combine(signers, text, parts) {
      const liars = (Object.keys(signers) as NodeId[]).filter((node) => parts[node] !== partOf(node, signers, text))
      return liars.length === 0 ? { signature: `signed ${Buffer.from(text)}` } : { liars }
    },
    isSignature: (signature, text) => signature === `signed ${Buffer.from(text)}`,
    vouch: (entry) => voucherOf(self, entry),
    isVouched: ({ entry, by, voucher }) => voucher === voucherOf(by, entry),
  }
}

export function partOf(node: NodeId, signers: Signers, text: Uint8Array): string {
  return `${node}|${Buffer.from(text)}|${JSON.stringify(signers)}`
}
