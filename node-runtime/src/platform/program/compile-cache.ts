/** PKG10: Node's cache of compiled code. Whoever can write it chooses what Baton runs, so it is used only where no other user can. */
import { accessSync, constants, existsSync, lstatSync, mkdirSync, realpathSync } from 'node:fs'
import { enableCompileCache, getCompileCacheDir } from 'node:module'
import { dirname, isAbsolute, join } from 'node:path'
import { keepNewest } from '../files/keep-newest.ts'
import { isOnShare } from '../files/on-share.ts'

/** Node never deletes an entry. So each installation has a folder of its own, and old ones go. */
const INSTALLATIONS_KEPT = 3
const [WRITABLE_BY_OTHERS, STICKY] = [0o022, 0o1000]

/** Never throws. Node's own variables for this cache come first. */
export function useCompileCache(): void {
  const { XDG_CACHE_HOME = '', HOME = '', NODE_COMPILE_CACHE, NODE_DISABLE_COMPILE_CACHE } = process.env
  const caches = [XDG_CACHE_HOME, join(HOME, '.cache')].find(isAbsolute)
  if (caches === undefined || NODE_COMPILE_CACHE || NODE_DISABLE_COMPILE_CACHE) return
  try {
    // A user who cannot change the program must not get a way to. A chain's daemon runs as the user of its node (SH7).
    accessSync(import.meta.filename, constants.W_OK)
    // A share that hangs would block the start.
    if (isOnShare(caches)) return
    if (!existsSync(caches) && isPrivate(realpathSync(dirname(caches)))) mkdirSync(caches, 0o700)
    if (!isPrivate(realpathSync(caches))) return
    const own = join(realpathSync(caches), 'baton-compiled')
    mkdirSync(own, { recursive: true, mode: 0o700 })
    if (!isPrivate(own) || (lstatSync(own).mode & 0o077) !== 0) return
    const folder = join(own, String(lstatSync(import.meta.filename).ctimeMs))
    if (!existsSync(folder)) keepNewest(own, INSTALLATIONS_KEPT)
    enableCompileCache(folder)
  } catch {
    // The program is read-only, or the home is missing, read-only or full. That only makes the start slower.
  }
}

/** The `env` of a new thread, which does not inherit the cache by itself. */
export function threadEnvironment(): NodeJS.ProcessEnv {
  const ofThisNode = getCompileCacheDir()
  return ofThisNode ? { ...process.env, NODE_COMPILE_CACHE: dirname(ofThisNode) } : process.env
}

/** Whether only this user and root can replace what this user puts into the folder. */
function isPrivate(folder: string): boolean {
  const stats = lstatSync(folder)
  const isOwn = stats.isDirectory() && [0, process.geteuid?.()].includes(stats.uid)
  const isShared = (stats.mode & WRITABLE_BY_OTHERS) !== 0 && (stats.mode & STICKY) === 0
  return isOwn && !isShared && (dirname(folder) === folder || isPrivate(dirname(folder)))
}
