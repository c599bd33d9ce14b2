import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { endLeftOver, noteWorkerd } from '../../../node-runtime/src/operator/control-plane/left-over.ts'

let folder: string
let child: ChildProcess
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'baton-left-over-'))
  child = spawn('sleep', ['60'], { stdio: 'ignore' })
  await once(child, 'spawn')
})
afterEach(() => {
  child.kill('SIGKILL')
  rmSync(folder, { recursive: true, force: true })
})

test('[CP3] a process that a killed control plane has left behind is ended before the next one starts', async () => {
  noteWorkerd(folder, child.pid!)
  const ended = once(child, 'exit')
  await endLeftOver(folder)
  expect((await ended)[1]).toBe('SIGKILL')
  await endLeftOver(folder)
})

test('[CP3] another process that has got its id meanwhile is left alone', async () => {
  await endLeftOver(folder)
  for (const noted of [`${child.pid} 1`, `${child.pid}`, 'noise', '']) {
    writeFileSync(join(folder, 'workerd.pid'), noted)
    await endLeftOver(folder)
  }
  expect([child.exitCode, child.signalCode]).toEqual([null, null])
})

test('[CP3] workerd ends when its command is killed', async () => {
  const source = join(import.meta.dirname, '../../../node-runtime/src/operator/control-plane/left-over.ts')
  const script = `require(${JSON.stringify(source)}).endWithThisProcess({ pid: ${child.pid}, ended: new Promise(() => {}) })
    process.kill(process.pid, 'SIGKILL')`
  spawn(process.execPath, ['-e', script], { stdio: 'inherit' })
  expect((await once(child, 'exit'))[1]).toBe('SIGKILL')
}, 30_000)
