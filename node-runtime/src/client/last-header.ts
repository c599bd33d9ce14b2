/** Many reads of one state need the same header. It is fetched and verified once, until the client learns of other keys or members. */

import type { DecidedHeader, OpenedHeader } from '@baton/shared/core/chain/proofs/decided-header'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import { stringify } from '../api/answer.ts'
import { openHeader } from '../api/open-header.ts'

/** @internal */
export class LastHeader {
  #last: { readonly text: string; readonly opened: Promise<OpenedHeader>; height?: number } | null = null

  /** As a node would answer. Null unless it is verified. */
  at(height: number): unknown {
    return this.#last?.height === height ? JSON.parse(this.#last.text) : null
  }

  /** @throws as `openHeader` */
  readonly open = async (trust: BookTrust, said: DecidedHeader): Promise<OpenedHeader> => {
    const text = stringify(said)
    if (this.#last?.text !== text) this.#last = { text, opened: openHeader(trust, said) }
    const last = this.#last
    const opened = await last.opened
    last.height = opened.header.height
    return opened
  }
}
