/** Everything between two runs: takes the progress file, settles what the last run has left open, and checks for repeated payments. */

import { resolve } from 'node:path'
import type { Receipt } from '@baton/shared/core/chain/types'
import type { BatonClient } from '../../client/baton-client.ts'
import type { SigningKey } from '../../setup/identity/signing-key.ts'
import type { InputLine } from '../input/input-line.ts'
import { confirmCorrectedReferences } from './corrected-references.ts'
import { Counts } from './counts.ts'
import { convertEarlier } from './earlier-progress.ts'
import { digestOf, paysWithoutReference } from './line-digest.ts'
import type { PaidFiles } from './paid-files.ts'
import type { Plan } from './plan.ts'
import { readLine } from './prepare-line.ts'
import { type Journal, NO_JOURNAL, type Progress } from './progress.ts'
import { newRun, ownProgress, ProgressFile, type Submitter } from './progress-file.ts'
import { claimPayments, confirmChanged, confirmRestart, executableIn, outdated, signersOf } from './repeats.ts'
import { notSealed } from './sealing.ts'
import { type Archived, confirmPayingAgain, settle } from './settle.ts'
import { confirmSkippedRecords } from './skipped-records.ts'
import { formatCount } from './tally.ts'
import type { Terminal } from './terminal.ts'

export interface ResumeOptions {
  readonly resume?: string
  readonly restart?: boolean
  readonly yes?: boolean
}

export interface Resuming {
  readonly file: string
  /** Of a workbook. Each sheet is a list of its own. */
  readonly sheet?: string | null
  /** Of a table: changes with its mapping. */
  readonly reading?: string | null
  readonly options: ResumeOptions
  readonly client: BatonClient
  readonly pair: SigningKey | null
  readonly isPipe: boolean
  /** With `--seal-for`. */
  readonly isSealed: boolean
  /** Null: the lines are sent as they come. */
  readonly plan: Plan | null
  /** Reads the input from its beginning, and leaves it to be read again. */
  readonly lines: () => AsyncIterable<InputLine>
  readonly terminal: Terminal
  readonly archived?: Archived | undefined
}

export interface Resumed {
  readonly journal: Journal
  /** Lines that earlier runs know to be executed, and the receipts of those that have only now turned out to be. */
  readonly doneBefore: Counts
  readonly settled: Map<string, Receipt[]>
  /** @param isComplete every line is executed */
  close(isComplete: boolean): Promise<void>
}

/** @throws BatonError BAD_REQUEST (locked, not confirmed), CONFIG_INVALID, STORAGE_*, and errors of the network */
export async function resume(resuming: Resuming): Promise<Resumed> {
  const { options, client, pair, plan, terminal } = resuming
  const { network, genesis } = await client.chainFacts()
  const submitter: Submitter = { network, genesis, signer: pair?.publicKey ?? null }
  const path = options.resume ?? (resuming.isPipe ? null : ownProgress(listName(resuming), submitter))
  if (path === null && plan !== null && plan.payments.total > 0)
    await terminal.confirm(
      'a pipe has no progress file, so nothing would notice if its payments without a reference were made again',
      'name one with --resume, or give the payments references. To pay anyway, add --yes',
    )
  if (path === null)
    return { journal: NO_JOURNAL, doneBefore: new Counts(), settled: new Map(), close: async () => undefined }
  const locked = new ProgressFile(path, submitter)
  let begun: Begun | null = null
  const close = async (isComplete: boolean) => {
    try {
      if (begun !== null) await end(begun, isComplete, plan)
    } finally {
      begun?.paid?.close()
      await locked.close()
    }
  }
  try {
    begun = await (options.restart ? restart : goOn)(resuming, locked, submitter)
    const { progress } = begun
    const doneBefore = progress.executed.copy()
    const settled =
      pair === null
        ? new Map()
        : await settle({ client, pair, progress, planned: plan?.lines ?? null, terminal, archived: resuming.archived })
    if (plan !== null) tellDuplicates(plan.duplicates, terminal)
    return { journal: journalOf(begun, resuming), doneBefore, settled, close }
  } catch (error) {
    await close(false)
    throw error
  }
}

/** `pay.csv`, or `pay.xlsx.March`. Signs that a path may not have are spelled out. */
function listName({ file, sheet = null }: Resuming): string {
  return sheet === null
    ? file
    : `${file}.${sheet.replace(/[^\p{L}\p{N}-]/gu, (sign) => `_${sign.codePointAt(0)!.toString(16)}_`)}`
}

interface Begun {
  readonly progress: Progress
  readonly paid: PaidFiles | null
}

async function goOn(resuming: Resuming, locked: ProgressFile, submitter: Submitter): Promise<Begun> {
  const { file, client, plan, terminal } = resuming
  const progress = await withoutGivenUp(await open(resuming, locked), resuming)
  keepSealed(progress, resuming)
  if (plan === null) return { progress, paid: null }
  const canExecute = await executableIn(plan, client, submitter.signer)
  const gone = progress.taken().missingIn(plan.lines)
  if (gone > 0) await confirmChanged({ plan, terminal, canExecute }, progress, gone, resuming.reading ?? null)
  const changed = { ...resuming, plan, progress, gone, signer: submitter.signer }
  await confirmCorrectedReferences(changed)
  await confirmSkippedRecords(changed, client)
  const signers = await signersOf(plan, client, submitter.signer)
  const submission = { ...submitter, run: progress.run, file: resolve(file), progress: locked.path }
  return { progress, paid: await claimPayments({ plan, terminal, canExecute, submission, progress, signers }) }
}

/** The earlier progress stays until everything is confirmed. */
async function restart(resuming: Resuming, locked: ProgressFile, submitter: Submitter): Promise<Begun> {
  const { file, options, client, plan, terminal } = resuming
  const run = newRun()
  const wasSealed = locked.isSealed
  keepSealed({ isSealed: wasSealed, file: locked.path }, resuming)
  const begin = async () => withoutGivenUp(await locked.begin(run, wasSealed ? [{ sealed: true }] : []), resuming)
  if (plan === null) return { progress: await begin(), paid: null }
  const checking = { plan, terminal, canExecute: await executableIn(plan, client, submitter.signer) }
  const mayRepeat = plan.payments.total > 0 && locked.isBegun
  const isConfirmed =
    options.yes === true || (mayRepeat && (await confirmRestart(checking, await open(resuming, locked))))
  const signers = isConfirmed ? null : await signersOf(plan, client, submitter.signer)
  const submission = { ...submitter, run, file: resolve(file), progress: locked.path }
  const paid = await claimPayments({ ...checking, submission, progress: null, signers })
  return { progress: await begin(), paid }
}

function keepSealed(progress: Pick<Progress, 'isSealed' | 'file'>, { isSealed, plan, file }: Resuming): void {
  if (progress.isSealed && !isSealed && plan?.plain.length !== 0)
    throw notSealed(`${progress.file} shows that the records of ${file} were sealed`)
}

async function open({ client, pair, lines }: Resuming, locked: ProgressFile): Promise<Progress> {
  const converting = { client, facts: await client.chainFacts(), signer: pair?.publicKey ?? null, lines }
  return locked.open((file, header) => convertEarlier(file, header, converting))
}

async function end({ progress, paid }: Begun, isComplete: boolean, plan: Plan | null): Promise<void> {
  progress.ended(isComplete, plan?.writesRecords ? { list: plan.list, length: plan.lines.total } : null)
  await progress.flushed()
  const taken = progress.taken()
  // The progress file knows a payment with a reference under another digest.
  paid?.release((digest, isBare) => (isBare ? taken.total : taken.of(digest)) > 0, isComplete)
}

/** RC5. Call it before the check for repeated payments, which looks only at the lines that are due. */
async function withoutGivenUp(progress: Progress, resuming: Resuming): Promise<Progress> {
  const { client, terminal } = resuming
  const doubted = progress.doubtedBy((await client.chainFacts()).continuations ?? [])
  const count = doubted.reduce((sum, { lines }) => sum + lines.length, 0)
  if (count === 0) return progress
  // Lines that came signed do not stay open, so no later run would ask.
  const signed = doubted.flatMap((entry) => ('dropped' in entry && entry.dropped !== '' ? entry.lines : []))
  await confirmPayingAgain(await barePaymentsAmong(new Set(signed), resuming), terminal)
  progress.takeBack(doubted)
  const lines = count === 1 ? '1 line is' : `${formatCount(count)} lines are`
  terminal.tell(`The members have rolled back blocks since an earlier run, so ${lines} sent again.`)
  return progress
}

/** The digests of the signed lines that pay without a reference. In input that can be read only once, each of them may. */
async function barePaymentsAmong(signed: ReadonlySet<string>, { plan, lines }: Resuming): Promise<readonly string[]> {
  if (signed.size === 0 || plan === null) return [...signed]
  const found: string[] = []
  for await (const line of lines()) {
    const content = readLine(line)
    if (!content.ok || content.value.kind !== 'signed') continue
    const digest = digestOf(content.value, null)
    if (signed.has(digest) && paysWithoutReference(content.value.bytes)) found.push(digest)
  }
  return found
}

function tellDuplicates([first, ...more]: readonly number[], terminal: Terminal): void {
  if (first === undefined) return
  const lines =
    more.length === 0 ? `Line ${first} repeats` : `Line ${first} and ${formatCount(more.length)} more repeat`
  terminal.tell(`${lines} the payment and the reference of an earlier line. A reference is paid only once.`)
}

function journalOf({ progress, paid }: Begun, { reading, isSealed }: Resuming): Journal {
  return {
    async sending(sent) {
      if (sent.pays && reading) progress.reads(reading)
      if (isSealed) progress.seals()
      await progress.sending(sent)
      if (!sent.pays || paid === null || paid.sending(sent.sent)) return
      progress.dropped(sent.sent)
      throw outdated({ progress: progress.file })
    },
    done: (...entry) => progress.done(...entry),
    dropped: (id) => progress.dropped(id),
  }
}
