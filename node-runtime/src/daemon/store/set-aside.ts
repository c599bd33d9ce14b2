/** RG9: puts the database of a node aside, so that its next start executes every block again from genesis. Nothing is deleted. */
import {
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { type FolderLock, lockFolder } from '../../platform/files/folder-lock.ts'
import { storageError } from '../../platform/files/storage-error.ts'
import { syncFolder } from '../../platform/files/whole-output.ts'
import { VERSION } from '../../platform/program/version.ts'
import { notedFirst } from '../chain/application/module-folder.ts'
import { DATABASE_FILE } from './schema.ts'

/** Each has a whole database, and may have the last copy of blocks. So only an operator deletes one. */
export const ASIDES_MAX = 8
/** Ends the name of a folder that the node has made itself, and that so shows no rebuild. */
const KEPT = '-kept'
/** GU8: the same, for a database with a wrong result. */
const WRONG = `-wrong-result${KEPT}`
/** Its date is that of the last repair, and it names the program that was wrong. It stays when the evidence is deleted. */
const REPAIRED_FILE = 'repaired'
/** Ends the name of a folder whose blocks an operator has given up. The node never reads it. */
const GIVEN_UP = '-given-up'
/** The database first: without its journal it would open without its latest log entries, while a journal without a database is ignored. */
const DATABASE_FILES = ['', '-wal', '-shm', '-journal', '-redo', '-redo2'].map((end) => `${DATABASE_FILE}${end}`)

/** @throws BatonError BAD_REQUEST when no further database may be put aside; errors of the file system */
export function requireRoomAside(folder: string): void {
  const asides = asidesIn(folder)
  if (asides.length < ASIDES_MAX) return
  const full = `${folder} has ${asides.length} folders aside-…, and takes no more until one is deleted`
  throw new BatonError('BAD_REQUEST', full, {
    remedy: `save the blocks that you need with \`baton archive\`, and delete these folders, such as ${asides[0]}`,
  })
}

export function hasDatabaseFiles(folder: string): boolean {
  return DATABASE_FILES.some((file) => existsSync(join(folder, file)))
}

/** @throws BatonError BAD_REQUEST when there is neither a database nor a journal, or no room for them, DATA_FOLDER_IN_USE while the node runs */
export function lockForAside(folder: string): FolderLock {
  if (!hasDatabaseFiles(folder)) {
    throw new BatonError('BAD_REQUEST', `${folder} has no ${DATABASE_FILE}: there is nothing to put aside`, {
      remedy: 'go on without this step: start the node, or restore a backup with --from',
    })
  }
  requireRoomAside(folder)
  return lockFolder(folder)
}

/**
 * Moves the database, with log and chain, into a folder beside it. Owner notices and the votes of an arbiter node (MJ1) stay.
 * The caller holds `lockForAside`. @returns that folder @throws BatonError STORAGE_FAILED
 */
export function setDatabaseAside(folder: string, now: Date, isGivenUp = false): string {
  try {
    const aside = newFolder(folder, now, isGivenUp ? GIVEN_UP : '')
    for (const file of DATABASE_FILES) {
      if (existsSync(join(folder, file))) renameSync(join(folder, file), join(aside, file))
      syncFolder(folder)
    }
    return aside
  } catch (error) {
    throw storageError(error, folder, 'put the database aside')
  }
}

/** RT7: gives the database a second name, under which it stays when a state takes its place. @returns that folder @throws as `requireRoomAside` */
export function keepDatabaseAside(folder: string, now: Date, isWrong = false): string {
  requireRoomAside(folder)
  const aside = newFolder(folder, now, isWrong ? WRONG : KEPT)
  try {
    linkSync(join(folder, DATABASE_FILE), join(aside, DATABASE_FILE))
    if (isWrong) writeFileSync(join(aside, REPAIRED_FILE), programIn(folder), { mode: 0o600 })
    syncFolder(aside)
    syncFolder(folder)
    return aside
  } catch (error) {
    rmSync(aside, { recursive: true, force: true })
    throw error
  }
}

/** At a start. If no state has taken the place of the database, its second name goes. Otherwise a repair counts from now on. */
export function settleAsides(folder: string): void {
  const fileIn = (path: string) => statSync(join(path, DATABASE_FILE), { bigint: true, throwIfNoEntry: false })
  for (const aside of usableAsides(folder).filter((path) => path.endsWith(KEPT))) {
    const [kept, own] = [fileIn(aside), fileIn(folder)]
    const isSecondName = kept !== undefined && kept.nlink > 1n && kept.dev === own?.dev && kept.ino === own.ino
    if (isSecondName) rmSync(aside, { recursive: true })
    else if (existsSync(join(aside, REPAIRED_FILE))) renameSync(join(aside, REPAIRED_FILE), join(folder, REPAIRED_FILE))
  }
}

/** GU8. 0: never, or under another program. */
export function repairedAt(folder: string): number {
  const file = join(folder, REPAIRED_FILE)
  if (!existsSync(file)) return 0
  // A power cut can leave the file empty.
  return ['', programIn(folder)].includes(readFileSync(file, 'utf8')) ? statSync(file).mtimeMs : 0
}

function programIn(folder: string): string {
  return `Baton ${VERSION}, Node ${process.version}, module ${notedFirst(folder) ?? 'as agreed'}\n`
}

export function wrongDatabases(folder: string): readonly string[] {
  return usableAsides(folder).filter((path) => path.endsWith(WRONG))
}

/** Whether the node was rebuilt after the time of this block. */
export function isRebuilt(folder: string, tip: { readonly time: number }): boolean {
  try {
    return asidesIn(folder).some((name) => !name.endsWith(KEPT) && name > nameAt(new Date(tip.time)))
  } catch {
    return false
  }
}

/** RT11: the earlier databases from which the node may take blocks. */
export function usableAsides(folder: string): readonly string[] {
  try {
    return asidesIn(folder).flatMap((name) => (name.endsWith(GIVEN_UP) ? [] : join(folder, name)))
  } catch {
    return []
  }
}

function asidesIn(folder: string): readonly string[] {
  return readdirSync(folder)
    .filter((name) => name.startsWith('aside-'))
    .sort()
}

function nameAt(time: Date): string {
  return `aside-${time.toISOString().replaceAll(':', '-')}`
}

function newFolder(folder: string, now: Date, end = ''): string {
  const aside = join(folder, nameAt(now) + end)
  mkdirSync(aside, { mode: 0o700 })
  return aside
}
