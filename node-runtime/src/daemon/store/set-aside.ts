/** RG9: puts the database of a node aside, so that its next start executes every block again from genesis. Nothing is deleted. */
import { existsSync, linkSync, mkdirSync, readdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { lockFolder } from '../../platform/files/folder-lock.ts'
import { storageError } from '../../platform/files/storage-error.ts'
import { syncFolder } from '../../platform/files/whole-output.ts'
import { DATABASE_FILE } from './schema.ts'

/**
 * Moves the database, with log and chain, into a folder beside it. Owner notices and the votes of an arbiter node (MJ1) stay.
 * @returns that folder @throws BatonError BAD_REQUEST when there is no database, DATA_FOLDER_IN_USE while the node runs, STORAGE_FAILED
 */
export function setDatabaseAside(folder: string, now: Date): string {
  if (!existsSync(join(folder, DATABASE_FILE))) {
    throw new BatonError('BAD_REQUEST', `${folder} has no ${DATABASE_FILE}: there is nothing to put aside`)
  }
  const lock = lockFolder(folder)
  try {
    const aside = newFolder(folder, now)
    // The database first: without its journal it would open without its latest log entries, while a journal without a database is ignored.
    for (const end of ['', '-wal', '-shm', '-redo', '-redo2']) {
      const file = `${DATABASE_FILE}${end}`
      if (existsSync(join(folder, file))) renameSync(join(folder, file), join(aside, file))
      syncFolder(folder)
    }
    return aside
  } catch (error) {
    throw storageError(error, folder, 'put the database aside')
  } finally {
    lock.release()
  }
}

/** RT7: gives the database a second name, under which it stays when a state takes its place. @returns that folder @throws errors of the file system */
export function keepDatabaseAside(folder: string, now: Date): string {
  const aside = newFolder(folder, now)
  linkSync(join(folder, DATABASE_FILE), join(aside, DATABASE_FILE))
  syncFolder(aside)
  return aside
}

/** Whether a database was put aside after this time. */
export function hasAsideSince(folder: string, since: Date): boolean {
  try {
    return readdirSync(folder).some((name) => name.startsWith('aside-') && name > nameAt(since))
  } catch {
    return false
  }
}

function nameAt(time: Date): string {
  return `aside-${time.toISOString().replaceAll(':', '-')}`
}

function newFolder(folder: string, now: Date): string {
  const aside = join(folder, nameAt(now))
  mkdirSync(aside, { mode: 0o700 })
  return aside
}
