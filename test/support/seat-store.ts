import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { openSeatStore as open } from '../../node-runtime/src/daemon/store/seat-store.ts'
import { LOCK_FILE, lockFolder } from '../../node-runtime/src/platform/files/folder-lock.ts'

/** For a folder without a node. A seat needs the file of the lock, which its node has taken before. */
export const openSeatStore: typeof open = (options) => {
  if (!existsSync(join(options.folder, LOCK_FILE))) lockFolder(options.folder).release()
  return open(options)
}
