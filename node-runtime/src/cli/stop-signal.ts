import { constants } from 'node:os'
import { exitNow } from '../platform/program/end-process.ts'

/** By default, the last two end a process without a handover, and write its memory with the keys into a core file. */
export const SERVICE_STOP_SIGNALS: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM', 'SIGQUIT', 'SIGXCPU']

/** Aborts on the first of these signals. The second one ends the process at once, with status 128 + its number. */
export function stopSignal(signals: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM']): AbortSignal {
  const controller = new AbortController()
  for (const signal of signals) {
    process.on(signal, () => {
      if (controller.signal.aborted) exitNow(128 + constants.signals[signal])
      controller.abort(signal)
    })
  }
  return controller.signal
}

/** Resolves when the signal aborts, or has aborted already. */
export function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve()
    else signal.addEventListener('abort', () => resolve(), { once: true })
  })
}

/** For a command that removes its unfinished files when the process exits. A signal alone would end it without that. */
export function exitOnSignal(): void {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => exitNow(128 + constants.signals[signal]))
  }
}
