/** Runs `baton control-plane run` of this checkout. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { batonScript } from '../../../node-runtime/src/platform/program/entry.ts'
import { EXIT_WITH_PARENT } from '../../../node-runtime/src/platform/program/exit-with-parent.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'

const START_MS_MAX = 90_000

/** Resolves when the control plane answers, with the function that stops it. */
export async function runControlPlaneCommand(url: string, ...options: string[]): Promise<() => Promise<void>> {
  const child = spawn(
    process.execPath,
    [batonScript(), 'control-plane', 'run', '--listen', new URL(url).host, ...options],
    {
      env: { ...process.env, [EXIT_WITH_PARENT]: '1' },
    },
  )
  const closed = once(child, 'close')
  let log = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (log += chunk.toString()))
  await waitFor('the control plane to listen', START_MS_MAX, () => {
    if (child.exitCode !== null) throw new Error(`the control plane has ended:\n${log}`)
    return log.includes('"event":"listening"')
  }).catch((error: unknown) => {
    child.kill('SIGKILL')
    throw error
  })
  return async () => {
    child.kill()
    await closed
  }
}
