/** Says which process listens on a port, as far as this user may see it. Linux only: elsewhere, and when nothing is found, null. */
import { readFileSync, readlinkSync } from 'node:fs'
import { BlockList, isIP } from 'node:net'
import { endianness } from 'node:os'
import { basename } from 'node:path'
import { commandLine, openFilesOf, processIds } from '../../platform/program/process-of.ts'
import { type Address, isWildcard } from '../../platform/sockets/address.ts'

/** Of /proc/net/tcp: the state of a socket that listens. */
const LISTENS = '0A'

export function portHolder({ host, port }: Address): string | null {
  const sockets = ['/proc/net/tcp', '/proc/net/tcp6'].flatMap((table) => listening(table, port))
  const socket = sockets.find((one) => overlaps(one.host, host))
  if (socket === undefined) return null
  const pid = processWith(socket.inode)
  return pid === null
    ? `a process of user ${nameOf(socket.uid)}`
    : `process ${pid}: ${basename(commandLine(pid)[0] ?? '')}`
}

/** Two addresses of one machine may have the same port. A name may stand for any address. */
function overlaps(bound: string, wanted: string): boolean {
  if (isWildcard(wanted) || isIP(wanted) === 0 || /^[0.:]+$/.test(bound)) return true
  const familyOf = (host: string) => (isIP(host) === 4 ? 'ipv4' : 'ipv6')
  const list = new BlockList()
  list.addAddress(bound, familyOf(bound))
  return list.check(wanted, familyOf(wanted))
}

/** The tables have an address as words of 32 bits, in the byte order of the processor. */
function hostOf(local: string): string {
  const bytes = Buffer.from(local.split(':')[0]!, 'hex')
  if (endianness() === 'LE') bytes.swap32()
  return bytes.length === 4 ? bytes.join('.') : bytes.toString('hex').match(/.{4}/g)!.join(':')
}

function listening(table: string, port: number): Readonly<Record<'host' | 'uid' | 'inode', string>>[] {
  const suffix = `:${port.toString(16).toUpperCase().padStart(4, '0')}`
  return read(table)
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([, local, , state]) => local?.endsWith(suffix) && state === LISTENS)
    .flatMap((fields) =>
      fields[9] === undefined ? [] : [{ host: hostOf(fields[1]!), uid: fields[7]!, inode: fields[9] }],
    )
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
