/** DR5: a process that outlives the drill, to finish it. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { batonScript } from '../../platform/program/entry.ts'

/** Waits until its input closes, which the kernel does also after `kill -9`. A shell waits with far less memory than Node. */
const WAIT = 'read -r _; exec "$@"'

/**
 * It writes where this process does.
 * @param options of `baton drill --finish`
 * @returns the function that dismisses it
 */
export async function callUnderstudy(folder: string, options: readonly string[]): Promise<() => void> {
  const finish = [process.execPath, batonScript(), 'drill', '--finish', folder, ...options]
  // In a session of its own, neither Ctrl-C nor the end of the terminal reaches it.
  const child = spawn('/bin/sh', ['-c', WAIT, 'baton-guard', ...finish], {
    stdio: ['pipe', 'inherit', 'inherit'],
    detached: true,
  })
  await once(child, 'spawn')
  // If this process fails, it must end for the other one to begin.
  child.unref()
  ;(child.stdin as Socket).unref()
  return () => void child.kill('SIGKILL')
}
