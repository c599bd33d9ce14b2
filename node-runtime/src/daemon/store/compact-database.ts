/** Writes the database of a stopped node anew, without its free pages. Either the old file stays as it is, or the new one is whole. */
import { chmodSync, chownSync, existsSync, renameSync, statfsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { storageError } from '../../platform/files/storage-error.ts'
import { syncFolder } from '../../platform/files/whole-output.ts'
import { sizeText } from '../../platform/text/size.ts'
import { openDatabase } from './open-database.ts'
import { DATABASE_FILE, redoMark } from './schema.ts'
import { deleteStateFile, STATE_FILE, syncFile } from './state-file.ts'
import { tableSpace } from './table-space.ts'

/** Returns the sizes in bytes. @throws BatonError BAD_REQUEST, DATA_FOLDER_IN_USE, STORAGE_FULL, STORAGE_FAILED, STORAGE_DAMAGED */
export function compactDatabase(folder: string): { readonly before: number; readonly after: number } {
  // The next start deletes a file of that name, if a crash leaves it.
  const [current, next] = [join(folder, DATABASE_FILE), join(folder, STATE_FILE)]
  if (!existsSync(current)) throw new BatonError('BAD_REQUEST', `${folder} has no ${DATABASE_FILE}`)
  const { database, lock } = openDatabase(folder)
  try {
    if (redoMark(database) !== null) {
      throw new BatonError('BAD_REQUEST', `the node of ${folder} has not stopped cleanly`, {
        remedy: 'start the node, stop it, and repeat the command',
      })
    }
    deleteStateFile(folder)
    requireRoom(folder, tableSpace(database)().usedBytes)
    database.prepare('VACUUM INTO ?').run(next)
    database.close()
    if (existsSync(`${current}-wal`)) throw new BatonError('DATA_FOLDER_IN_USE', `another program reads ${current}`)
    const { size: before, uid, gid, mode } = statSync(current)
    chmodSync(next, mode)
    // The command may run as root, and the node not.
    if (statSync(next).uid !== uid) chownSync(next, uid, gid)
    syncFile(next)
    renameSync(next, current)
    syncFolder(folder)
    return { before, after: statSync(current).size }
  } catch (error) {
    throw storageError(error, folder, 'compact the database')
  } finally {
    if (database.isOpen) database.close()
    deleteStateFile(folder)
    lock.release()
  }
}

function requireRoom(folder: string, bytes: number): void {
  const { bavail, blocks, bsize } = statfsSync(folder)
  if (blocks === 0 || bavail * bsize > bytes) return
  throw new BatonError(
    'STORAGE_FULL',
    `the new database needs ${sizeText(bytes)}, and ${sizeText(bavail * bsize)} are free`,
    {
      why: 'the data is copied once',
      remedy:
        'nothing is changed. Let the node drop more blocks first, or leave the file as it is: new blocks take its free room',
    },
  )
}
