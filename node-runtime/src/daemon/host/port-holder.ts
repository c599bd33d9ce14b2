/** Says which process listens on a port, as far as this user may see it. Linux only: elsewhere, and when nothing is found, null. */
import { readFileSync, readlinkSync } from 'node:fs'
import { basename } from 'node:path'
import { commandLine, openFilesOf, processIds } from '../../platform/program/process-of.ts'

/** Of /proc/net/tcp: the state of a socket that listens. */
const LISTENS = '0A'

export function portHolder(port: number): string | null {
  const socket = ['/proc/net/tcp', '/proc/net/tcp6'].flatMap((table) => listening(table, port))[0]
  if (socket === undefined) return null
  const pid = processWith(socket.inode)
  return pid === null
    ? `a process of user ${nameOf(socket.uid)}`
    : `process ${pid}: ${basename(commandLine(pid)[0] ?? '')}`
}

function listening(table: string, port: number): { readonly uid: string; readonly inode: string }[] {
  const suffix = `:${port.toString(16).toUpperCase().padStart(4, '0')}`
  return read(table)
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([, local, , state]) => local?.endsWith(suffix) && state === LISTENS)
    .flatMap((fields) => (fields[9] === undefined ? [] : [{ uid: fields[7]!, inode: fields[9] }]))
}

/** Null: it belongs to another user, whose open files cannot be read. */
function processWith(inode: string): number | null {
  const isSocket = (link: string) => attempt(() => readlinkSync(link), '') === `socket:[${inode}]`
  return processIds().find((pid) => openFilesOf(pid).some(isSocket)) ?? null
}

function nameOf(uid: string): string {
  const users = read('/etc/passwd').split('\n')
  return users.map((line) => line.split(':')).find(([, , id]) => id === uid)?.[0] ?? uid
}

function read(file: string): string {
  return attempt(() => readFileSync(file, 'utf8'), '')
}

/** Files of /proc disappear with their process. */
function attempt<T>(action: () => T, otherwise: T): T {
  try {
    return action()
  } catch {
    return otherwise
  }
}
