import { execFileSync, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createLogger } from '../../../node-runtime/src/cli/logger.ts'
import { stopStep } from '../../../node-runtime/src/platform/program/end-process.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const PROGRAM = join(import.meta.dirname, '../../../node-runtime/src/platform/program')

function runScript(script: string) {
  const options = { encoding: 'utf8', timeout: 20_000, killSignal: 'SIGKILL' } as const
  return spawnSync(process.execPath, ['--inspect-port=127.0.0.1:0', '--input-type=module', '-e', script], options)
}

test('[HO3] a step of a stop that hangs or fails is logged, and the stop goes on', async () => {
  const lines: unknown[] = []
  const to = { write: (line: string) => void lines.push(JSON.parse(line)) }
  const log = await createLogger({ level: 'info', base: {}, readable: false, to })
  await stopStep('a', 1, log, () => new Promise(() => {}))
  await stopStep('b', 60_000, log, () => expect.fail('no room'))
  await stopStep('c', 60_000, log, async () => undefined)
  expect(lines).toMatchObject([
    { event: 'stop-step-failed', step: 'a', why: 'no end within 0.001 s' },
    { event: 'stop-step-failed', step: 'b', why: 'no room' },
  ])
})

test('[HO3] a process ends with its status and its last line although a read never returns', () => {
  const never = join(temporaryFolder(), 'never')
  execFileSync('mkfifo', [never])
  const ended = runScript(`
    import { readFile } from 'node:fs'
    import { exitNow } from '${PROGRAM}/end-process.ts'
    import { shieldOutput } from '${PROGRAM}/service-output.ts'
    shieldOutput()
    readFile('${never}', () => {})
    console.log('the last line')
    setTimeout(() => exitNow(74), 50)
  `)
  expect(ended).toMatchObject({ status: 74, stdout: 'the last line\n', stderr: '' })
})

test('[HO3] a process ends with its status although a worker never returns from the system', () => {
  const never = join(temporaryFolder(), 'never')
  execFileSync('mkfifo', [never])
  const ended = runScript(`
    import { openSync } from 'node:fs'
    import { Worker } from 'node:worker_threads'
    import { exitNow } from '${PROGRAM}/end-process.ts'
    new Worker("process.getBuiltinModule('fs').readFileSync('${never}')", { eval: true })
    // Returns when the worker has opened the pipe.
    openSync('${never}', 'w')
    exitNow(74)
  `)
  expect(ended).toMatchObject({ status: 74, stderr: '' })
})

test('[HO2] a debugger that SIGUSR1 has opened before Baton ran is closed, also when Node opens it again', () => {
  const ended = runScript(`
    import { open, url } from 'node:inspector'
    import { setTimeout as sleep } from 'node:timers/promises'
    import { closeUnaskedDebugger } from '${PROGRAM}/signals.ts'
    open()
    closeUnaskedDebugger()
    console.log(url())
    open()
    await sleep(1)
    console.log(url())
  `)
  expect(ended).toMatchObject({ status: 0, stdout: 'undefined\nundefined\n' })
})

test('[HO2] SIGUSR1 opens no debugger once Baton runs', () => {
  const ended = runScript(`
    import { once } from 'node:events'
    import { url } from 'node:inspector'
    import { ignoreSignals } from '${PROGRAM}/signals.ts'
    ignoreSignals(['submit'])
    const alive = setInterval(() => {}, 1_000)
    process.kill(process.pid, 'SIGUSR1')
    await once(process, 'SIGUSR1')
    clearInterval(alive)
    console.log(url())
  `)
  expect(ended).toMatchObject({ status: 0, stdout: 'undefined\n' })
})
