/** Puts lines that do not depend on each other into one transaction. */
import { LIMITS } from '@baton/shared/limits'
import type { InputLine } from '../../../input/input-line.ts'
import { type LineContent, ordersOf } from './prepare-line.ts'
import type { Sent } from './sent-lines.ts'

export interface ReadyLine {
  readonly line: InputLine
  readonly content: LineContent
}

/** The lines of one transaction. `sent`: an earlier run has sent exactly these lines in it. */
export interface LineGroup {
  readonly lines: readonly ReadyLine[]
  readonly sent: Sent | null
}

/** What a transaction has beside its actions: names, hashes, a nonce, the signature. */
const ENVELOPE_BYTES = 512
/** What an action has beside the text of its key and its value. */
const ACTION_BYTES = 24

export class LineGroups {
  /** Lines in one transaction. */
  readonly #most: number
  #lines: ReadyLine[] = []
  #bytes = ENVELOPE_BYTES
  /** Records that the open group writes. */
  readonly #records = new Set<string>()
  /** Lines of transactions that an earlier run has sent, until they are complete. */
  readonly #again = new Map<string, ReadyLine[]>()

  constructor(most: number) {
    this.#most = Math.min(most, LIMITS.transactionActions)
  }

  /** Returns the groups that are complete, in the order in which they are to be sent. */
  add(ready: ReadyLine, sent: Sent | null): readonly LineGroup[] {
    if (sent !== null) return this.#addAgain(ready, sent)
    const bytes = bytesInGroup(ready.content)
    const isFull = this.#bytes + (bytes ?? 0) > LIMITS.transactionBytes || this.#lines.length >= this.#most
    const isBehind = ordersOf(ready).some((order) => this.#records.has(order))
    const before = isBehind || (bytes !== null && isFull) ? this.takeOpen() : []
    if (bytes === null) return [...before, { lines: [ready], sent: null }]
    this.#lines.push(ready)
    this.#bytes += bytes
    for (const order of ordersOf(ready)) this.#records.add(order)
    return this.#lines.length >= this.#most ? [...before, ...this.takeOpen()] : before
  }

  /** The group that could still get more lines. */
  takeOpen(): readonly LineGroup[] {
    const lines = this.#lines
    this.#lines = []
    this.#bytes = ENVELOPE_BYTES
    this.#records.clear()
    return lines.length === 0 ? [] : [{ lines, sent: null }]
  }

  /** A line of a transaction that an earlier run has sent, when others of its lines are missing in the input. */
  get incomplete(): InputLine | null {
    const [lines] = this.#again.values()
    return lines?.[0]?.line ?? null
  }

  #addAgain(ready: ReadyLine, sent: Sent): readonly LineGroup[] {
    const lines = [...(this.#again.get(sent.id) ?? []), ready]
    this.#again.set(sent.id, lines)
    if (lines.length < sent.lines) return []
    this.#again.delete(sent.id)
    return [{ lines, sent }]
  }
}

/** Null for a line that gets a transaction of its own. */
function bytesInGroup(content: LineContent): number | null {
  if (content.kind === 'signed') return null
  const [action, ...others] = content.actions
  if (action?.kind !== 'put' || others.length > 0) return null
  return Buffer.byteLength(action.key) + Buffer.byteLength(action.value) + ACTION_BYTES
}
