import { execFile } from 'node:child_process'
import { promisify } from 'node:util'

/** Options of `unshare`: a run has no way out of its own network, and none of its processes outlives it. */
export const ALONE = ['--net', '--pid', '--mount-proc', '--kill-child']
const RUN_MS_MAX = 230_000

/** Runs a script as the first process of new namespaces, and returns the lines that it has printed. */
export async function runAlone(script: string, ...words: readonly string[]): Promise<string[]> {
  const { stdout } = await promisify(execFile)('unshare', [...ALONE, process.execPath, script, ...words], {
    env: { PATH: process.env.PATH, HOME: process.env.HOME },
    timeout: RUN_MS_MAX,
    killSignal: 'SIGKILL',
  })
  return stdout.trim().split('\n')
}
