/** HO2: signals that must do no harm. This file imports nothing, so that it runs before the rest of the program is loaded. */

/** By default, each of these ends the process. Node itself ignores SIGPIPE and SIGXFSZ. */
export const IGNORED_SIGNALS: readonly NodeJS.Signals[] = [
  'SIGUSR1',
  'SIGUSR2',
  'SIGALRM',
  'SIGVTALRM',
  'SIGIO',
  'SIGPWR',
  'SIGSTKFLT',
  // The profiler of V8 needs this one.
  ...(process.execArgv.some((option) => option.includes('prof')) ? [] : (['SIGPROF'] as const)),
]

/** The commands that run until they are stopped. */
const SERVICE = /^((control-plane|network) )?run( |$)/

/** @param words the arguments after the script name */
export function ignoreSignals(words: readonly string[]): void {
  // Without a listener, SIGUSR1 opens Node's debugger, which gives the keys of this process to every user of the host.
  const signals = SERVICE.test(words.join(' ')) ? [...IGNORED_SIGNALS, 'SIGHUP'] : ['SIGUSR1']
  for (const signal of signals) process.on(signal, () => undefined)
}

/** For one signal, Node opens the debugger twice: at once, and when its event loop next runs. A busy host can delay the second time. */
const LOOKS_AFTER_MS = [0, 100, 1_000, 10_000]

/** SIGUSR1 may have come while Node itself started. A debugger that an option of Node asks for stays open. */
export function closeUnaskedDebugger(): void {
  const options = [...process.execArgv, process.env.NODE_OPTIONS ?? ''].join(' ')
  if (!process.features.inspector || /--inspect(-brk|-wait)?(=|\s|$)/.test(options)) return
  const inspector = process.getBuiltinModule('node:inspector')
  const close = () => inspector.url() !== undefined && inspector.close()
  close()
  for (const ms of LOOKS_AFTER_MS) setTimeout(close, ms).unref()
}
