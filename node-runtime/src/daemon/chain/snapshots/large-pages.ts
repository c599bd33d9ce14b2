/** HI5: a page that does not fit one frame is announced by its length, and the peer then asks for it piece by piece. */
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { decodeFields } from '@baton/shared/base/codec/decode-fields'
import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'

/** Leaves room for the envelope of the message. */
const WHOLE_PAGE_BYTES = LIMITS.peerFrameBytes - 1_024
/** Two blocks with the receipts of one, and a frame for what proves them. */
export const LARGE_PAGE_BYTES =
  2 * LIMITS.blockBytes + LIMITS.blockTransactions * LIMITS.receiptBytes + LIMITS.peerFrameBytes
const ANNOUNCEMENT_BYTES = 10
const NOTHING = new Uint8Array(0)

/** The length of the page that these bytes announce; null when they are a page themselves. */
export function announcedIn(bytes: Uint8Array): number | null {
  if (bytes.length > ANNOUNCEMENT_BYTES) return null
  const length = decodeFields(bytes, (fields) => fields.count())
  return length.ok ? length.value : null
}

export class LargePages {
  /** By peer and request, the oldest first. */
  readonly #kept = new Map<string, { readonly page: Uint8Array; readonly timer: NodeJS.Timeout }>()

  /** What answers the request: the page, or its announcement. */
  answerWith(to: NodeId, request: number, page: Uint8Array): Uint8Array {
    if (page.length <= WHOLE_PAGE_BYTES) return page
    const key = `${to}/${request}`
    this.#forget(key)
    if (this.#kept.size >= LIMITS.largePages) this.#forget(this.#kept.keys().next().value!)
    this.#kept.set(key, { page, timer: setTimeout(() => this.#forget(key), LIMITS.stateIdleMs).unref() })
    return encodeCanonical([page.length])
  }

  /** Empty when the page is not kept any more. @param request the one that was answered with the announcement */
  piece(to: NodeId, request: number, offset: number): Uint8Array {
    const key = `${to}/${request}`
    const kept = this.#kept.get(key)
    if (kept === undefined) return NOTHING
    const end = offset + LIMITS.statePageBytes
    if (end < kept.page.length) kept.timer.refresh()
    else this.#forget(key)
    return kept.page.subarray(offset, end)
  }

  stop(): void {
    for (const key of this.#kept.keys()) this.#forget(key)
  }

  #forget(key: string): void {
    clearTimeout(this.#kept.get(key)?.timer)
    this.#kept.delete(key)
  }
}
