/** Restores a backup, wholly or not at all. It is copied into the data folder and verified there, and only then takes the place of the database. */

import { existsSync, renameSync, rmSync } from 'node:fs'
import { copyFile, open } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { installedIn, pathOfModule } from '../../daemon/chain/application/module-folder.ts'
import { DATABASE_FILE } from '../../daemon/store/schema.ts'
import { SEAT_FILE } from '../../daemon/store/seat-store.ts'
import { requireRoomAside } from '../../daemon/store/set-aside.ts'
import { giveToOwnerOfFolder } from '../../platform/files/file-owner.ts'
import { type FolderLock, lockFolder } from '../../platform/files/folder-lock.ts'
import { makeFolder } from '../../platform/files/make-folder.ts'
import { storageError } from '../../platform/files/storage-error.ts'
import { syncFolder } from '../../platform/files/whole-output.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { COPIED_FILES, MANIFEST_FILE, requireReadable } from './data-folder.ts'
import { readManifest } from './manifest.ts'
import { type Asked, verifyFolder } from './verify-folder.ts'

const STAGE = 'restoring'

export interface StagedBackup extends Disposable {
  readonly folder: string
  readonly height: number
  readonly time: string
  /** Call it when the folder has no database. @param wasEmpty it had none before either */
  moveIn(wasEmpty: boolean): void
}

/** Creates the data folder if it is gone. @throws BatonError DATA_FOLDER_IN_USE, BAD_REQUEST when no further database may be put aside */
export function lockForRestore(dataFolder: string): FolderLock {
  makeOwnFolder(dataFolder)
  requireRoomAside(dataFolder)
  return lockFolder(dataFolder)
}

/** The caller holds the lock of the data folder. @throws BatonError BAD_REQUEST, STORAGE_FAILED, STORAGE_FULL, and as `verifyFolder` */
export async function stageBackup(
  from: string,
  { node, dataFolder, genesis }: NodeConfig,
  progress: Asked['progress'],
): Promise<StagedBackup> {
  const manifest = readManifest(from)
  if (manifest === null)
    throw new BatonError('BAD_REQUEST', `${from} is no backup, or a node has run on it: nothing was changed`, {
      remedy: `name a folder that baton backup has written, with its ${MANIFEST_FILE}. Unpack a tar file first`,
    })
  if ((manifest.node ?? node) !== node)
    throw new BatonError(
      'BAD_REQUEST',
      `${from} is a backup of ${manifest.node}, not of ${node}: nothing was changed`,
      {
        remedy:
          'name a backup of this node. Without one, leave out --from: the node then gets the chain from its peers',
      },
    )
  requireReadable(from)
  const folder = join(dataFolder, STAGE)
  const remove = () => rmSync(folder, { recursive: true, force: true })
  using cleanUp = new DisposableStack()
  process.once('exit', remove)
  cleanUp.defer(remove)
  remove()
  const names = [...COPIED_FILES, ...installedIn(from).map(pathOfModule)].filter((name) => existsSync(join(from, name)))
  for (const name of [...names, MANIFEST_FILE])
    await copyDurably(join(from, name), join(folder, name)).catch((error: unknown) => {
      throw storageError(error, dataFolder, 'copy the backup')
    })
  await verifyFolder(folder, { genesis, progress })
  const staged = cleanUp.move()

  function moveIn(wasEmpty: boolean): void {
    // Files that the folder has are newer than the backup. An arbiter node that has lost only its seat gets it from the others (MJ1).
    const lacking = names.filter((name) => !existsSync(join(dataFolder, name)) && (wasEmpty || name !== SEAT_FILE))
    // The database last, so that an interrupted restore leaves none, and can be repeated.
    for (const name of lacking.sort((a, b) => Number(a === DATABASE_FILE) - Number(b === DATABASE_FILE))) {
      const to = join(dataFolder, name)
      makeOwnFolder(dirname(to))
      renameSync(join(folder, name), to)
      giveToOwnerOfFolder(to)
      syncFolder(dirname(to))
    }
  }
  return { folder, height: manifest.height, time: manifest.time, moveIn, [Symbol.dispose]: () => staged.dispose() }
}

function makeOwnFolder(path: string): void {
  if (existsSync(path)) return
  makeFolder(path, 0o700)
  giveToOwnerOfFolder(path)
}

async function copyDurably(from: string, to: string): Promise<void> {
  makeFolder(dirname(to), 0o700)
  await copyFile(from, to)
  await using file = await open(to, 'r')
  // A backup may have been made read-only.
  await file.chmod(0o600)
  await file.sync()
}
