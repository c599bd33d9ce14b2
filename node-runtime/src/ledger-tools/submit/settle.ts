/** Finds the outcome of the transactions that an earlier run has left open, by sending them again (CLI7). */

import { fromBase64Url } from '@baton/shared/base/crypto/bytes'
import { BatonError } from '@baton/shared/base/errors'
import { HASH_PATTERN, type Hash } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { joinSignature } from '@baton/shared/core/chain/codec/transaction'
import { lacksResult } from '@baton/shared/core/chain/state/first-block'
import type { OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import type { Receipt } from '@baton/shared/core/chain/types'
import { hasReference } from '@baton/shared/core/ledger/owned/references'
import { expiredAt, reasonOf } from '@baton/shared/formats/messages'
import { stringify } from '../../api/answer.ts'
import type { BatonClient } from '../../client/baton-client.ts'
import { nullFor } from '../../client/proof-source.ts'
import { isNotHere } from '../../client/retry.ts'
import { isFinal } from '../../client/tries.ts'
import { allEnded } from '../../platform/at-once.ts'
import { type SigningKey, signWith } from '../../setup/identity/signing-key.ts'
import type { Counts } from './counts.ts'
import type { Progress } from './progress.ts'
import { contentOf, keepsReference, type Sent } from './progress-entries.ts'
import { isAboutActions, outcomeOf, ownReceipt, stillOpen } from './send-group.ts'
import { formatCount } from './tally.ts'
import type { Terminal } from './terminal.ts'

const SHOWN_CHARACTERS = 200

export interface Settling {
  readonly client: Pick<BatonClient, 'submit' | 'block' | 'transaction' | 'transactionState'>
  readonly pair: SigningKey
  readonly progress: Progress
  /** The lines of the input; null when it can be read only once. */
  readonly planned: Counts | null
  readonly terminal: Terminal
  readonly archived?: Archived | undefined
}

/** The proven receipt from an archive. Null: the archive has all these heights, and not the transaction. @throws BatonError NOT_HERE */
export type Archived = (id: Hash, first: number, until: number) => Promise<Receipt | null>

/** Returns the receipts of the lines that turn out to be executed, by digest. @throws BatonError when an outcome stays unknown */
export async function settle(settling: Settling): Promise<Map<string, Receipt[]>> {
  const { progress } = settling
  const wanted = await wantedOf(settling)
  const receipts = new Map<string, Receipt[]>()
  const settleOne = async (sent: Sent) => {
    const receipt = await sendAgain(settling, sent)
    if (receipt === 'open') return
    if (receipt?.ok !== true) return progress.dropped(sent.sent)
    progress.done(sent.sent, sent.lines, receipt.height)
    for (const [at, digest] of sent.lines.entries()) {
      if (!receipts.has(digest)) receipts.set(digest, [])
      receipts.get(digest)!.push(ownReceipt(receipt, at, sent.lines.length))
    }
  }
  // RC5: these may depend on each other, so they keep their order. The others were in flight together, and after them.
  const givenUp = wanted.filter(({ again }) => again)
  await confirmPayingAgain(
    givenUp.flatMap((sent) => (sent.pays && !isReferenced(sent) ? sent.lines : [])),
    settling.terminal,
  )
  for (const sent of givenUp) await settleOne(sent)
  await allEnded(wanted.filter(({ again }) => !again).map(settleOne))
  return receipts
}

/** Somebody may have made up for a lost payment, from any host. Without a reference, the ledger cannot tell. */
export async function confirmPayingAgain({ length }: readonly string[], terminal: Terminal): Promise<void> {
  if (length === 0) return
  await terminal.confirm(
    `the given-up blocks have payments of this file without a reference (lines to send again: ${formatCount(length)})`,
    'if nobody has made these payments in another way since, add --yes. Otherwise submit only the missing ones, in a new file',
  )
}

/** Whether the ledger would know each of its lines again, in any transaction. */
function isReferenced(sent: Sent): boolean {
  const { actions } = contentOf(sent)
  const endsWithOnce = sent.lines.length === 1 && actions.at(-1)?.kind === 'once'
  return endsWithOnce || (actions.length > 0 && actions.every((action) => hasReference(action as OwnedAction)))
}

/** A transaction may never have left this host. Sending it now would also execute lines that were removed from the input since. */
async function wantedOf({ client, progress, planned, terminal }: Settling): Promise<readonly Sent[]> {
  if (planned === null) return progress.open
  const taken = progress.taken()
  const wanted = new Set(progress.open)
  for (const sent of progress.open) {
    const hasSurplus = sent.lines.some((digest) => taken.of(digest) > planned.of(digest))
    if (hasSurplus && (await client.transactionState(sent.sent as Hash)) === 'unknown') wanted.delete(sent)
  }
  // Equal lines may be in several transactions. Those that the network has count first.
  const counted = progress.executed.copy()
  for (const { lines } of wanted) for (const digest of lines) counted.add(digest)
  for (const sent of progress.open.filter((one) => !wanted.has(one))) {
    const removed = sent.lines.filter((digest) => {
      counted.add(digest)
      return counted.of(digest) > planned.of(digest)
    })
    if (await isStillSent(sent, removed.length, terminal)) wanted.add(sent)
  }
  return [...wanted]
}

async function isStillSent(sent: Sent, removed: number, terminal: Terminal): Promise<boolean> {
  if (removed === 0) return true
  const what = `an earlier run has signed transaction ${sent.sent}, whose outcome is unknown`
  if (removed === sent.lines.length) {
    terminal.tell(`${what}. Its lines are no longer in the file, so it is not sent again.`)
    return false
  }
  const mixed = `${what}. ${removed} of its ${sent.lines.length} lines are no longer in the file`
  const why = `${mixed}, but only sending it whole is safe for the others. That executes the removed lines too`
  if (sent.pays)
    await terminal.confirm(why, 'put these lines back into the file, or add --yes to send the transaction as it is')
  else terminal.tell(`${why}.`)
  return true
}

/** Null: it will never be executed again, and its lines are to be sent anew. `open`: it stays in the progress file. */
type Settled = Receipt | null | 'open'

async function sendAgain(settling: Settling, sent: Sent): Promise<Settled> {
  const { client, pair } = settling
  const unsigned = fromBase64Url(sent.unsigned)!
  const outcome = await outcomeOf(client, joinSignature(unsigned, await signWith(pair, unsigned))).catch(
    (error: unknown) => {
      if (lacksResult(error)) return null
      throw error
    },
  )
  if (outcome === null) return withoutBlocks(settling, sent)
  if ('receipt' in outcome) return outcome.receipt
  const { error } = outcome
  if (reasonOf(error).refusal === 'EXPIRED') return afterExpiry(settling, sent, error)
  if (sent.pays ? isFinal(error) : isAboutActions(error)) return null
  throw stillOpen(sent.sent, error)
}

/** A node without earlier blocks knows an executed transaction only for a while. Afterwards it calls it expired, like one that never came. */
async function afterExpiry(settling: Settling, sent: Sent, { message }: BatonError): Promise<Settled> {
  const { client } = settling
  const { first, until } = contentOf(sent)
  const next = expiredAt(message)
  if (!Number.isFinite(until) || next <= first + LIMITS.transactionHeights) return null
  for (const height of [first, until]) {
    const block = await client.block(height).catch(nullFor('NOT_FOUND')).catch(nullFor('NOT_HERE'))
    if (block === null) return withoutBlocks(settling, sent)
  }
  return (await decidedAs(client, sent.sent, first))?.receipt ?? null
}

/** The transaction cannot execute any more, and the nodes have dropped the blocks that say whether it has. */
async function withoutBlocks({ archived, planned, progress }: Settling, sent: Sent): Promise<Settled> {
  const { actions, first, until } = contentOf(sent)
  if (keepsReference(sent) && isReferenced(sent)) return null
  if (planned !== null && sent.lines.every((digest) => planned.of(digest) <= progress.executed.of(digest)))
    return 'open'
  if (archived !== undefined) return archived(sent.sent as Hash, first, until)
  const why = `the node lacks block ${first} or later ones, so it cannot tell whether transaction ${sent.sent} of an earlier run has succeeded`
  const lines = actions.map((action) => stringify(action).slice(0, SHOWN_CHARACTERS)).join(', ')
  throw new BatonError('NOT_FOUND', why, {
    why: 'its lines have no reference that the ledger still keeps, so sending them again could execute them twice',
    remedy: `add --archive FOLDER with --genesis FILE, or --url of a node that has all blocks. If nobody has these blocks, check its lines against the balances and records, and remove them from the file: ${lines}`,
  })
}

export interface Decided {
  readonly bytes: Uint8Array
  readonly receipt: Receipt
}

/** Null: no block has it. @param since it cannot be in an earlier block @throws BatonError NOT_HERE when the nodes cannot tell */
export async function decidedAs(
  client: Pick<BatonClient, 'transaction'>,
  id: string,
  since = 1,
): Promise<Decided | null> {
  if (!HASH_PATTERN.test(id)) return null
  const found = await client.transaction(id as Hash).catch((error: unknown) => {
    const hasAllSince = isNotHere(error) && error.details.state === 'unknown' && Number(error.details.first) <= since
    return hasAllSince ? null : nullFor('NOT_FOUND')(error)
  })
  if (found === null) return null
  const { signed, receipt } = found as { signed: string; receipt: Receipt }
  return { bytes: fromBase64Url(signed)!, receipt }
}
