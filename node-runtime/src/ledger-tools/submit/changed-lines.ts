/** CLI21: lines that were executed have left the file, so it is a new list or a corrected one. This finds the lines for which that makes a difference. */

import { toUtf8 } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { PublicKey } from '@baton/shared/base/ids'
import { hasReference } from '@baton/shared/core/ledger/owned/references'
import type { AnyAction } from '../../client/action.ts'
import { type InputLine, nameOf } from '../input/input-line.ts'
import { Counts } from './counts.ts'
import { actionsIn, digestOf, plainReferences, proposedIn, withoutReferences } from './line-digest.ts'
import type { Plan } from './plan.ts'
import { readLine } from './prepare-line.ts'
import type { Progress } from './progress.ts'
import { contentOf } from './progress-entries.ts'
import type { Terminal } from './terminal.ts'

interface Changed {
  readonly plan: Plan
  readonly progress: Progress
  readonly signer: PublicKey | null
  readonly terminal: Terminal
  readonly lines: () => AsyncIterable<InputLine>
}

/** A payment that has left the file. Its list ends with a complete run. `isEdit`: other lines of that list are still there. */
interface GonePayment {
  readonly reference: string
  readonly list: { isEdit: boolean; lines: number }
}

/** Asks before a payment is made again under a corrected reference, and before a `put` is skipped whose record another line has written since. */
export async function confirmChangedLines(changed: Changed): Promise<void> {
  const { plan, progress, signer, terminal } = changed
  const sent = progress.taken()
  if (sent.missingIn(plan.lines) === 0) return
  const { paid, overwritten } = goneIn(changed, sent)
  /** By record: the line that writes it last, and would be skipped. */
  const outdated = new Map<string, string>()
  let repeat: string | null = null
  for await (const line of changed.lines()) {
    const content = readLine(line)
    if (!content.ok) continue
    const isSkipped = sent.take(digestOf(content.value, signer))
    const actions = actionsIn(content.value)
    for (const action of actions) {
      if (action.kind !== 'put') continue
      const record = digestOfKey(action.key)
      if (!isSkipped) {
        overwritten.add(record)
        outdated.delete(action.key)
      }
      // The ledger would not execute a line with a version or a reference again.
      else if (overwritten.of(record) > 0 && action.ifVersion === undefined && !actions.some(hasReference))
        outdated.set(action.key, nameOf(line))
    }
    for (const { bare, reference } of isSkipped || paid.size === 0 ? [] : referencedIn(actions, signer)) {
      const gone = paid.get(bare)
      if (gone !== undefined && isCorrection(gone, reference))
        repeat ??= `${reference === gone.reference ? 'only spelled differently' : 'different'}, first in ${nameOf(line)}`
    }
  }
  if (repeat !== null)
    await terminal.confirm(
      `this would repeat payments that ${progress.file} shows as sent, with references that were ${repeat}`,
      'restore the references as they were. If they are new payments, add --yes',
    )
  const [[key, line] = []] = outdated
  if (line !== undefined)
    await terminal.confirm(
      `${line} would be skipped, because ${progress.file} shows it as executed. But the record ${JSON.stringify(key)} would end with the value of another line`,
      'if this is a new list, add --restart, which executes every line. To skip the line, add --yes',
      'skip',
    )
}

/** A new list may well pay the same amounts as the last one, as salaries do. But a file of one line may have been cut off in its reference. */
function isCorrection({ reference: before, list }: GonePayment, now: string): boolean {
  return list.isEdit || now === before || (list.lines === 1 && now.startsWith(before))
}

/** The payments that have left the file, by their digests without a reference, and the records whose last writer has left it. */
function goneIn({ plan, progress, signer }: Changed, sent: Counts) {
  const paid = new Map<string, GonePayment>()
  const overwritten = new Counts()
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
      for (const action of actions) {
        if (action.kind !== 'put') continue
        const record = digestOfKey(action.key)
        overwritten.take(record)
        if (isGone) overwritten.add(record)
      }
      for (const { bare, reference } of isGone ? referencedIn(actions, signer) : []) paid.set(bare, { reference, list })
    }
  }
  return { paid, overwritten }
}

function referencedIn(actions: readonly AnyAction[], signer: PublicKey | null) {
  const references = plainReferences(actions.flatMap(proposedIn))
  if (references.length === 0) return []
  return [
    { bare: digestOf({ kind: 'actions', actions: withoutReferences(actions) }, signer), reference: `${references}` },
  ]
}

function digestOfKey(key: string): string {
  return sha256(toUtf8(key)).slice(0, 16)
}
