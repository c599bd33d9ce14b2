/** Sends groups of lines, each in one transaction, and finds the outcome of every line. */
import { transactionId } from '@baton/shared/codec/transaction'
import type { Receipt } from '@baton/shared/core/ledger/types'
import { sha256 } from '@baton/shared/crypto/hash-node'
import type { KeyPair } from '@baton/shared/crypto/keys'
import { BatonError, type ErrorCode } from '@baton/shared/errors'
import { fitsFormat1 } from '../../../client/action.ts'
import type { BatonClient } from '../../../client/baton-client.ts'
import { transactionFor } from '../../../client/chain-facts.ts'
import { retryableCode } from '../../../client/retry.ts'
import { type ReadyTransaction, signTransaction } from '../../../client/sign.ts'
import { nameOf } from '../../../input/input-line.ts'
import type { LineGroup, ReadyLine } from './group-lines.ts'
import type { Progress } from './progress-file.ts'
import type { Report } from './report.ts'
import type { Slots } from './slots.ts'

export interface Sending {
  readonly client: Pick<BatonClient, 'submit' | 'chainFacts'>
  /** Null: all lines are signed. */
  readonly pair: KeyPair | null
  readonly progress: Progress
  readonly report: Report
  /** Transactions in flight. */
  readonly slots: Slots
  /** True when nothing more is to be sent. */
  readonly isOver: () => boolean
}

type Outcome = { readonly receipt: Receipt } | { readonly error: BatonError }

/** Errors that one of several actions can cause. The transaction can never take effect. */
const OF_ACTIONS: readonly ErrorCode[] = ['TRANSACTION_REJECTED', 'TRANSACTION_MALFORMED', 'BODY_TOO_LARGE']

/** @throws errors that would also affect all other lines: no answer, or a bug */
export async function sendGroup(sending: Sending, group: LineGroup): Promise<void> {
  if (sending.isOver()) return
  const { lines, sent } = group
  const transaction = await prepare(sending, group)
  if ('error' in transaction) {
    report(sending, lines, transaction)
    return
  }
  const { id } = transaction
  const outcome = await submit(sending, transaction)
  if (sent !== null && isExpired(outcome)) {
    // It was not executed, and can never be. So the lines can be signed anew.
    sending.progress.dropped(id)
    await sendGroup(sending, { lines, sent: null })
    return
  }
  const why = lines.length > 1 ? whyRefused(outcome) : null
  if (why === null) {
    // The lines may be corrected before the next run.
    if ('error' in outcome && OF_ACTIONS.includes(outcome.error.code)) sending.progress.dropped(id)
    report(sending, lines, outcome, id)
    return
  }
  sending.progress.dropped(id)
  const parts = partsOf(lines, why).map((part) => sendGroup(sending, { lines: part, sent: null }))
  const failed = (await Promise.allSettled(parts)).find((part) => part.status === 'rejected')
  if (failed !== undefined) throw failed.reason
}

/** Signs the lines. What an earlier run has sent becomes the same transaction again. */
async function prepare(
  { client, pair, progress }: Sending,
  { lines, sent }: LineGroup,
): Promise<ReadyTransaction | { readonly error: BatonError }> {
  const { line, content } = lines[0]!
  if (content.kind === 'signed') return { id: transactionId(sha256, content.bytes), bytes: content.bytes }
  const actions = lines.flatMap((each) => (each.content.kind === 'actions' ? each.content.actions : []))
  const facts = await client.chainFacts()
  // A line that can have either format keeps that of the first run.
  const rules = fitsFormat1(actions) || lines.length > 1 ? progress.rules : facts.rules
  const options = { nonce: `${progress.run}-${line.order}`, ...(sent === null ? {} : { until: sent.until }) }
  try {
    const unsigned = transactionFor({ ...facts, rules }, pair!.publicKey, actions, options)
    const transaction = await signTransaction(pair!, unsigned)
    const { id, until } = transaction
    if (sent !== null && sent.id !== id) throw progress.hasChanged(nameOf(line))
    if (sent === null && until !== undefined) {
      await progress.sending(
        lines.map((each) => each.line),
        id,
        until,
      )
    }
    return transaction
  } catch (error) {
    if (sent !== null || !(error instanceof BatonError)) throw error
    return { error }
  }
}

/** @throws errors after which the outcome is unknown */
async function submit({ client, slots }: Sending, { bytes }: ReadyTransaction): Promise<Outcome> {
  try {
    return await slots.run(() => client.submit(bytes))
  } catch (error) {
    if (!(error instanceof BatonError) || retryableCode(error.code)) throw error
    return { error }
  }
}

/** The ledger has looked for the transaction before it says so. */
function isExpired(outcome: Outcome): boolean {
  return (
    'error' in outcome && outcome.error.code === 'TRANSACTION_REJECTED' && outcome.error.message.startsWith('EXPIRED')
  )
}

/** Null when it was executed, or when no other transaction with these lines would do better. */
function whyRefused(outcome: Outcome): string | null {
  if ('error' in outcome) return OF_ACTIONS.includes(outcome.error.code) ? outcome.error.message : null
  return outcome.receipt.ok ? null : outcome.receipt.why
}

/** Separates the line that was refused. Those before it were fine; of those after it nothing is known. */
function partsOf(lines: readonly ReadyLine[], why: string): readonly (readonly ReadyLine[])[] {
  const refused = Number(/^action (\d+): /.exec(why)?.[1] ?? 0)
  const middle = refused + Math.ceil((lines.length - refused) / 2)
  const cuts = [0, Math.max(0, refused - 1), refused, middle, lines.length]
  return cuts.map((from, at) => lines.slice(from, cuts[at + 1] ?? from)).filter((part) => part.length > 0)
}

function report({ progress, report: to }: Sending, lines: readonly ReadyLine[], outcome: Outcome, id?: string): void {
  const own = lines.map(({ line }) => line)
  if ('error' in outcome) {
    for (const line of own) to.failed(line, outcome.error, id)
    return
  }
  const open = own.filter((line) => !progress.isDone(line))
  progress.record(open, outcome.receipt.id)
  for (const line of open) to.decided(line, ownReceipt(outcome.receipt, own.indexOf(line), own.length))
}

/** The receipt with the data of one of several actions. */
function ownReceipt(receipt: Receipt, index: number, of: number): Receipt {
  if (!receipt.ok || of === 1 || !Array.isArray(receipt.data)) return receipt
  return { ...receipt, data: receipt.data[index] }
}
