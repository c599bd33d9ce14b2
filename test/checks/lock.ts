/**
 * One heavy run at a time on a machine: a check, a benchmark, or a test project with real processes. Two of them would
 * collide on the manual's fixed ports, and make each other's time limits fail.
 *
 * The lock is a listening socket, so it ends with its process, however that ends.
 */
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'

/** The process id of the holder. Programs that the holder starts inherit the variable, and with it the lock. */
export const HOLDER = 'BATON_LOCK_HOLDER'
const RETRY_MS = 200

export type LockAddress = { readonly path: string } | { readonly host: string; readonly port: number }

/** An abstract socket leaves no file, and all users share it. Only Linux has such sockets. */
const MACHINE: LockAddress =
  process.platform === 'linux' ? { path: '\0baton-heavy-run' } : { host: '127.0.0.1', port: 7099 }

/**
 * Waits for the lock, and holds it until this process ends.
 * @param what the name of this run, which a waiting run prints
 * @returns false if another run still holds the lock after `waitMsMax`
 */
export async function lockMachine(what: string, waitMsMax = Infinity, address = MACHINE): Promise<boolean> {
  if (isAlive(Number(process.env[HOLDER]))) return true
  const end = performance.now() + waitMsMax
  for (let tries = 0; !(await listens(address, `${what} (process ${process.pid}, in ${process.cwd()})`)); tries++) {
    if (tries === 0) console.error(`waiting for another heavy run to end: ${await holderAt(address)}`)
    if (performance.now() >= end) return false
    await sleep(RETRY_MS)
  }
  process.env[HOLDER] = String(process.pid)
  return true
}

/** The `globalSetup` of the vitest projects with real processes. */
export async function setup(): Promise<void> {
  await lockMachine('vitest')
}

async function listens(address: LockAddress, name: string): Promise<boolean> {
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy())
    socket.unref().end(name)
  })
  try {
    await once(server.listen(address).unref(), 'listening')
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return false
    throw error
  }
}

async function holderAt(address: LockAddress): Promise<string> {
  const socket = connect(address).setEncoding('utf8')
  try {
    return (await once(socket, 'data', { signal: AbortSignal.timeout(2_000) }))[0] as string
  } catch {
    return `a process that is too busy to give its name, at ${JSON.stringify(address)}`
  } finally {
    socket.destroy()
  }
}

function isAlive(pid: number): boolean {
  try {
    return pid > 0 && process.kill(pid, 0)
  } catch (error) {
    // The holder belongs to another user.
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}
