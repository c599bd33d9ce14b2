/** SH2: what one holder has agreed to. It follows the rules of the cluster's log (SG1, SG2), but trusts neither that log nor its master. */

import { type NodeId, sameToken } from '../../../../base/ids.ts'
import type { ShareEntry, Vouched } from '../../../../formats/share-messages.ts'
import { comparePlaces, signRules } from '../sign-rules.ts'
import type { Recorded, SharePorts } from './ports.ts'

/** Two votes that differ only in their dates are no offence. */
const NO_DATE = new Uint8Array(0)

export class ShareRecord {
  readonly #ports: SharePorts
  /** Of the entry that was taken last. */
  #chain: string | null

  constructor(ports: SharePorts, chain: string | null) {
    this.#ports = ports
    this.#chain = chain
  }

  last(chain = this.#chain): Vouched | null {
    return chain === null ? null : (this.#ports.disk.read(chain)?.last ?? null)
  }

  /** Why this holder must not help to sign the entry; null if it may. */
  objection(entry: ShareEntry): string | null {
    const recorded = this.#ports.disk.read(entry.chain)
    if (recorded === null) return 'its engine is not set up for that chain'
    const ruling = judge(recorded, entry)
    return 'why' in ruling ? ruling.why : null
  }

  /** Keeps the entry if it is above the last one, also against the lock: another holder may have signed it. */
  take(vouched: Vouched): void {
    const { disk, blame } = this.#ports
    const { entry } = vouched
    const recorded = disk.read(entry.chain)
    if (recorded === null) return
    this.#chain = entry.chain
    const { last } = recorded
    if (last?.by === vouched.by && isTwin(last.entry, entry))
      blame(last.by, 'it has asked for two contents in one step')
    if (last !== null && comparePlaces(entry, last.entry) <= 0) return
    const ruling = judge(recorded, entry)
    disk.write(entry.chain, { last: vouched, lock: ruling.kind === 'sign' ? ruling.state.lock : recorded.lock })
  }

  /** An entry that a node passes on. It counts only on the word of a third node, so that no liar can fill this record. */
  hear(from: NodeId, vouched: Vouched | null): void {
    if (vouched === null || vouched.by === this.#ports.self) return
    const last = this.last(vouched.entry.chain)?.entry
    const isNews = last === undefined || comparePlaces(vouched.entry, last) > 0 || isTwin(last, vouched.entry)
    if (isNews && this.isProven(from, vouched)) this.take(vouched)
  }

  isProven(from: NodeId, vouched: Vouched): boolean {
    const share = this.#ports.shares().find(({ split }) => split === vouched.split)
    return vouched.by !== from && share?.isVouched(vouched) === true
  }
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
