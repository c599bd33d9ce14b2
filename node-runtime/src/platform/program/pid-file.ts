/** A file with the id of a child process, for an operator and for commands. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'

/** HO3: the child runs also without the file, so this never throws. @param pid null: it has ended */
export function notePid(pidFile: string, pid: number | null): void {
  try {
    if (pid === null) rmSync(pidFile, { force: true })
    else writeFileSync(pidFile, String(pid))
  } catch {
    // Whoever reads the file finds no process.
  }
}

export function pidIn(pidFile: string): number | null {
  const pid = existsSync(pidFile) ? Number(readFileSync(pidFile, 'utf8')) : Number.NaN
  return Number.isSafeInteger(pid) && pid > 1 ? pid : null
}
