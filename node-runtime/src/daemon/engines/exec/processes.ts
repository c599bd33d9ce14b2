/**
 * Finds and ends all processes of a command. A command has a session of its own, and a mark in its environment. A child can leave the session or clear
 * its environment, so it belongs to the command by any of three ties: the mark, the session of such a process, or its parent.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { environmentOf, processesWhere, processOf } from '../../../platform/program/process-of.ts'

export const MARK = 'BATON_COMMAND'

export interface Family {
  /** The beginning of the value of `MARK`. */
  readonly mark: string
  /** Only of a command that has just run: later, another program may have its process id. */
  readonly leader?: { readonly pid: number; readonly started: number }
}

export interface Ending {
  readonly found: boolean
  /** Processes of another user, or such as wait in the kernel. */
  readonly survivors: readonly number[]
}

const LOOK_MS = 50
const KILLED_MS_MAX = 5_000

export function leaderOf(pid: number): NonNullable<Family['leader']> {
  return { pid, started: processOf(pid)?.started ?? 0 }
}

/** @param graceMs between SIGTERM and SIGKILL; with 0 there is no SIGTERM */
export async function endFamily(family: Family, graceMs = 0): Promise<Ending> {
  const sessions = new Set(family.leader === undefined ? [] : [family.leader.pid])
  let pids = await membersOf(family, sessions)
  const found = pids.length > 0
  // Without /proc only the process group is in reach.
  if (family.leader !== undefined) send(-family.leader.pid, 'SIGKILL')
  if (graceMs > 0) for (const pid of pids) send(pid, 'SIGTERM')
  const killAt = performance.now() + graceMs
  while (pids.length > 0 && performance.now() < killAt + KILLED_MS_MAX) {
    if (performance.now() >= killAt) for (const pid of pids) send(pid, 'SIGKILL')
    await sleep(LOOK_MS)
    pids = await membersOf(family, sessions)
  }
  return { found, survivors: pids }
}

/** Adds to `sessions`, so that a child is still known when its parent has ended. */
async function membersOf({ mark, leader }: Family, sessions: Set<number>): Promise<readonly number[]> {
  const own = processOf(process.pid)?.session
  const all = await processesWhere(({ session, started }) => session !== own && started >= (leader?.started ?? 0))
  for (const { pid, session } of all) {
    if (sessions.has(session)) continue
    if ((await environmentOf(pid)).some((variable) => variable.startsWith(`${MARK}=${mark}`))) sessions.add(session)
  }
  const members = new Set<number>()
  for (let before = -1; before < members.size;) {
    before = members.size
    for (const { pid, parent, session } of all) {
      if (!sessions.has(session) && !members.has(parent)) continue
      members.add(pid)
      sessions.add(session)
    }
  }
  return [...members]
}

function send(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch {
    // It has ended, or it is among the survivors of the next look.
  }
}
