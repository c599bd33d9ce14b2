/** Asks for a confirmation before a run makes payments that were made before (CLI21). */

import { BatonError } from '@baton/shared/base/errors'
import { isoDate } from '@baton/shared/base/iso-date'
import type { Account } from '@baton/shared/core/ledger/built-in/transfers'
import type { Guarded } from '@baton/shared/core/ledger/owned/guardians'
import type { BatonClient } from '../../client/baton-client.ts'
import { nullFor } from '../../client/proof-source.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import {
  type Original,
  PaidFiles,
  type Payment,
  type Spelled,
  type Submission,
  stateFolder,
  whyUnwritable,
} from './paid-files.ts'
import type { Plan, Spelling } from './plan.ts'
import type { Progress } from './progress.ts'
import { formatCount } from './tally.ts'
import type { Terminal } from './terminal.ts'

export interface Checking {
  readonly plan: Plan
  readonly terminal: Terminal
  /** False for a payment that the ledger would refuse anyway. */
  readonly canExecute: (digest: string) => boolean
}

/** A transfer whose sequence number is used up cannot execute again. */
export async function executableIn(
  plan: Plan,
  client: Pick<BatonClient, 'query'>,
  signer: string | null,
): Promise<Checking['canExecute']> {
  if (plan.sequences.size === 0) return () => true
  const next = (await builtIn<Account>(client, `account/${signer}`))?.sequence ?? 0
  return (digest) => (plan.sequences.get(digest) ?? next) >= next
}

/** The key, and the lost keys whose place it has taken. */
export async function signersOf(
  plan: Plan,
  client: Pick<BatonClient, 'query'>,
  signer: string | null,
): Promise<readonly string[]> {
  if (signer === null || !hasPayments(plan)) return []
  return [signer, ...((await builtIn<Guarded>(client, `guardian/${signer}`))?.earlier ?? [])]
}

/** Null also where another application does not know the query. */
async function builtIn<Value>(client: Pick<BatonClient, 'query'>, path: string): Promise<Value | null> {
  return ((await client.query(path).catch(nullFor('BAD_REQUEST')))?.value ?? null) as Value | null
}

function hasPayments({ payments, referenced }: Plan): boolean {
  return payments.total + referenced.total > 0
}

/** @returns whether the user has confirmed that payments are repeated */
export async function confirmRestart({ plan, terminal, canExecute }: Checking, progress: Progress): Promise<boolean> {
  const taken = progress.taken()
  let again = 0
  for (const digest of plan.payments.digests())
    if (taken.of(digest) > 0 && canExecute(digest)) again += plan.payments.of(digest)
  if (again === 0) return false
  await terminal.confirm(
    `--restart would repeat ${inWords(again)} that ${progress.file} shows as sent`,
    'leave out --restart: the command then submits only the lines that were not executed. To pay all of them again, add --yes',
  )
  return true
}

/**
 * Lines that were sent have left the file. Without references, nothing tells a new list from a corrected one: equal payments may be due again, and
 * a changed one may have been made. With references, another mapping can make new payments of the same rows.
 */
export async function confirmChanged(
  { plan, terminal, canExecute }: Checking,
  progress: Progress,
  gone: number,
  reading: string | null,
): Promise<void> {
  if (progress.paying.length === 0) return
  const sent = progress.taken()
  const again = Math.min(gone, plan.lines.missingIn(sent))
  if (reading !== null && (progress.reading ?? reading) !== reading && again > 0 && hasPayments(plan)) {
    return terminal.confirm(
      `this may repeat ${inWords(again)}: the mapping, --encoding or --trim has changed, and the rows no longer give the payments that ${progress.file} shows as sent`,
      'read the file as before, or submit only the rows that were not paid, in a new file. If they are new payments, add --yes',
    )
  }
  const bare = [...plan.payments.digests()].filter(canExecute)
  const skipped = bare.reduce((sum, digest) => sum + Math.min(sent.of(digest), plan.payments.of(digest)), 0)
  const due = bare.reduce((sum, digest) => sum + plan.payments.of(digest), -skipped)
  if (bare.length === 0) return
  await terminal.confirm(
    `lines that ${progress.file} shows as sent have changed or are gone, so this may be a new list or a corrected one. It would skip ${inWords(skipped)} as made before, and make ${formatCount(due)} on top of the earlier ones`,
    'submit a new list under a new name, and for a correction only the difference. If these numbers are what you mean, add --yes',
  )
}

export interface Claiming extends Checking {
  readonly submission: Submission
  /** Null: the submission begins anew. */
  readonly progress: Progress | null
  /** The keys whose payments count as the signer's; null when the user has confirmed a repeat. */
  readonly signers: readonly string[] | null
}

/** Null: the file has no payments, or this host cannot remember them. @throws BatonError BAD_REQUEST without a confirmation, STORAGE_FAILED */
export async function claimPayments(claiming: Claiming): Promise<PaidFiles | null> {
  const { plan, terminal, submission, progress, signers } = claiming
  if (!hasPayments(plan)) return null
  const twins = signers === null ? null : twinsIn(claiming)
  if (twins !== null) {
    await terminal.confirm(
      `lines ${twins.join(' and ')} have the same payment, with references that are only spelled differently`,
      'delete one of them. If they are two payments, add --yes',
    )
  }
  const folder = stateFolder()
  const why = whyUnwritable(folder)
  if (why !== null) {
    const what = `a repeat of a payment without a reference would not be recognized, because ${folder} cannot be written: ${why}`
    // The ledger cannot tell a repeat of a payment that has no reference, or had none when it was made.
    const sent = progress?.taken()
    if (plan.payments.total > 0 || [...plan.referenced.digests()].some((bare) => sent?.of(bare)))
      await terminal.confirm(what, 'set XDG_STATE_HOME. To pay anyway, add --yes')
    return null
  }
  const paid = new PaidFiles(folder, submission, paymentsOf(claiming), spellingsOf(claiming))
  try {
    const { before } = paid
    if (before !== null && progress !== null && !progress.paying.includes(before.last)) {
      if ([...paymentsOf(claiming)].some(({ due }) => due > 0)) throw outdated(submission, before.progress)
      paid.close()
      return null
    }
    const original = paid.claim(signers)
    if (original !== null) {
      await terminal.confirm(...repeatOf(original, submission))
      paid.claim(null)
    }
    // A crash may have come between the two files.
    const last = progress?.paying.at(-1)
    if (last !== undefined && !paid.sending(last)) throw outdated(submission)
    return paid
  } catch (error) {
    paid.close()
    throw error
  }
}

export function outdated({ progress }: Pick<Submission, 'progress'>, newer: string = progress): BatonError {
  return new BatonError('BAD_REQUEST', `${progress} is an old copy: more payments of its submission were sent since`, {
    remedy:
      newer === progress
        ? 'continue with the newest copy of the progress file (--resume). If that is lost, find the executed lines with `baton export`, and submit the others in a new file'
        : `continue with --resume ${shellWord(newer)}`,
  })
}

function* paymentsOf({ plan, progress, canExecute }: Claiming): Generator<Payment> {
  for (const digest of plan.payments.digests()) {
    const count = plan.payments.of(digest)
    const due = canExecute(digest) ? Math.max(0, count - (progress?.executed.of(digest) ?? 0)) : 0
    yield { digest, isReferenced: false, count, due }
  }
  if (plan.referenced.total === 0) return
  const isDue = progress === null || plan.lines.missingIn(progress.executed) > 0
  for (const digest of plan.referenced.digests()) {
    const count = plan.referenced.of(digest)
    yield { digest, isReferenced: true, count, due: isDue ? count : 0 }
  }
}

function* spellingsOf({ plan, progress }: Claiming): Generator<Spelled> {
  for (const { line, look, digest: number } of plan.spellings) {
    const digest = inHex(number)
    yield { line, look, digest, isDue: (progress?.executed.of(digest) ?? 0) === 0 }
  }
}

/** Two lines that differ only in the spelling of their references, and are not both executed. */
function twinsIn(claiming: Claiming): readonly [number, number] | null {
  const spellings = claiming.plan.spellings.toSorted((a, b) => a.look - b.look)
  const isDue = ({ digest }: Spelling) => !claiming.progress?.executed.of(inHex(digest))
  let found: readonly [number, number] | null = null
  for (const [at, one] of spellings.entries()) {
    const before = spellings[at - 1]
    if (before?.look !== one.look || before.digest === one.digest || !(isDue(before) || isDue(one))) continue
    if (found === null || before.line < found[0]) found = [before.line, one.line]
  }
  return found
}

function inHex(digest: bigint): string {
  return digest.toString(16).padStart(16, '0')
}

function repeatOf(
  { run, signer, file, progress, at, again, respelled }: Original,
  own: Submission,
): [what: string, remedy: string] {
  const what = `this would repeat ${inWords(again)} that ${file} has sent, or may have, on ${isoDate(at).slice(0, 10)}`
  const toPay = 'If they are new payments, add --yes'
  if (respelled !== null)
    return [
      `${what}, with references that were only spelled differently, first in line ${respelled}`,
      `restore the references as they were, with their leading zeros. ${toPay}`,
    ]
  if (signer !== own.signer)
    return [
      `${what}, with the key before this one`,
      `submit only the lines that were not paid, in a new file. ${toPay}`,
    ]
  if (run === own.run)
    return [`${what}, when the rows had other references or none`, `restore the references as they were. ${toPay}`]
  if (progress === own.progress)
    return [what, `if they are not new, submit the lines that were not paid in a new file. ${toPay}`]
  return [
    what,
    `if this is a copy or a corrected version, add --resume ${shellWord(progress)}: that pays only the rest. ${toPay}`,
  ]
}

function inWords(count: number): string {
  return count === 1 ? '1 payment' : `${formatCount(count)} payments`
}
