/** Lets the demo stop its processes and clean up after Ctrl-C, SIGTERM or a closed terminal. */
import { constants } from 'node:os'

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

export interface StopSignals {
  /** Rejects with `StopRequested` on the first signal. */
  readonly rejection: Promise<never>
  readonly isAsked: () => boolean
  /** Call after the cleanup. Ends the process if a signal has arrived. */
  done(): void
}

export class StopRequested extends Error {
  override readonly name = 'StopRequested'
}

export function whenAskedToEnd(): StopSignals {
  let asked: NodeJS.Signals | undefined
  let reject: (reason: StopRequested) => void
  const rejection = new Promise<never>((_, fail) => {
    reject = fail
  })
  // Prevents an unhandled rejection while no caller waits for it.
  rejection.catch(() => undefined)
  const end = (signal: NodeJS.Signals) => {
    asked ??= signal
    reject(new StopRequested(signal))
  }
  for (const signal of SIGNALS) process.on(signal, end)
  // Writing to a closed terminal fails with EIO. That counts as SIGHUP, and must not end the process before its children.
  process.stdout.removeAllListeners('error').on('error', () => end('SIGHUP'))
  return {
    rejection,
    isAsked: () => asked !== undefined,
    done() {
      for (const signal of SIGNALS) process.off(signal, end)
      if (asked !== undefined) process.exit(128 + constants.signals[asked])
    },
  }
}
