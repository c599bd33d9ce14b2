/**
 * Ends the workerd that a killed control plane has left behind. It reaches no node any more, but its alarms still run: beside a new workerd it would
 * write old registries over new ones. Linux only; elsewhere nothing tells whether a process id has passed to another program.
 */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import { reasonOf } from '../../platform/files/file-error.ts'
import { processOf } from '../../platform/program/process-of.ts'
import { Watchdog } from '../../platform/program/watchdog.ts'

const FILE = 'workerd.pid'
const END_MS_MAX = 5_000

/** Remembers the process that has the databases of this folder open. Returns a warning if it cannot (HO3). */
export function noteWorkerd(folder: string, pid: number): string | null {
  const file = join(folder, FILE)
  try {
    writeFileSync(file, `${pid} ${beginOf(pid) ?? ''}\n`)
    return null
  } catch (error) {
    return `${file} cannot be written: ${reasonOf(error)}. If this command is killed on a host without /bin/sh, end workerd (process ${pid}) before the next start`
  }
}

/** On a host without a shell, the next start ends workerd. */
export function endWithThisProcess({ pid, ended }: { readonly pid: number; readonly ended: Promise<void> }): void {
  const watchdog = new Watchdog()
  watchdog.start()
  watchdog.watch(pid)
  void ended.then(() => {
    watchdog.forget(pid)
    watchdog.stop()
  })
}

/** The caller holds the lock of the folder, so no control plane runs. @throws BatonError DATA_FOLDER_IN_USE when the process does not end */
export async function endLeftOver(folder: string): Promise<void> {
  const [pid, begin] = noted(folder)
  if (pid === undefined || begin === undefined || beginOf(pid) !== begin) return
  try {
    process.kill(pid, 'SIGKILL')
  } catch {
    // It has ended meanwhile, or belongs to another user: the wait tells.
  }
  for (const until = performance.now() + END_MS_MAX; beginOf(pid) === begin; await sleep(20)) {
    if (performance.now() < until) continue
    throw new BatonError(
      'DATA_FOLDER_IN_USE',
      `workerd of an earlier control plane (process ${pid}) still uses ${folder}`,
      {
        remedy: `stop process ${pid} (kill -9 ${pid}), then start the control plane again`,
      },
    )
  }
}

function noted(folder: string): readonly [pid?: number, begin?: string] {
  try {
    const [, pid, begin] = /^(\d+) (\d+)$/.exec(readFileSync(join(folder, FILE), 'utf8').trim()) ?? []
    return pid === undefined || begin === undefined ? [] : [Number(pid), begin]
  } catch {
    return []
  }
}

/** When the process began; null if it does not run. */
function beginOf(pid: number): string | null {
  const found = processOf(pid)
  return found === null || found.isZombie ? null : String(found.started)
}
