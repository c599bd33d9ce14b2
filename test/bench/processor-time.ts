/** Processor time of a process on this machine. */
import { readFileSync } from 'node:fs'

/** Linux counts processor time in hundredths of a second. */
const MS_PER_TICK = 10

/** Processor time in ms since the process started: all threads, user and system. */
export function processorMs(pid: number): number {
  return msIn(`/proc/${pid}/stat`)
}

export function mainThreadMs(pid: number): number {
  return msIn(`/proc/${pid}/task/${pid}/stat`)
}

/** Counts only the child processes that have ended. */
export function childrenMs(pid: number): number {
  return msIn(`/proc/${pid}/stat`, 13)
}

/** NaN on other systems than Linux. @param user the field with the user time, which the system time follows */
function msIn(path: string, user = 11): number {
  if (process.platform !== 'linux') return Number.NaN
  const fields = readFileSync(path, 'utf8').split(') ').at(-1)!.split(' ')
  return (Number(fields[user]) + Number(fields[user + 1])) * MS_PER_TICK
}
