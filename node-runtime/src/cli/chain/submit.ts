import { BatonError } from '@baton/shared/errors'
import type { PublicKey } from '@baton/shared/ids'
import { BatonClient } from '../../client/baton-client.ts'
import { loadKey } from '../../identity/load-key.ts'
import { type InputLine, nameOf } from '../../input/input-line.ts'
import { type InputOptions, isStream, readLines } from '../../input/lines.ts'
import { OrderedDispatch } from '../../input/ordered-dispatch.ts'
import { withPauses } from '../../input/with-pauses.ts'
import type { OutputOptions } from '../../program/command-io.ts'
import { EXIT_STATUS } from '../../program/exit-status.ts'
import { apiCredentials } from '../api-credentials.ts'
import { nodeUrls } from '../node-urls.ts'
import { stopSignal } from '../stop-signal.ts'
import { watchChain, withChain } from './submit/chain-notice.ts'
import { type LineGroup, LineGroups } from './submit/group-lines.ts'
import { checkInput, inputOf } from './submit/input.ts'
import { ordersOf, readLine } from './submit/prepare-line.ts'
import { preview } from './submit/preview.ts'
import { drawProgress } from './submit/progress-bar.ts'
import { type Beginning, isOfOther, openProgress, type Progress, withoutProgress } from './submit/progress-file.ts'
import type { ReadingOptions } from './submit/reading-options.ts'
import { CLEAR, Report } from './submit/report.ts'
import { type Sending, sendGroup } from './submit/send-group.ts'
import { Slots } from './submit/slots.ts'
import { summarize, type Tally } from './submit/tally.ts'

export interface SubmitOptions extends OutputOptions, ReadingOptions {
  readonly url?: readonly string[]
  readonly key?: string
  readonly concurrency: number
  /** The most lines that share a transaction. */
  readonly perTransaction: number
  readonly preview?: boolean
  readonly resume?: string
  readonly restart?: boolean
  /** Seconds. */
  readonly retryFor: number
}

/**
 * Submits every line, or row of a table, and waits until its block is held. An invalid line is reported and does not stop the others. When the
 * network does not answer, the command stops, and the same command later continues from there (CLI6, CLI7).
 * @throws BatonError CONFIG_UNREADABLE, IDENTITY_INVALID, BAD_REQUEST (a line to sign and no key, a table without a mapping), UNREACHABLE …
 */
export async function submit(file: string, options: SubmitOptions): Promise<void> {
  if (options.preview) return preview(file, options)
  const reading = inputOf(options)
  const client = new BatonClient({
    ...apiCredentials(),
    urls: nodeUrls(options.url),
    connections: options.concurrency,
    retryForMs: options.retryFor * 1_000,
  })
  const { total, input } = await checkInput(file, reading, client)
  const tally: Tally = { total, skipped: 0, executed: 0, refused: 0, failed: 0 }
  let progress: Progress | undefined
  const stopped = stopSignal()
  stopped.addEventListener('abort', () => {
    process.stderr.write('\nstopping after the transactions in flight; interrupt again to stop at once\n')
  })
  const start = performance.now()
  const stopDrawing =
    process.stderr.isTTY && !options.json ? drawProgress(tally, start, process.stderr) : () => undefined
  const stopWatching = watchChain(client, tally, (text) => process.stderr.write(`${CLEAR}${text}`))
  try {
    const pair = options.key === undefined ? null : await loadKey(options.key)
    const { rules } = await client.chainFacts()
    progress = progressFor(file, options, { rules, signer: pair?.publicKey ?? null })
    const report = new Report(tally, options.json === true)
    const slots = new Slots(options.concurrency)
    const isOver = () => stopped.aborted
    await submitAll(file, { input, client, pair, progress, report, slots, tally, stopped, options, isOver })
  } catch (error) {
    throw await withChain(error, client)
  } finally {
    stopWatching()
    stopDrawing()
    await progress?.close()
    await client.close()
    process.stderr.write(`${summarize(tally, performance.now() - start)}\n`)
  }
  if (stopped.aborted) process.exitCode = 130
  else if (tally.failed + tally.refused > 0) process.exitCode = EXIT_STATUS.client
}

interface Run extends Sending {
  readonly input: InputOptions
  readonly tally: Tally
  readonly stopped: AbortSignal
  readonly options: SubmitOptions
}

/** How long to wait for more lines of a pipe before those that have come are sent. */
const PAUSE_MS = 20

async function submitAll(file: string, run: Run): Promise<void> {
  const { input, progress, tally, stopped, options, pair } = run
  const dispatch = new OrderedDispatch(options.concurrency)
  const groups = new LineGroups(progress.rules >= 2 ? options.perTransaction : 1)
  let fatal: unknown
  const sending: Sending = { ...run, isOver: () => stopped.aborted || fatal !== undefined }
  const send = async (ready: readonly LineGroup[]): Promise<void> => {
    for (const group of ready) {
      await dispatch.add(group.lines.flatMap(ordersOf), () =>
        sendGroup(sending, group).catch((error: unknown) => {
          fatal ??= error
        }),
      )
    }
  }
  /** A wrong line that ends the input. The lines before it are still submitted. */
  let wrong: BatonError | undefined
  const lines = readLines(file, { ...input, signal: stopped })
  // The rest of a regular file is certain to come, so a slow disk must not change which lines share a transaction.
  for await (const line of (await isStream(file)) ? withPauses(lines, PAUSE_MS) : lines) {
    if (sending.isOver()) break
    if (line === null) {
      await send(groups.takeOpen())
      continue
    }
    const sent = progress.sentIn(line)
    if (line.wrong === undefined && progress.isDone(line)) {
      tally.skipped += 1
      if (sent === null) continue
    }
    const content = readLine(line)
    if (!content.ok) {
      run.report.failed(line, new BatonError(content.code, content.why))
      if (!line.isNeeded) continue
      wrong = endedBy(line, file)
      break
    }
    if (content.value.kind === 'actions' && pair === null) {
      fatal = new BatonError('BAD_REQUEST', `${nameOf(line)} is not signed, and no key was given to sign it`, {
        remedy: 'give --key FILE, a key created with `baton key create`',
      })
      break
    }
    await send(groups.add({ line, content: content.value }, sent))
  }
  await send(groups.takeOpen())
  await dispatch.drained()
  if (fatal !== undefined || wrong !== undefined) throw fatal ?? wrong
  if (groups.incomplete !== null && !stopped.aborted)
    throw progress.hasChanged(`a line that was submitted with ${nameOf(groups.incomplete)}`)
}

function endedBy(line: InputLine, file: string): BatonError {
  return new BatonError(
    'BAD_REQUEST',
    `${nameOf(line)} is wrong, and what follows it depends on it: the rest was not submitted`,
    {
      remedy: `correct it and ${file === '-' ? 'submit the rest from there on' : 'run the same command again, which continues there'}; --preview lists all wrong lines`,
    },
  )
}

function progressFor(file: string, { resume, restart = false }: SubmitOptions, beginning: Beginning): Progress {
  const path = resume ?? (file === '-' ? undefined : ownProgress(file, beginning.signer))
  return path === undefined ? withoutProgress(beginning.rules) : openProgress(path, restart, beginning)
}

/** A second key that signs the same file has its own progress. */
function ownProgress(file: string, signer: PublicKey | null): string {
  const path = `${file}.progress`
  return signer !== null && isOfOther(path, signer) ? `${file}.${signer.slice(0, 8)}.progress` : path
}
