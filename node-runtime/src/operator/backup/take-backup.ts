/** BK1: a backup is a data folder with a manifest. */

import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve, sep } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { BatonError } from '@baton/shared/base/errors'
import { ARCHIVED_KEY } from '@baton/shared/core/chain/retention/copies'
import type { CopyProgress } from '../../daemon/store/copy-database.ts'
import { DATABASE_FILE, IS_BACKUP } from '../../daemon/store/schema.ts'
import { StoredFolder } from '../../daemon/store/stored-folder.ts'
import { isDamaged, storageError } from '../../platform/files/storage-error.ts'
import { writeNewFolder } from '../../platform/files/write-files.ts'
import { copyDataFolder, endJournals, markAsOld, requireReadable } from './data-folder.ts'
import { type Manifest, writeManifest } from './manifest.ts'

/**
 * @param check gets the copy before it has its name
 * @throws BatonError CONFIG_UNREADABLE; CONFIG_INVALID when `out` exists or is in `data`; STORAGE_FAILED, STORAGE_DAMAGED, DATA_FOLDER_IN_USE
 */
export function takeBackup(
  data: string,
  out: string,
  progress: CopyProgress,
  mayBeIncomplete = false,
  check: (copy: string) => Promise<void> = async () => {},
): Promise<Manifest> {
  requireReadable(data)
  if (`${realPathOf(resolve(out))}${sep}`.startsWith(join(realpathSync(data), sep))) {
    throw new BatonError('CONFIG_INVALID', `${out} is in the data folder ${data}, and would be lost with it`, {
      why: 'a backup must survive the loss of the data folder',
      remedy: 'name a folder on another disk with --out',
    })
  }
  return writeNewFolder(out, async (folder) => {
    const manifest = await fill(folder, data, progress, mayBeIncomplete).catch((error: unknown) => {
      throw isDamaged(error) ? storageError(error, data, 'copy it') : error
    })
    await check(folder)
    return manifest
  })
}

async function fill(folder: string, data: string, progress: CopyProgress, mayBeIncomplete: boolean): Promise<Manifest> {
  const names = await copyDataFolder(data, folder, progress, mayBeIncomplete)
  const time = new Date().toISOString()
  // The node will promise more after this moment.
  markAsOld(folder, `${IS_BACKUP} of ${time}`)
  forgetArchive(folder)
  endJournals(folder)
  using copy = new StoredFolder(folder)
  return await writeManifest(folder, { node: copy.owner()?.node ?? null, height: copy.chain.tip(), time }, names)
}

/** AR1: the archive may be lost with the host. A restored node counts only the files that it finds. */
function forgetArchive(folder: string): void {
  using database = new DatabaseSync(join(folder, DATABASE_FILE))
  database.prepare('DELETE FROM state WHERE key = ?').run(ARCHIVED_KEY)
}

/** Of a path that need not exist. */
function realPathOf(path: string): string {
  return existsSync(path) ? realpathSync(path) : join(realPathOf(dirname(path)), basename(path))
}
