/** CLI21: lines that were executed have left the file, so it is a new list or a corrected one. This finds the lines for which that makes a difference. */

import type { PublicKey } from '@baton/shared/base/ids'
import type { RecordEntry } from '@baton/shared/core/ledger/built-in/records'
import { hasReference } from '@baton/shared/core/ledger/owned/references'
import { type AnyAction, isToSeal } from '../../client/action.ts'
import type { BatonClient } from '../../client/baton-client.ts'
import { nullFor } from '../../client/proof-source.ts'
import { inBatches } from '../../platform/at-once.ts'
import { type InputLine, nameOf } from '../input/input-line.ts'
import { shortDigest } from '../input/table/key-doubts.ts'
import { actionsIn, digestOf, isPayment, plainReferences, withoutReferences } from './line-digest.ts'
import type { Plan } from './plan.ts'
import { readLine } from './prepare-line.ts'
import type { Progress } from './progress.ts'
import { contentOf } from './progress-entries.ts'
import type { Terminal } from './terminal.ts'

const LOOKUPS_AT_ONCE = 32

interface Changed {
  readonly plan: Plan
  readonly progress: Progress
  readonly signer: PublicKey | null
  readonly client: Pick<BatonClient, 'query'>
  readonly terminal: Terminal
  readonly lines: () => AsyncIterable<InputLine>
}

/** Asks before a payment is made again under a corrected reference, and before a `put` is skipped whose record has another value by now. */
export async function confirmChangedLines(changed: Changed): Promise<void> {
  const { plan, progress, signer, client, terminal } = changed
  const sent = progress.taken()
  const gone = sent.missingIn(plan.lines)
  if (gone === 0) return
  const isOtherList = gone === sent.total
  const digest = (actions: readonly AnyAction[]) => digestOf({ kind: 'actions', actions }, signer)
  /** The references of the payments that are gone, by the digest without them. */
  const paid = new Map<string, string>()
  for (const entry of progress.payments()) {
    if (!entry.lines.some((one) => sent.of(one) > plan.lines.of(one))) continue
    // A file has no actions of members.
    for (const action of contentOf(entry).actions as readonly AnyAction[])
      if (isPayment(action) && hasReference(action) && plan.lines.of(digest([action])) === 0)
        paid.set(digest(withoutReferences([action])), plainReferences([action])[0]!)
  }
  /** The last line that writes each record, if it is skipped. Null: the value is sealed, and cannot be compared. */
  const skipped = new Map<string, { readonly line: string; readonly value: number | null }>()
  let repeat: string | null = null
  for await (const line of changed.lines()) {
    const content = readLine(line)
    if (!content.ok) continue
    const isSkipped = sent.take(digestOf(content.value, signer))
    const actions = actionsIn(content.value)
    for (const action of actions) {
      // The ledger would not execute these again.
      const isOnce = actions.some(hasReference) || (action.kind === 'put' && action.ifVersion !== undefined)
      if (action.kind === 'put' && isSkipped && !isOnce)
        skipped.set(action.key, { line: nameOf(line), value: isToSeal(action) ? null : shortDigest(action.value) })
      else if (action.kind === 'put') skipped.delete(action.key)
      if (isSkipped || paid.size === 0 || !hasReference(action)) continue
      const [before, now] = [paid.get(digest(withoutReferences([action]))), plainReferences([action])[0]!]
      // A list that shares no line with the last one may well pay the same amounts, as salaries do. But a file may have been cut off in a reference.
      if (before !== undefined && (!isOtherList || now.startsWith(before)))
        repeat ??= `${now === before ? 'only spelled differently' : 'different'}, first in ${nameOf(line)}`
    }
  }
  if (repeat !== null)
    await terminal.confirm(
      `this would repeat payments that ${progress.file} shows as sent, with references that were ${repeat}`,
      'restore the references as they were. If they are new payments, add --yes',
    )
  const differs = await inBatches([...skipped], LOOKUPS_AT_ONCE, async ([key, { value }]) => {
    const found = (await client.query(`record/${key}`).catch(nullFor('BAD_REQUEST')))?.value as RecordEntry | null
    return value === null || found == null || shortDigest(found.value) !== value
  })
  const [key, { line } = { line: null }] = [...skipped][differs.indexOf(true)] ?? []
  if (line !== null)
    await terminal.confirm(
      `the file has changed, and ${line} would be skipped because ${progress.file} shows it as executed. But the record ${JSON.stringify(key)} may have another value by now`,
      'if this is a new list, add --restart, which executes every line. If it is a corrected one, add --yes',
    )
}
