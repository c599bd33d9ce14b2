/** A command with the processes that stem from it, also those in sessions of their own. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { onTestFinished } from 'vitest'
import { ENV } from './installed-package.ts'

export function startFamily(command: string, words: readonly string[], cwd: string, variables: object = {}) {
  const child = spawn(command, words, { cwd, env: { ...ENV, ...variables }, detached: true })
  let output = ''
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (text) => {
      output += text
    })
  let members = new Map([[child.pid!, command]])
  /** Their names. An orphan is known only if an earlier call has seen it. */
  function living(): string[] {
    const all = execFileSync('ps', ['-Ao', 'pid=,ppid=,stat=,comm='], { encoding: 'utf8' })
      .split('\n')
      .map((line) => line.trim().split(/\s+/))
      .filter(([, , state]) => state?.startsWith('Z') === false)
      .map(([pid, parent, , name]) => ({ pid: Number(pid), parent: Number(parent), name: name! }))
    const found = new Set(all.filter(({ pid }) => members.has(pid)))
    for (const { pid } of found) for (const one of all) if (one.parent === pid) found.add(one)
    members = new Map([...found].map(({ pid, name }) => [pid, name]))
    return [...members.values()]
  }
  onTestFinished(({ task }) => {
    if (task.result?.state === 'fail') console.error(output)
    living()
    for (const pid of members.keys()) {
      try {
        process.kill(pid, 'SIGKILL')
      } catch {
        // It has ended with its parent.
      }
    }
  })
  return { pid: child.pid!, exited: once(child, 'exit'), output: () => output, living }
}
