/**
 * SH2: the durable record of what one holder has agreed to sign. It applies the same rules against double signing as
 * the cluster's log (SG1, SG2), but trusts neither that log nor the master.
 */

import { type Hash, type NodeId, sameToken } from '../../../../base/ids.ts'
import type { ShareEntry, ShareMessageOf, Vouched } from '../../../../formats/share-messages.ts'
import { comparePlaces, signRules } from '../sign-rules.ts'
import { Heights } from './heights.ts'
import type { Recorded, SharePorts } from './ports.ts'

/** The record ignores timestamps: two votes that differ only in their timestamps are not double signing. */
const NO_DATE = new Uint8Array(0)

export class ShareRecord {
  readonly #ports: SharePorts
  /** The chain id of the entry that was stored last; at first, the chain id of the node's engine. */
  #chain: string | null
  readonly #heights: Heights
  /** The holders that have sent an offer since this process started. */
  readonly #offerSeenFrom = new Set<NodeId>()

  constructor(ports: SharePorts, chain: string | null) {
    this.#ports = ports
    this.#chain = chain
    this.#heights = new Heights(ports)
  }

  last(chain = this.#chain): Vouched | null {
    return chain === null ? null : (this.#ports.disk.read(chain)?.last ?? null)
  }

  /** Why this holder must not help to sign the entry; null if it may. */
  objection(entry: ShareEntry): string | null {
    const recorded = this.#ports.disk.read(entry.chain)
    if (recorded === null) return 'its engine is not set up for that chain, or its record is damaged'
    if (entry.height > this.#heights.ceiling(entry.chain)) return `its own engine is far below height ${entry.height}`
    if (entry.height < this.#heights.floor(entry.chain)) return `height ${entry.height} is long decided`
    if (isClosed(recorded, entry)) return `something else may be signed already at height ${entry.height}`
    const decision = applySignRules(recorded, entry)
    return 'why' in decision ? decision.why : null
  }

  /**
   * Stores the entry if it is above the last entry. It does so even if the entry conflicts with the lock, because
   * another holder may have signed it. An entry comes with a voucher: one node's signature that it has agreed to the
   * entry. If another node vouches for the last entry again, the newer voucher replaces the stored one.
   */
  store(vouched: Vouched): void {
    const { disk, blame } = this.#ports
    const { entry } = vouched
    const recorded = disk.read(entry.chain)
    if (recorded === null || entry.height > this.#heights.ceiling(entry.chain)) return
    this.#chain = entry.chain
    const { last } = recorded
    if (last?.by === vouched.by && isEquivocation(last.entry, entry))
      blame(last.by, 'it has asked for two contents in one step')
    if (last !== null && (rulesOut(last.entry, entry) || (last.by === vouched.by && !rulesOut(entry, last.entry))))
      return
    const decision = applySignRules(recorded, entry)
    const lock = decision.kind === 'sign' ? decision.state.lock : recorded.lock
    disk.write(entry.chain, { ...recorded, last: vouched, lock })
  }

  /**
   * Stores an entry that another holder has relayed. The entry needs the voucher of a third node, so that one dishonest
   * holder cannot put entries into this record.
   */
  storeRelayed(from: NodeId, vouched: Vouched | null): void {
    if (vouched === null || vouched.by === this.#ports.self) return
    const last = this.last(vouched.entry.chain)?.entry
    if ((last !== undefined && !rulesOut(vouched.entry, last)) || !this.isVouchedByOther(from, vouched)) return
    if (last !== undefined && rulesOut(last, vouched.entry)) this.#close(vouched.entry, null)
    this.store(vouched)
  }

  /**
   * Takes in the last entry that another holder reports in its offer. This node's disk may have been restored from a
   * snapshot. So the first offer of each holder since the start is binding at any height, and even if the voucher is
   * this node's own.
   */
  onOffer(from: NodeId, { last, isContested, tip }: ShareMessageOf<'offer'>): void {
    this.#heights.onClaim(from, tip)
    if (!this.#offerSeenFrom.has(from) && last !== null && this.isVouchedByOther(from, last))
      this.#close(last.entry, isContested === true ? null : last.entry.content)
    // A record that cannot be read has not taken the offer in.
    if (last === null || this.#ports.disk.read(last.entry.chain) !== null) this.#offerSeenFrom.add(from)
    this.storeRelayed(from, last)
  }

  /** The fields that describe this record in an offer to another holder. */
  offerFields(): Pick<ShareMessageOf<'offer'>, 'last' | 'isContested' | 'tip'> {
    const last = this.last()
    const isContested = last !== null && isClosed(this.#ports.disk.read(last.entry.chain)!, last.entry)
    return { last, isContested, tip: this.#chain === null ? undefined : this.#heights.readTip(this.#chain) }
  }

  /** Whether the entry has a valid voucher from another node than its sender, `from`. */
  isVouchedByOther(from: NodeId, vouched: Vouched): boolean {
    return vouched.by !== from && this.#ports.shares().some((share) => share.isVouched(vouched))
  }

  /**
   * Forbids signing at or below the entry's height, round and step, apart from the content `except` at exactly that
   * point.
   */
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

/**
 * Whether a holder whose last entry is `known` may have signed something that conflicts with `wanted`: `known` is
 * later, or has other content at the same height, round and step.
 */
export function rulesOut(known: ShareEntry, wanted: ShareEntry): boolean {
  const order = comparePlaces(known, wanted)
  return known.chain === wanted.chain && (order > 0 || (order === 0 && known.content !== wanted.content))
}

function isEquivocation(a: ShareEntry, b: ShareEntry): boolean {
  return comparePlaces(a, b) === 0 && sameToken(a.token, b.token) && a.content !== b.content
}

function applySignRules({ last, lock }: Recorded, entry: ShareEntry) {
  const state = { last: last && { ...last.entry, date: NO_DATE }, lock, lost: false }
  return signRules(state, { ...entry, date: NO_DATE }, entry.token)
}
