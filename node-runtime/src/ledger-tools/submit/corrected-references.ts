/** CLI21: lines that were sent have left the file, so it is a new list or a corrected one. This finds a payment whose reference was corrected. */

import type { PublicKey } from '@baton/shared/base/ids'
import type { AnyAction } from '../../client/action.ts'
import { type InputLine, nameOf } from '../input/input-line.ts'
import type { Counts } from './counts.ts'
import { actionsIn, digestOf, plainReferences, proposedIn, withoutReferences } from './line-digest.ts'
import type { Plan } from './plan.ts'
import { readLine } from './prepare-line.ts'
import type { Progress } from './progress.ts'
import { contentOf } from './progress-entries.ts'
import type { Terminal } from './terminal.ts'

export interface Changed {
  readonly plan: Plan
  readonly progress: Progress
  /** How many lines that were sent have left the file. */
  readonly gone: number
  readonly signer: PublicKey | null
  readonly terminal: Terminal
  readonly lines: () => AsyncIterable<InputLine>
}

/** A payment that was sent, and has left the file. */
interface GonePayment {
  readonly reference: string
  /** The lines that were sent between the same two complete runs as this one, and whether any of them is still in the file. */
  readonly list: { isEdit: boolean; lines: number }
}

/** Asks before a payment is made again under a corrected reference. */
export async function confirmCorrectedReferences(changed: Changed): Promise<void> {
  const { plan, progress, signer, terminal } = changed
  if (changed.gone === 0 || plan.referenced.total === 0) return
  const sent = progress.taken()
  if (plan.lines.missingIn(sent) === 0) return
  const paid = gonePayments(changed, sent)
  for await (const line of paid.size === 0 ? [] : changed.lines()) {
    const content = readLine(line)
    if (!content.ok || sent.take(digestOf(content.value, signer))) continue
    for (const { bare, reference } of referencedIn(actionsIn(content.value), signer)) {
      const gone = paid.get(bare)
      if (gone === undefined || !isCorrection(gone, reference)) continue
      const how = reference === gone.reference ? 'only spelled differently' : 'different'
      return terminal.confirm(
        `this would repeat payments that ${progress.file} shows as sent, with references that were ${how}, first in ${nameOf(line)}`,
        'restore the references as they were. If they are new payments, add --yes',
      )
    }
  }
}

/** A new list may well pay the same amounts as the last one, as salaries do. But a file of one line may have been cut off in its reference. */
function isCorrection({ reference: before, list }: GonePayment, now: string): boolean {
  return list.isEdit || now === before || (list.lines === 1 && now.startsWith(before))
}

/** By their digests without a reference. A transaction of format 1 has no references. */
function gonePayments({ plan, progress, signer }: Changed, sent: Counts): ReadonlyMap<string, GonePayment> {
  const paid = new Map<string, GonePayment>()
  let list = { isEdit: false, lines: 0 }
  for (const entry of progress.entries()) {
    if ('complete' in entry && entry.complete) list = { isEdit: false, lines: 0 }
    if (!('sent' in entry)) continue
    // A file has no actions of members.
    const all = contentOf(entry).actions as readonly AnyAction[]
    for (const [at, digest] of entry.lines.entries()) {
      if (sent.of(digest) === 0) continue
      const isGone = plan.lines.of(digest) === 0
      // A transaction has one line, or one action for each line.
      const actions = entry.lines.length === 1 ? all : all.slice(at, at + 1)
      list.lines += 1
      list.isEdit ||= !isGone
      for (const { bare, reference } of isGone ? referencedIn(actions, signer) : []) paid.set(bare, { reference, list })
    }
  }
  return paid
}

function referencedIn(actions: readonly AnyAction[], signer: PublicKey | null) {
  const references = plainReferences(actions.flatMap(proposedIn))
  if (references.length === 0) return []
  return [
    { bare: digestOf({ kind: 'actions', actions: withoutReferences(actions) }, signer), reference: `${references}` },
  ]
}
