/** HO6: what a process leaves for the next one about a hang, a failed start, a clean stop, or a call that may end it. A disk that refuses these files ends no node. */

import { existsSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Death } from '@baton/shared/core/chain/execution/overruns'
import { LOCK_FILE, lockFolder } from '../../platform/files/folder-lock.ts'

/** Exists only while a call into a module takes long. */
const CALL_FILE = 'module-call.json'
const DEATHS_FILE = 'module-deaths.json'
const HANG_FILE = 'last-hang.json'
const FAILED_START_FILE = 'failed-start.json'
const STOP_FILE = 'last-stop.json'
const DEATHS_KEPT = 64

export type ModuleDeath = Death & { readonly module: string }

interface Hang {
  readonly at: number
  readonly afterMs: number
  readonly where: string
}

interface FailedStart {
  readonly at: number
  readonly code: string
  readonly what: string
  readonly remedy: string
}

export function noteLongCall(folder: string, call: ModuleDeath | null): void {
  write(join(folder, CALL_FILE), call)
}

/** Call it with the lock of the folder. `last`: the call in which the last process has ended. */
export function takeDeaths(folder: string): {
  readonly all: readonly ModuleDeath[]
  readonly last: ModuleDeath | null
} {
  const [last = null] = read<ModuleDeath>(join(folder, CALL_FILE))
  const all = [read<ModuleDeath>(join(folder, DEATHS_FILE)), last ?? []].flat().slice(-DEATHS_KEPT)
  if (last !== null && write(join(folder, DEATHS_FILE), all)) noteLongCall(folder, null)
  return { all, last }
}

/** Does not block, because a disk that hangs must not keep the process from ending. */
export async function noteHang(folder: string, hang: Hang): Promise<void> {
  await writeFile(join(folder, HANG_FILE), JSON.stringify(hang), { mode: 0o600 }).catch(() => undefined)
}

export function lastHang(folder: string): Hang | undefined {
  return read<Hang>(join(folder, HANG_FILE))[0]
}

/** Leaves no file in the folder of a node that runs, nor one that the user of the node could not read. */
export function noteFailedStart(folder: string, failed: FailedStart): void {
  try {
    if (statSync(folder).uid !== (process.geteuid?.() ?? 0)) return
    // A backup has no lock file, and loses the check of its sums when it gets one.
    const lock = existsSync(join(folder, LOCK_FILE)) ? lockFolder(folder) : null
    write(join(folder, FAILED_START_FILE), failed)
    lock?.release()
  } catch {
    // There is no folder yet, or another process has it.
  }
}

export function forgetFailedStart(folder: string): void {
  write(join(folder, FAILED_START_FILE), null)
}

export function lastFailedStart(folder: string): FailedStart | undefined {
  return read<FailedStart>(join(folder, FAILED_START_FILE))[0]
}

interface CleanStop {
  readonly at: number
  /** The folders with copies that did not answer then. */
  readonly failing: readonly string[]
}

export function noteCleanStop(folder: string, stop: CleanStop): void {
  write(join(folder, STOP_FILE), stop)
}

/** Removes the note of the last process. A snapshot of a running node has no such note. */
export function takeCleanStop(folder: string): CleanStop {
  const [stop] = read<CleanStop>(join(folder, STOP_FILE))
  return Array.isArray(stop?.failing) && write(join(folder, STOP_FILE), null) ? stop : { at: 0, failing: [] }
}

function read<Content>(file: string): readonly Content[] {
  try {
    return [JSON.parse(readFileSync(file, 'utf8'))].flat().filter((one) => typeof one?.at === 'number')
  } catch {
    return []
  }
}

/** Without a sync: the file must outlast a process, not a host. */
function write(file: string, content: object | null): boolean {
  try {
    if (content === null) rmSync(file, { force: true })
    else {
      writeFileSync(`${file}.new`, JSON.stringify(content), { mode: 0o600 })
      renameSync(`${file}.new`, file)
    }
    return true
  } catch {
    return false
  }
}
