/** What Linux tells about a process. */
import { readFileSync } from 'node:fs'

export interface Process {
  readonly pid: number
  readonly parent: number
  readonly session: number
  /** In ticks since the boot. A later process with the same id has another value. */
  readonly started: number
  readonly isZombie: boolean
}

/** Null when there is no such process, and on other systems. */
export function processOf(pid: number): Process | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    // The name of the program comes before, in parentheses, and may have any characters.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    const [parent, session, started] = [Number(fields[1]), Number(fields[3]), Number(fields[19])]
    return { pid, parent, session, started, isZombie: fields[0] === 'Z' }
  } catch {
    return null
  }
}
