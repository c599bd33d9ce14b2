/** Recognizes a path on a file system that can hang, without touching that file system. Linux only. */
import { existsSync, lstatSync, readFileSync, readlinkSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'

const SHARES = /^(nfs4?|cifs|smb3|ceph|afs|9p|lustre|gpfs|beegfs|autofs|fuse(\..*)?)$/
const LINKS_MAX = 40

/** Whether the way to this absolute path leads over a share. @throws errors of the file system */
export function isOnShare(path: string, table = '/proc/self/mounts', links = 0): boolean {
  if (!existsSync(table)) return false
  const mounts = [...readFileSync(table, 'utf8').matchAll(/^\S+ (\S+) (\S+)/gm)]
  const types = new Map(mounts.map(([, point, type]) => [point!.replaceAll('\\040', ' '), type]))
  const names = path.split('/').filter(Boolean)
  for (let at = '/'; names.length > 0;) {
    at = join(at, names.shift()!)
    if (SHARES.test(types.get(at) ?? '')) return true
    if (links < LINKS_MAX && lstatSync(at, { throwIfNoEntry: false })?.isSymbolicLink())
      return isOnShare(resolve(dirname(at), readlinkSync(at), ...names), table, links + 1)
  }
  return false
}
