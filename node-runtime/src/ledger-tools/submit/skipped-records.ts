/** CLI21: a line that was executed is skipped. This finds a `put` among those whose record would not end with its value. */

import { createHash } from 'node:crypto'
import { toUtf8 } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { RecordEntry } from '@baton/shared/core/ledger/built-in/records'
import { hasReference } from '@baton/shared/core/ledger/owned/references'
import type { BatonClient } from '../../client/baton-client.ts'
import { nullFor } from '../../client/proof-source.ts'
import { inBatches } from '../../platform/at-once.ts'
import { type InputLine, nameOf } from '../input/input-line.ts'
import type { Changed } from './corrected-references.ts'
import { Counts } from './counts.ts'
import { actionsIn, digestOf } from './line-digest.ts'
import { readLine } from './prepare-line.ts'
import type { Progress } from './progress.ts'

const QUERIES_AT_ONCE = 32

interface Write {
  readonly key: string
  readonly value: string
  readonly line: InputLine
  /** The number of lines before it that can be submitted. */
  readonly at: number
  readonly digest: string
  /** False if this run sends the line, or if the ledger would not execute it again because it has a version or a reference. */
  readonly isSkipped: boolean
  /** It is skipped, and this run sends an earlier line of the same record. */
  readonly isOverwritten: boolean
  /** An earlier line has the same record. */
  readonly isRewrite: boolean
  /** Its outcome is not known yet. */
  readonly isOpen: boolean
}

/**
 * Lines that repeat the list of the last run are not looked up. If executed lines have left the file, it may be a new list,
 * and the ledger must still have the values of all skipped lines. Otherwise lines may have moved, which matters for records that the file writes twice.
 */
export async function confirmSkippedRecords(changed: Changed, client: Pick<BatonClient, 'query'>): Promise<void> {
  const { plan, progress, terminal } = changed
  if (!plan.writesRecords || progress.executed.total + progress.open.length === 0) return
  const repeated = (await beginsWithLastList(changed)) ? progress.lastList!.length : 0
  if (repeated === plan.lines.total && plan.lines.missingIn(progress.executed) === 0) return
  const mayBeNew = progress.executed.missingIn(plan.lines) > 0
  let executedBy: Counts | undefined
  const isOutdated = async ({ key, value, digest, isSkipped, isOverwritten, isRewrite, isOpen, at }: Write) => {
    if (isOverwritten) return true
    if (!isSkipped || at < repeated || !(mayBeNew || isRewrite) || isOpen) return false
    const record = (await client.query(`record/${key}`).catch(nullFor('BAD_REQUEST')))?.value as
      | RecordEntry
      | null
      | undefined
    // Another application may answer with anything.
    if (record?.value === undefined || record.value === value) return false
    // A sealed value differs from its line.
    executedBy ??= transactionsOfLines(progress)
    return executedBy.of(shortDigest(record.transaction + digest)) === 0
  }
  /** By record: the last line that writes it. */
  const outdated = new Map<string, string>()
  for await (const writes of writesIn(changed)) {
    const found = await inBatches(writes, QUERIES_AT_ONCE, isOutdated)
    for (const [at, { key, line }] of writes.entries()) {
      if (found[at]) outdated.set(key, nameOf(line))
      else outdated.delete(key)
    }
  }
  const [[key, line] = []] = outdated
  if (line === undefined) return
  await terminal.confirm(
    `${line} would be skipped, because ${progress.file} shows it as executed. But the record ${JSON.stringify(key)} may end with another value`,
    'if this is a new list, add --restart, which executes every line. To skip the line, add --yes',
    'skip',
  )
}

async function beginsWithLastList({ plan, progress: { lastList }, signer, lines }: Changed): Promise<boolean> {
  if (lastList === null || lastList.length >= plan.lines.total) return lastList?.list === plan.list
  const list = createHash('sha256')
  let left = lastList.length
  for await (const line of lines()) {
    const content = readLine(line)
    if (content.ok && left-- > 0) list.update(digestOf(content.value, signer))
  }
  return list.digest('hex') === lastList.list
}

/** In the order of the file, several at a time. */
async function* writesIn({ progress, signer, lines }: Changed): AsyncGenerator<readonly Write[]> {
  const [taken, executed, sent, written] = [progress.taken(), progress.executed.copy(), new Counts(), new Counts()]
  let writes: Write[] = []
  let at = -1
  for await (const line of lines()) {
    const content = readLine(line)
    if (!content.ok) continue
    at += 1
    const [digest, actions] = [digestOf(content.value, signer), actionsIn(content.value)]
    const isTaken = taken.take(digest)
    const isOpen = isTaken && !executed.take(digest)
    for (const action of actions) {
      if (action.kind !== 'put') continue
      const { key, value, ifVersion } = action
      const record = shortDigest(key)
      written.add(record)
      if (!isTaken) sent.add(record)
      const isSkipped = isTaken && ifVersion === undefined && !actions.some(hasReference)
      const isOverwritten = isSkipped && sent.of(record) > 0
      writes.push({ key, value, line, at, digest, isSkipped, isOverwritten, isOpen, isRewrite: written.of(record) > 1 })
    }
    if (writes.length < QUERIES_AT_ONCE) continue
    yield writes
    writes = []
  }
  yield writes
}

function transactionsOfLines(progress: Progress): Counts {
  const pairs = new Counts()
  for (const entry of progress.entries())
    if ('done' in entry) for (const digest of entry.lines) pairs.add(shortDigest(entry.done + digest))
  return pairs
}

function shortDigest(text: string): string {
  return sha256(toUtf8(text)).slice(0, 16)
}
