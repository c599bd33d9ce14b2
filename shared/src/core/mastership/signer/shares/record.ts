/** SH2: what one holder has agreed to. It follows the rules of the cluster's log (SG1, SG2), but trusts neither that log nor its master. */

import { type Hash, type Instant, type NodeId, sameToken } from '../../../../base/ids.ts'
import type { ShareEntry, ShareMessageOf, Vouched } from '../../../../formats/share-messages.ts'
import { comparePlaces, signRules } from '../sign-rules.ts'
import type { Recorded, SharePorts } from './ports.ts'

/** Two votes that differ only in their dates are no offence. */
const NO_DATE = new Uint8Array(0)
/** An entry for a far height would silence the validator until then. No chain is taken to be faster than this. */
const AHEAD = { heights: 100, blockMsLeast: 100 } as const

export class ShareRecord {
  readonly #ports: SharePorts
  /** Of the entry that was taken last. */
  #chain: string | null
  /** By chain: the last height that this process has known it to have. */
  readonly #reached = new Map<string, { readonly height: number; readonly at: Instant }>()
  /** The holders from which this process has had an offer. */
  readonly #met = new Set<NodeId>()

  constructor(ports: SharePorts, chain: string | null) {
    this.#ports = ports
    this.#chain = chain
  }

  last(chain = this.#chain): Vouched | null {
    return chain === null ? null : (this.#ports.disk.read(chain)?.last ?? null)
  }

  /** The highest height that the chain can be at. Call it regularly, so that it knows when the engine was last in step. */
  ceiling(chain = this.#chain): number {
    if (chain === null) return 0
    const { decided, now } = this.#ports
    const seen = decided(chain)
    // A chain need not begin at 1.
    if (seen === 0) return Number.POSITIVE_INFINITY
    const height = seen ?? (this.#reached.has(chain) ? undefined : this.last(chain)?.entry.height)
    if (height !== undefined) this.#reached.set(chain, { height, at: now() })
    const reached = this.#reached.get(chain)
    return reached === undefined ? 0 : reached.height + AHEAD.heights + (now() - reached.at) / AHEAD.blockMsLeast
  }

  /** Why this holder must not help to sign the entry; null if it may. */
  objection(entry: ShareEntry): string | null {
    const recorded = this.#ports.disk.read(entry.chain)
    if (recorded === null) return 'its engine is not set up for that chain'
    if (entry.height > this.ceiling(entry.chain)) return `its own engine is far below height ${entry.height}`
    if (isClosed(recorded, entry)) return `something else may be signed already at height ${entry.height}`
    const ruling = judge(recorded, entry)
    return 'why' in ruling ? ruling.why : null
  }

  /** Keeps the entry if it is above the last one, also against the lock: another holder may have signed it. The last one gets the newer voucher. */
  take(vouched: Vouched): void {
    const { disk, blame } = this.#ports
    const { entry } = vouched
    const recorded = disk.read(entry.chain)
    if (recorded === null || entry.height > this.ceiling(entry.chain)) return
    this.#chain = entry.chain
    const { last } = recorded
    if (last?.by === vouched.by && isTwin(last.entry, entry))
      blame(last.by, 'it has asked for two contents in one step')
    if (last !== null && (rulesOut(last.entry, entry) || (last.by === vouched.by && !rulesOut(entry, last.entry))))
      return
    const ruling = judge(recorded, entry)
    const lock = ruling.kind === 'sign' ? ruling.state.lock : recorded.lock
    disk.write(entry.chain, { ...recorded, last: vouched, lock })
  }

  /** An entry that a node passes on. It counts only on the word of a third node, so that no liar can fill this record. */
  hear(from: NodeId, vouched: Vouched | null): void {
    if (vouched === null || vouched.by === this.#ports.self) return
    const last = this.last(vouched.entry.chain)?.entry
    if ((last !== undefined && !rulesOut(vouched.entry, last)) || !this.isProven(from, vouched)) return
    if (last !== undefined && rulesOut(last, vouched.entry)) this.#close(vouched.entry, null)
    this.take(vouched)
  }

  /** This process may have an old disk, so the first offer of a holder also counts with the voucher of this node, and at any height. */
  hearOffer(from: NodeId, { last, isContested }: ShareMessageOf<'offer'>): void {
    if (!this.#met.has(from) && last !== null && this.isProven(from, last))
      this.#close(last.entry, isContested === true ? null : last.entry.content)
    this.#met.add(from)
    this.hear(from, last)
  }

  /** What an offer says of this record. */
  shown(): Pick<ShareMessageOf<'offer'>, 'last' | 'isContested'> {
    const last = this.last()
    return { last, isContested: last !== null && isClosed(this.#ports.disk.read(last.entry.chain)!, last.entry) }
  }

  isProven(from: NodeId, vouched: Vouched): boolean {
    return vouched.by !== from && this.#ports.shares().some((share) => share.isVouched(vouched))
  }

  #close(entry: ShareEntry, except: Hash | null): void {
    const { chain, height, round, step } = entry
    const recorded = this.#ports.disk.read(chain)
    if (recorded === null) return
    const { closed } = recorded
    const order = closed === undefined ? 1 : comparePlaces(entry, closed)
    if (order < 0 || (order === 0 && [null, except].includes(closed!.except))) return
    this.#ports.disk.write(chain, { ...recorded, closed: { height, round, step, except: order > 0 ? except : null } })
  }
}

function isClosed({ closed }: Recorded, entry: ShareEntry): boolean {
  const order = closed === undefined ? 1 : comparePlaces(entry, closed)
  return order < 0 || (order === 0 && entry.content !== closed!.except)
}

/** Whether a holder whose last entry is `known` may have signed something else in the place of `wanted`. */
export function rulesOut(known: ShareEntry, wanted: ShareEntry): boolean {
  const order = comparePlaces(known, wanted)
  return known.chain === wanted.chain && (order > 0 || (order === 0 && known.content !== wanted.content))
}

function isTwin(a: ShareEntry, b: ShareEntry): boolean {
  return comparePlaces(a, b) === 0 && sameToken(a.token, b.token) && a.content !== b.content
}

function judge({ last, lock }: Recorded, entry: ShareEntry) {
  const state = { last: last && { ...last.entry, date: NO_DATE }, lock, lost: false }
  return signRules(state, { ...entry, date: NO_DATE }, entry.token)
}
