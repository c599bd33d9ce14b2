/** What Linux tells about its processes. Other systems tell nothing. */
import { readdirSync, readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { setImmediate as nextTurn } from 'node:timers/promises'

export interface Process {
  readonly pid: number
  readonly parent: number
  readonly session: number
  /** In ticks since the boot. A later process with the same id has another value. */
  readonly started: number
  readonly isZombie: boolean
}

/** Heartbeats must not wait for a list of thousands of processes. */
const PROCESSES_PER_TURN = 50

export function processIds(): readonly number[] {
  return namesIn('/proc').map(Number).filter(Number.isInteger)
}

/** Those that have not ended. */
export async function processesWhere(isWanted: (process: Process) => boolean): Promise<readonly Process[]> {
  const found: Process[] = []
  for (const [at, pid] of processIds().entries()) {
    if (at % PROCESSES_PER_TURN === 0) await nextTurn()
    const each = processOf(pid)
    if (each?.isZombie === false && isWanted(each)) found.push(each)
  }
  return found
}

/** Null when there is no such process. */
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

/** The program and its arguments; none when the process has ended. */
export function commandLine(pid: number): readonly string[] {
  try {
    return wordsOf(readFileSync(`/proc/${pid}/cmdline`, 'utf8'))
  } catch {
    return []
  }
}

/** Each as `NAME=value`; none for a process of another user. */
export function environmentOf(pid: number): Promise<readonly string[]> {
  return readFile(`/proc/${pid}/environ`, 'utf8').then(wordsOf, () => [])
}

/** A link for each open file or socket; none for a process of another user. */
export function openFilesOf(pid: number): readonly string[] {
  return namesIn(`/proc/${pid}/fd`).map((name) => `/proc/${pid}/fd/${name}`)
}

function wordsOf(text: string): readonly string[] {
  return text.split('\0').filter((word) => word !== '')
}

function namesIn(folder: string): readonly string[] {
  try {
    return readdirSync(folder)
  } catch {
    return []
  }
}
