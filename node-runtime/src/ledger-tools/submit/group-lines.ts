/** Puts lines that write different records, and payments, into one transaction. */
import { LIMITS } from '@baton/shared/base/limits'
import { isToSeal } from '../../client/action.ts'
import { sealedBytes } from '../../client/sealed/envelope.ts'
import { actionsIn, type ReadyLine } from './line-digest.ts'
import { ordersOf } from './prepare-line.ts'

/** The lines of one transaction. */
export type LineGroup = readonly ReadyLine[]

/** What a transaction has beside its actions: names, hashes, a nonce, the signature. */
const ENVELOPE_BYTES = 512
/** What an action has beside its texts and keys. */
const ACTION_BYTES = 24
const KEY_BYTES = 34

export class LineGroups {
  /** Lines in one transaction. */
  readonly #most: number
  #lines: ReadyLine[] = []
  #bytes = ENVELOPE_BYTES
  /** What the lines of the open group depend on. */
  readonly #orders = new Set<string>()

  constructor(most: number) {
    this.#most = Math.min(most, LIMITS.transactionActions)
  }

  /** Returns the groups that are complete, in the order in which they are to be sent. */
  add(ready: ReadyLine): readonly LineGroup[] {
    const bytes = bytesInGroup(ready)
    const isBehind = ordersOf(ready).some((order) => this.#orders.has(order))
    if (bytes === null) return [...(isBehind ? this.takeOpen() : []), [ready]]
    // A payment may follow another in one transaction, but no record can be written twice in it.
    const isSecondWrite = isBehind && actionsIn(ready.content)[0]?.kind === 'put'
    const before = isSecondWrite || this.#bytes + bytes > LIMITS.transactionBytes ? this.takeOpen() : []
    this.#lines.push(ready)
    this.#bytes += bytes
    for (const order of ordersOf(ready)) this.#orders.add(order)
    return this.#lines.length >= this.#most ? [...before, ...this.takeOpen()] : before
  }

  /** The group that could still get more lines. */
  takeOpen(): readonly LineGroup[] {
    const lines = this.#lines
    this.#lines = []
    this.#bytes = ENVELOPE_BYTES
    this.#orders.clear()
    return lines.length === 0 ? [] : [lines]
  }
}

/** Null for a line that gets a transaction of its own. */
function bytesInGroup({ content }: ReadyLine): number | null {
  const [action, ...others] = actionsIn(content)
  if (action === undefined || others.length > 0) return null
  const texts = (...all: readonly (string | undefined)[]) => Buffer.byteLength(all.join('')) + ACTION_BYTES
  if (isToSeal(action)) return texts(action.key) + sealedBytes(action.key, action.value, action.readers)
  if (action.kind === 'put') return texts(action.key, action.value)
  if (action.kind !== 'pay' && action.kind !== 'issue' && action.kind !== 'redeem') return null
  return texts(action.asset, action.reference) + KEY_BYTES * ['to', 'from'].filter((field) => field in action).length
}
