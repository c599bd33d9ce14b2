/** Sends groups of lines, each in one transaction, and finds the outcome that every line would have alone (CLI6). */

import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError, type ErrorCode } from '@baton/shared/base/errors'
import { transactionId, transactionSignBytes } from '@baton/shared/core/chain/codec/transaction'
import type { Receipt } from '@baton/shared/core/chain/types'
import { ALREADY_EXECUTED, REFERENCE_USED } from '@baton/shared/core/ledger/owned/references'
import { amountsIn, readRefusal } from '@baton/shared/formats/messages'
import type { BatonClient } from '../../client/baton-client.ts'
import { CallTime } from '../../client/call-time.ts'
import { transactionFor } from '../../client/chain-facts.ts'
import { heightOfRefusal, lookUpAfter, referenceOfAll } from '../../client/references.ts'
import { retryableCode, withDetails } from '../../client/retry.ts'
import { SealError } from '../../client/sealed/seal-error.ts'
import { signTransaction } from '../../client/sign.ts'
import { refusalBehind } from '../../client/tries.ts'
import { allEnded } from '../../platform/at-once.ts'
import type { SigningKey } from '../../setup/identity/signing-key.ts'
import type { LineGroup } from './group-lines.ts'
import { actionsIn, isPayment, type ReadyLine } from './line-digest.ts'
import type { Journal } from './progress.ts'
import { refusalText } from './refusal-text.ts'
import type { Report } from './report.ts'
import type { Sealing } from './sealing.ts'
import type { Slots } from './slots.ts'

export interface Sending {
  readonly client: Pick<BatonClient, 'submit' | 'chainFacts' | 'query'>
  /** Null: all lines are signed. */
  readonly pair: SigningKey | null
  readonly sealing: Pick<Sealing, 'sealed'>
  readonly decimalsOf: (asset: string) => Promise<number | null>
  readonly journal: Journal
  readonly report: Report
  /** Requests in flight. */
  readonly slots: Slots
  /** True when nothing more is to be sent. */
  readonly isOver: () => boolean
}

/** `isUnsure`: the transaction may be executed in spite of the error (API32). */
type Outcome =
  { readonly receipt: Receipt } | { readonly error: BatonError; readonly id?: string; readonly isUnsure?: boolean }

/** For a node to reach the height of a refusal. */
const BEHIND_MS = 30_000

/** Errors that one of several actions can cause. */
const OF_ACTIONS: readonly ErrorCode[] = ['TRANSACTION_REJECTED', 'TRANSACTION_MALFORMED', 'BODY_TOO_LARGE']

/** @throws errors that would also affect all other lines: no answer, a signer that fails, a full disk, or a bug */
export async function sendGroup(sending: Sending, lines: LineGroup): Promise<void> {
  if (lines.length === 0) return
  const outcome = await sending.slots.run(() => send(sending, lines))
  if (outcome === null) return
  const refusal = refusalIn(outcome)
  if (refusal !== null && lines.length > 1) return sendInParts(sending, lines, refusal)
  if (refusal !== null && (await wasExecuted(sending, lines[0]!, refusal))) return
  const told = refusal && (await refusalText(refusal.why, actionsIn(lines[0]!.content), sending.decimalsOf))
  for (const [at, { line }] of lines.entries()) {
    if ('error' in outcome) sending.report.failed(line, outcome.error, outcome.id, told)
    else sending.report.decided(line, ownReceipt(outcome.receipt, at, lines.length), told)
  }
}

/** Null: nothing was sent, because the run is over. */
async function send(sending: Sending, lines: LineGroup): Promise<Outcome | null> {
  const { client, journal, isOver } = sending
  if (isOver()) return null
  const { content } = lines[0]!
  const bytes = content.kind === 'signed' ? content.bytes : await signed(sending, lines)
  if (bytes instanceof BatonError) return { error: bytes }
  const [id, digests, pays] = [transactionId(sha256, bytes), lines.map(({ digest }) => digest), hasPayments(lines)]
  if (content.kind !== 'signed') {
    await journal.sending({
      sent: id,
      lines: digests,
      pays,
      unsigned: toBase64Url(transactionSignBytes({ bytes })),
      at: Date.now(),
    })
  }
  const outcome = await outcomeOf(client, bytes)
  if ('receipt' in outcome) {
    if (outcome.receipt.ok) journal.done(id, digests, outcome.receipt.height)
    else journal.dropped(id)
    return outcome
  }
  // An earlier attempt may have reached another node. So the transaction stays open, unless the error rules that out.
  const { error, isUnsure } = outcome
  // A line that came signed can be a payment too.
  if (isUnsure && (pays || content.kind === 'signed')) throw stillOpen(id, error)
  if (isAboutActions(error)) journal.dropped(id)
  return { error, id }
}

/** Returns the error when the network does not know such a transaction, or a reader has no key. */
async function signed({ client, pair, sealing }: Sending, lines: LineGroup): Promise<Uint8Array | BatonError> {
  const facts = await client.chainFacts()
  const given = lines.flatMap(({ content }) => actionsIn(content))
  const actions = await sealing.sealed(pair!, given).catch((error: unknown) => {
    if (error instanceof SealError) return error
    throw error
  })
  if (actions instanceof BatonError) return actions
  try {
    return (await signTransaction(pair!, transactionFor(facts, pair!.publicKey, actions))).bytes
  } catch (error) {
    if (error instanceof BatonError && error.code !== 'SIGNER_FAILED') return error
    throw error
  }
}

function hasPayments(lines: LineGroup): boolean {
  return lines.some(({ content }) => actionsIn(content).some(isPayment))
}

/** @throws errors after which the outcome is unknown */
export async function outcomeOf(client: Pick<BatonClient, 'submit'>, bytes: Uint8Array): Promise<Outcome> {
  try {
    return { receipt: (await client.submit(bytes)).receipt }
  } catch (error) {
    if (!(error instanceof BatonError)) throw error
    const refusal = refusalBehind(error)
    if (retryableCode(refusal.code)) throw withDetails(error, { id: transactionId(sha256, bytes) })
    return { error: refusal, isUnsure: refusal !== error }
  }
}

export function isAboutActions({ code }: BatonError): boolean {
  return OF_ACTIONS.includes(code)
}

export function stillOpen(id: string, error: BatonError): BatonError {
  return new BatonError(
    error.code,
    `transaction ${id} was sent before and may still execute, but is rejected now: ${error.message}`,
    {
      remedy: `fix the cause. With a progress file and without --restart, the same command then continues; else ask baton query transaction ${id} first`,
      cause: error,
    },
  )
}

interface Refusal {
  readonly code: string
  readonly why: string
  readonly height: number
}

/** Null when it was executed, or when no other transaction with these lines would do better. */
function refusalIn(outcome: Outcome): Refusal | null {
  if ('receipt' in outcome) return outcome.receipt.ok ? null : outcome.receipt
  const { error, id } = outcome
  if (id !== undefined && !isAboutActions(error)) return null
  return { code: error.code, why: error.message, height: heightOfRefusal(error) ?? 0 }
}

/** Separates the line that was refused. Those before it were fine; of those after it nothing is known. */
async function sendInParts(sending: Sending, lines: LineGroup, refusal: Refusal): Promise<void> {
  const at = readRefusal(refusal.why).action ?? 0
  const refused = lines[at - 1]
  const later = await sortedOut(sending, lines.slice(at), refused, refusal)
  const middle = Math.ceil(later.open.length / 2)
  const steps = [
    [lines.slice(0, Math.max(0, at - 1))],
    [...(refused === undefined ? [] : [refused]), ...later.hopeless].map((line) => [line]),
    [later.open.slice(0, middle)],
    [later.open.slice(middle)],
  ]
  // Payments keep their order, because it decides which of them the balance covers.
  for (const step of hasPayments(lines) ? steps : [steps.flat()]) {
    await allEnded(step.map((part) => sendGroup(sending, part)))
  }
}

/**
 * Payments wait for each other, so finding a thousand refusals one by one would take minutes. `hopeless` are the lines that will be refused for the same
 * cause: they need no order. Lines whose reference was executed are done, and in neither list.
 */
async function sortedOut(sending: Sending, lines: LineGroup, refused: ReadyLine | undefined, refusal: Refusal) {
  if (refusal.code !== ALREADY_EXECUTED && refusal.code !== REFERENCE_USED) {
    const hopeless = refused === undefined ? [] : failingAlike(lines, refused, refusal)
    return { open: lines.filter((line) => !hopeless.includes(line)), hopeless }
  }
  const kinds = await allEnded(lines.map((line) => judgedByReference(sending, line)))
  const of = (kind: string) => lines.filter((_, at) => kinds[at] === kind)
  return { open: of('open'), hopeless: of('hopeless') }
}

function failingAlike(lines: LineGroup, refused: ReadyLine, { code, why }: Refusal): LineGroup {
  const other = paymentIn(refused)
  const alike: ReadyLine[] = []
  for (const line of lines) {
    const payment = paymentIn(line)
    if (payment === null || other === null || payment.asset !== other.asset) continue
    // This line may bring the money that was missing, or make room below the limit.
    if (payment.kind !== other.kind || payment.from !== other.from) break
    const fails =
      code === 'INSUFFICIENT_BALANCE'
        ? payment.amount > (amountsIn(why)[0] ?? Infinity)
        : (code === 'ABOVE_LIMIT' && payment.amount >= other.amount) || code === 'NO_ASSET' || code === 'NOT_AUTHORIZED'
    if (fails) alike.push(line)
  }
  return alike
}

function paymentIn({ content }: ReadyLine): { kind: string; amount: number; asset?: string; from?: string } | null {
  const [action] = actionsIn(content)
  return action !== undefined && 'amount' in action ? action : null
}

/** Whether the reference of a refused line was executed with this content. The line is done then. */
async function wasExecuted(sending: Sending, line: ReadyLine, { code, height }: Refusal): Promise<boolean> {
  if (referenceOfAll(actionsIn(line.content)) === null || code === 'BAD_REQUEST') return false
  if (code !== ALREADY_EXECUTED) return (await judgedByReference(sending, line, height)) === 'done'
  // A node that does not know the reference yet is behind, so the execution is recent.
  if ((await judgedByReference(sending, line)) !== 'done') doneBefore(sending, line, { height, time: Date.now() })
  return true
}

/** @param height the answer must be of this one at least */
async function judgedByReference(sending: Sending, line: ReadyLine, height = 0): Promise<'done' | 'hopeless' | 'open'> {
  const { client, pair, slots, isOver } = sending
  const action = referenceOfAll(actionsIn(line.content))
  if (action === null || (await client.chainFacts()).rules < 3) return 'open'
  const found = await slots.run(async () =>
    isOver()
      ? null
      : lookUpAfter(client, pair!.publicKey, action, { height, time: new CallTime(BEHIND_MS, 0, undefined) }),
  )
  if (found === null || found.used === null) return 'open'
  if (!found.isRepeat) return 'hopeless'
  doneBefore(sending, line, found.used)
  return 'done'
}

/** RC5: the progress file gets the block of the execution, which the members may give up. A node's answer must not damage that file. */
function doneBefore(
  { journal, report }: Sending,
  { digest }: ReadyLine,
  { height, time }: { height: number; time: number },
): void {
  if (Number.isSafeInteger(height) && Number.isSafeInteger(time)) journal.done('', [digest], height, time)
  else journal.done('', [digest])
  report.doneBefore()
}

/** The receipt with the data of one of several actions. */
export function ownReceipt(receipt: Receipt, index: number, of: number): Receipt {
  if (!receipt.ok || of === 1 || !Array.isArray(receipt.data)) return receipt
  const { data, ...own } = receipt
  return data[index] === null ? own : { ...own, data: data[index] }
}
