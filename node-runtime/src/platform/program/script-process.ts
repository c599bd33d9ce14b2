/** A small script in a Node process of its own, for work that no thread could be stopped in. */
import { type ChildProcess, spawn } from 'node:child_process'

/** A terminal and systemd signal all processes at once, and the parent needs this one until it has stopped. An orderly exit would wait for running work. */
const PRELUDE = `
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGUSR1', 'SIGUSR2']) process.on(signal, () => {})
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'))
`

/** The script gets messages by `process.on('message')`. Null: no process can be started. */
export function startScript(
  script: string,
  { stderr = 'ignore', variables }: { readonly stderr?: 'pipe' | 'ignore'; readonly variables?: NodeJS.ProcessEnv },
): ChildProcess | null {
  const env = { ...process.env, NODE_OPTIONS: '', ...variables }
  try {
    const child = spawn(process.execPath, ['-e', PRELUDE + script], { env, stdio: ['ignore', 'ignore', stderr, 'ipc'] })
    child.on('error', () => undefined)
    return child.pid === undefined ? null : child
  } catch {
    return null
  }
}
