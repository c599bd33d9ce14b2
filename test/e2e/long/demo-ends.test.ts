import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, rmSync } from 'node:fs'
import { afterEach, expect, test } from 'vitest'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { descendants, isAlive, printedUntil, startDemo } from '../demo-process.ts'

const LEFT_MS_MAX = 5_000
/** 12 nodes, workerd, and the watchdog shell. */
const CHILDREN_MIN = 14

let demo: ChildProcess | undefined
let children: number[] = []
let folder = ''
afterEach(() => {
  demo?.kill('SIGKILL')
  for (const pid of children.filter(isAlive)) process.kill(pid, 'SIGKILL')
  rmSync(folder, { recursive: true, force: true })
})

async function runningDemo(): Promise<ChildProcess> {
  demo = startDemo()
  const lines = await printedUntil(demo, /^up after/)
  folder = /data folder (\S+)/.exec(lines.join('\n'))![1]!
  children = descendants(demo.pid!)
  expect(children.length).toBeGreaterThanOrEqual(CHILDREN_MIN)
  return demo
}

test('after `kill -9` of the demo, no child process is left within five seconds, not even a frozen one', async () => {
  const running = await runningDemo()
  process.kill(children[3]!, 'SIGSTOP')
  running.kill('SIGKILL')
  await waitFor('the children to end', LEFT_MS_MAX, () => !children.some(isAlive))
})

test('after Ctrl-C, neither a child process nor the data folder is left within five seconds', async () => {
  const running = await runningDemo()
  const ended = once(running, 'exit')
  running.kill('SIGINT')
  await waitFor('the children to end', LEFT_MS_MAX, () => !children.some(isAlive))
  expect((await ended)[0]).toBe(130)
  expect(existsSync(folder)).toBe(false)
})
