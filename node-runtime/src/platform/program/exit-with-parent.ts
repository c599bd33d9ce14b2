import { exitNow } from './end-process.ts'

/**
 * Ends a child process of the demo when the demo ends. The demo holds the writing end of the child's standard input, which the kernel closes
 * even after kill -9. Enabled by `BATON_EXIT_WITH_PARENT=1` only, because a daemon under systemd has no standard input.
 */
export const EXIT_WITH_PARENT = 'BATON_EXIT_WITH_PARENT'

/** Calls `exit` when standard input ends, if the environment enables it. Must be called before any slow work at start. */
export function exitWithParent(
  environment: NodeJS.ProcessEnv = process.env,
  input: NodeJS.ReadStream = process.stdin,
  exit: () => void = () => exitNow(0),
): void {
  if (environment[EXIT_WITH_PARENT] !== '1') return
  input.once('end', exit)
  input.once('error', exit)
  input.resume()
  // This listener must not keep a failed command running. Files and the streams of tests have no `unref`.
  if ('unref' in input && typeof input.unref === 'function') input.unref()
}
