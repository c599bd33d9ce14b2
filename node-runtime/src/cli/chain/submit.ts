import { BatonError } from '@baton/shared/base/errors'
import { apiCredentials } from '../../client/api-credentials.ts'
import { BatonClient } from '../../client/baton-client.ts'
import { nodeUrls } from '../../client/node-urls.ts'
import { withNetwork } from '../../client/with-network.ts'
import { watchChain, withChain } from '../../ledger-tools/submit/chain-notice.ts'
import { checkFile, inputOf, readingOf } from '../../ledger-tools/submit/input.ts'
import { preview } from '../../ledger-tools/submit/preview.ts'
import { drawProgress } from '../../ledger-tools/submit/progress-bar.ts'
import { CLEAR, Report } from '../../ledger-tools/submit/report.ts'
import { type ResumeOptions, resume } from '../../ledger-tools/submit/resume.ts'
import { Sealing } from '../../ledger-tools/submit/sealing.ts'
import { sendLines, withoutKey } from '../../ledger-tools/submit/send-lines.ts'
import type { Archived } from '../../ledger-tools/submit/settle.ts'
import { summarize, type Tally } from '../../ledger-tools/submit/tally.ts'
import { type Terminal, terminalOf } from '../../ledger-tools/submit/terminal.ts'
import { EXIT_STATUS } from '../../platform/program/exit-status.ts'
import type { KeyOptions } from '../../setup/identity/key-options.ts'
import type { SigningKey } from '../../setup/identity/signing-key.ts'
import { stopSignal } from '../stop-signal.ts'
import { clientKeyOf } from './client-key.ts'
import type { Options } from './commands.ts'
import { checkNetwork, trusted } from './proving.ts'

export type SubmitOptions = Options['submit']

const INTERRUPTED = 130

/**
 * Submits every line, or row of a table, and waits until its block is held. An invalid line is reported and does not stop the others. The same command
 * later submits the lines that were not executed. Status 0 means that all were (CLI6, CLI7, CLI20).
 * @throws BatonError CONFIG_UNREADABLE, IDENTITY_INVALID, BAD_REQUEST (a line to sign and no key, a table without a mapping), UNREACHABLE …
 */
export async function submit(file: string, options: SubmitOptions): Promise<void> {
  if (options.preview) return preview(file, options)
  const { url, concurrency, retryFor } = options
  await withNetwork({ url, connections: concurrency, retryForMs: retryFor * 1_000 }, async (client) => {
    // A reader that closes standard output ends the process with the status of that moment.
    process.exitCode = INTERRUPTED
    process.exitCode = await submitFile(file, options, { client, terminal: terminalOf(options), onSending: stopSignal })
  })
}

export interface Surroundings {
  readonly client: BatonClient
  readonly terminal: Terminal
  /** Is called when the first line is about to be read for sending. The signal stops the run after the transactions in flight. */
  readonly onSending: () => AbortSignal
}

/** Returns the exit status. */
export async function submitFile(file: string, options: SubmitOptions, surroundings: Surroundings): Promise<number> {
  const { client, terminal } = surroundings
  const given = inputOf(options)
  const pair = await keyOf(options)
  const { plan, checks, sheet, isPipe, ahead, lines } = await checkFile(
    file,
    { given, options },
    client,
    pair?.publicKey ?? null,
  )
  if (pair === null && plan?.unsigned) throw withoutKey(plan.unsigned)
  const isSealed = given.sealFor !== undefined
  const tally: Tally = { total: plan?.total ?? null, skipped: 0, executed: 0, refused: 0, failed: 0 }
  const stopWatching = watchChain(client, tally, (text) => process.stderr.write(`${CLEAR}${text}`))
  const sealing = new Sealing(() => provingClient(client, options))
  let status: number | null = null
  try {
    if (plan !== null) await sealing.check(plan, isSealed, client)
    const resumed = await resume({
      file,
      sheet,
      reading: readingOf(given),
      isPipe,
      isSealed,
      options,
      client,
      pair,
      plan,
      lines: ahead,
      terminal,
      archived: archivedIn(options),
    })
    const stopped = surroundings.onSending()
    stopped.addEventListener('abort', () => {
      process.stderr.write('\nstopping after the transactions in flight; interrupt again to stop at once\n')
    })
    const start = performance.now()
    const stopDrawing = process.stderr.isTTY && !options.json ? drawProgress(tally, start, process.stderr) : null
    try {
      const report = new Report(tally, options.json === true)
      await sendLines(lines, { file, client, pair, sealing, plan, checks, resumed, report, stopped, pace: options })
      status = stopped.aborted ? INTERRUPTED : tally.failed + tally.refused > 0 ? EXIT_STATUS.client : 0
      return status
    } finally {
      stopDrawing?.()
      process.stderr.write(`${summarize(tally, performance.now() - start)}\n`)
      await resumed.close(status === 0)
    }
  } catch (error) {
    throw await withChain(error, client, howToGoOn(error, isPipe && options.resume === undefined, options))
  } finally {
    stopWatching()
    await sealing.close()
  }
}

function archivedIn({ archive, genesis }: SubmitOptions): Archived | undefined {
  if (archive === undefined) return undefined
  return async (...asked) =>
    (await import('./from-archive.ts')).archivedReceipt(
      { archive },
      (await trusted(genesis, undefined)).genesis,
      ...asked,
    )
}

/** Null: none is given. */
async function keyOf(options: KeyOptions): Promise<SigningKey | null> {
  return (options.key ?? options.signerCommand ?? options.publicKey) === undefined ? null : clientKeyOf(options)
}

/** @throws BatonError GENESIS_INVALID, PROOF_INVALID */
async function provingClient(client: BatonClient, options: SubmitOptions): Promise<BatonClient> {
  const trust = await trusted(options.genesis, options.application)
  await checkNetwork(client, trust.genesis, options)
  const retryForMs = options.retryFor * 1_000
  return new BatonClient({ ...apiCredentials(), ...trust, urls: nodeUrls(options.url), retryForMs })
}

function howToGoOn(error: unknown, isForgotten: boolean, { restart }: ResumeOptions): string {
  if (!isForgotten)
    return `run the same command again${restart ? ', but without --restart' : ''}: it continues where it stopped`
  const id = error instanceof BatonError ? (error.details.id ?? 'ID') : 'ID'
  return `submit only the lines that were not executed (baton query transaction ${id}): without --resume, the same input would execute again`
}
