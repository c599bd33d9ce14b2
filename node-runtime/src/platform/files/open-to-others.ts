import { lstatSync, type Stats, statSync } from 'node:fs'
import { canReplace } from './writable.ts'

/**
 * The mode of a secret file that others can read or change, such as `0644`; null if they cannot. A file of root may also be readable by its group: that
 * is how Kubernetes and configuration tools give a secret to a service that does not run as root.
 */
export function modeOpenToOthers(file: string): string | null {
  // Windows has access lists instead of mode bits.
  if (process.platform === 'win32') return null
  const stats = statSync(file)
  return isOpenToOthers(stats, process.getuid?.()) ? (stats.mode & 0o777).toString(8).padStart(4, '0') : null
}

export function isOpenToOthers({ mode, uid }: Pick<Stats, 'mode' | 'uid'>, self: number | undefined): boolean {
  const forGroup = uid === 0 && self !== 0 ? 0o040 : 0
  return (mode & 0o077 & ~forGroup) !== 0
}

/** Whether this user can change the mode of the file, and would change no other file through a link. */
export function canTighten(file: string): boolean {
  const stats = lstatSync(file)
  return stats.isFile() && [0, stats.uid].includes(process.getuid?.() ?? -1) && canReplace(file)
}
