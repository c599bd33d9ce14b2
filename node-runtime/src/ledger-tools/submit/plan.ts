/** What a file asks for, read before anything is sent. */

import { createHash } from 'node:crypto'
import type { PublicKey } from '@baton/shared/base/ids'
import type { Result } from '@baton/shared/base/result'
import { isToSeal, sealsIn } from '../../client/action.ts'
import type { InputLine } from '../input/input-line.ts'
import { shortDigest } from '../input/table/key-doubts.ts'
import { Counts } from './counts.ts'
import { actionsIn, digestOf, isPayment, plainReferences, proposedIn, withoutReferences } from './line-digest.ts'
import { Listed } from './listed.ts'
import type { PaymentChecks } from './payment-checks.ts'
import { type LineContent, readLine } from './prepare-line.ts'

/** A payment with a reference. Numbers take less memory than texts. */
export interface Spelling {
  readonly line: number
  readonly digest: bigint
  /** The same for equal payments whose references are only spelled differently. */
  readonly look: number
}

const DOUBTS_TOLD = 5

export interface Plan {
  /** The number of lines, also of wrong ones. */
  readonly total: number
  readonly doubted: Listed<InputLine>
  /** The digests of all lines that can be submitted. */
  readonly lines: Counts
  /** Those of payments without a reference. */
  readonly payments: Counts
  /** Payments with a reference, by the digest that they would have without it. */
  readonly referenced: Counts
  readonly spellings: readonly Spelling[]
  /** The lines whose payment and reference an earlier line has too. */
  readonly duplicates: readonly number[]
  /** The highest sequence number of each transfer. */
  readonly sequences: ReadonlyMap<string, number>
  /** For whom lines are sealed. */
  readonly readers: ReadonlySet<string>
  /** The keys of the first and the last record that is not sealed. */
  readonly plain: readonly string[]
  readonly writesRecords: boolean
  /** The hash of the digests of `lines`, in the order of the file. */
  readonly list: string
  /** The first line that needs a key. */
  readonly unsigned: InputLine | null
}

/** @param onLine gets each line, and then again each that is refused for what only the whole input shows */
export async function planOf(
  input: AsyncIterable<InputLine>,
  signer: PublicKey | null,
  checks: PaymentChecks,
  onLine?: (line: InputLine, content: Result<LineContent> | null) => void,
): Promise<Plan> {
  const [lines, payments, referenced] = [new Counts(), new Counts(), new Counts()]
  const sequences = new Map<string, number>()
  const spellings: Spelling[] = []
  const duplicates: number[] = []
  const readers = new Set<string>()
  let unsigned: InputLine | null = null
  const doubted = new Listed<InputLine>(DOUBTS_TOLD)
  let total = 0
  let writesRecords = false
  const list = createHash('sha256')
  let plain: readonly string[] = []
  if (signer !== null) checks.knows(signer)
  for await (const line of input) {
    total += 1
    if (line.doubt !== undefined) doubted.add(line)
    const content = readLine(line)
    checks.take(line, content)
    onLine?.(line, content)
    if (!content.ok) continue
    const digest = digestOf(content.value, signer)
    lines.add(digest)
    list.update(digest)
    const actions = actionsIn(content.value)
    const [first] = actions
    if (first !== undefined) unsigned ??= line
    for (const reader of sealsIn(actions).flatMap((one) => one.readers)) readers.add(reader)
    for (const one of actions.flatMap(proposedIn))
      if (one.kind === 'put' && one.value !== '' && !isToSeal(one)) plain = [plain[0] ?? one.key, one.key]
    writesRecords ||= actions.some(({ kind }) => kind === 'put')
    if (!actions.some(isPayment)) continue
    const references = plainReferences(actions.flatMap(proposedIn))
    if (references.length === 0) payments.add(digest)
    else {
      const bare = digestOf({ kind: 'actions', actions: withoutReferences(actions) }, signer)
      referenced.add(bare)
      if (lines.of(digest) > 1) duplicates.push(line.number)
      spellings.push({ line: line.number, digest: BigInt(`0x${digest}`), look: shortDigest(`${bare}${references}`) })
    }
    if (first?.kind === 'transfer') sequences.set(digest, Math.max(first.sequence, sequences.get(digest) ?? 0))
  }
  for (const line of await checks.refusedAtEnd(duplicates)) {
    doubted.add(line)
    onLine?.(line, null)
  }
  return {
    total,
    doubted,
    plain,
    lines,
    payments,
    referenced,
    spellings,
    duplicates,
    sequences,
    readers,
    writesRecords,
    list: list.digest('hex'),
    unsigned,
  }
}
