/** What a file asks for, read before anything is sent. */
import type { InputLine } from '../../../input/input-line.ts'
import { Counts } from './counts.ts'
import { actionsIn, digestOf, digestWithoutReferences, isPayment } from './line-digest.ts'
import { readLine } from './prepare-line.ts'

export interface Plan {
  /** The digests of all lines that can be submitted. */
  readonly lines: Counts
  /** Those of payments without a reference. */
  readonly payments: Counts
  /** Payments with a reference, by the digest that they would have without it. */
  readonly referenced: Counts
  /** The highest sequence number of each transfer. */
  readonly sequences: ReadonlyMap<string, number>
  /** The first line that needs a key. */
  readonly unsigned: InputLine | null
}

export async function planOf(input: AsyncIterable<InputLine>): Promise<Plan> {
  const [lines, payments, referenced] = [new Counts(), new Counts(), new Counts()]
  const sequences = new Map<string, number>()
  let unsigned: InputLine | null = null
  for await (const line of input) {
    const content = readLine(line)
    if (!content.ok) continue
    const digest = digestOf(content.value)
    lines.add(digest)
    const actions = actionsIn(content.value)
    const [first] = actions
    if (first !== undefined) unsigned ??= line
    if (!actions.some(isPayment)) continue
    const bare = digestWithoutReferences(actions)
    if (bare === null) payments.add(digest)
    else referenced.add(bare)
    if (first?.kind === 'transfer') sequences.set(digest, Math.max(first.sequence, sequences.get(digest) ?? 0))
  }
  return { lines, payments, referenced, sequences, unsigned }
}
