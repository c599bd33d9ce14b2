import { lchownSync, statSync } from 'node:fs'
import { dirname } from 'node:path'

/** An operator may run a command as root, and the service must be able to read what the command writes. */
export function giveToOwnerOfFolder(path: string): void {
  const { uid, gid } = statSync(dirname(path))
  if (process.getuid?.() === 0 && uid !== 0) lchownSync(path, uid, gid)
}
