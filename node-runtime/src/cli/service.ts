/** What `baton run` and `baton control-plane run` do alike: their output, their signals, their start and their end (HO1 to HO3). */
import { setTimeout as sleep } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import type { Log } from '@baton/shared/base/log'
import { startWhenFree } from '../daemon/start-when-free.ts'
import { fail } from '../platform/program/command-io.ts'
import { exitNow, exitSoon } from '../platform/program/end-process.ts'
import { exitWithParent } from '../platform/program/exit-with-parent.ts'
import { explainError } from '../platform/program/explain-error.ts'
import { onOutputRecovered, shieldOutput } from '../platform/program/service-output.ts'
import { IGNORED_SIGNALS } from '../platform/program/signals.ts'
import { createLogger, type LoggerOptions } from './logger.ts'
import { aborted, SERVICE_STOP_SIGNALS, stopSignal } from './stop-signal.ts'

export interface Service<Running extends Rereading> {
  readonly log: LoggerOptions
  /** Wait for a port or an address that is not free yet, however long it takes. */
  readonly wait: boolean
  start(log: Log): Promise<Running>
  /** Resolves when the service has stopped. */
  serve(running: Running, stopped: AbortSignal, log: Log): Promise<void>
}

interface Rereading {
  /** Reads the certificates and tokens now. */
  readAgain(): void
}

/** Without `--wait`. A program that has had the port may need a moment to end. */
const PATIENCE_MS = 5_000
/** How long a stop waits for a start that is under way. */
const LAST_START_MS = 5_000

/** Does not return. @param prepare reads the configuration. @throws what `prepare` throws */
export async function runService<Running extends Rereading>(prepare: () => Service<Running>): Promise<never> {
  exitWithParent()
  shieldOutput()
  const service = prepare()
  const stopped = stopSignal(SERVICE_STOP_SIGNALS)
  const log = await createLogger(service.log)
  logHostEvents(log)
  // After a broken invariant the process must not sign or acknowledge anything, so it ends at once.
  process.on('uncaughtException', (error) => {
    logFailure(error, log)
    exitNow()
  })
  try {
    const running = await startUnlessStopped(service, stopped, log)
    if (running !== null) {
      process.on('SIGHUP', () => running.readAgain())
      await service.serve(running, stopped, log)
    }
  } catch (error) {
    logFailure(error, log)
  }
  return exitSoon()
}

function startUnlessStopped<Running extends Rereading>(
  { start, wait }: Service<Running>,
  stopped: AbortSignal,
  log: Log,
): Promise<Running | null> {
  const ms = wait ? Number.POSITIVE_INFINITY : PATIENCE_MS
  const givenUp = aborted(stopped).then(() => sleep(LAST_START_MS, null))
  return Promise.race([startWhenFree(() => start(log), { ms, log, stopped }), givenUp])
}

function logHostEvents(log: Log): void {
  onOutputRecovered((output, lines, why) =>
    log.warn({ event: 'lines-dropped', output, lines, why }, `${lines} lines of ${output} were dropped: ${why}`),
  )
  for (const signal of IGNORED_SIGNALS) {
    process.on(signal, () => log.info({ event: 'signal-ignored', signal }, `${signal} is ignored`))
  }
  process.on('SIGHUP', () => log.info({ event: 'reading-again' }, 'SIGHUP: certificates and tokens are read again'))
}

/** Also sets the exit status. */
function logFailure(error: unknown, log: Log): void {
  const { code, what, remedy } = explainError(error)
  // A stack trace helps only with an unexpected error.
  log.fatal({ code, remedy, ...(error instanceof BatonError ? {} : { err: error }) }, what)
  fail(error)
}
