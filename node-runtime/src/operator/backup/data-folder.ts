/** What a data folder has, and a copy of it that leaves a running node alone. */

import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statfsSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { setTimeout as sleep } from 'node:timers/promises'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import { READ_LIMITS } from '@baton/shared/base/read-limits'
import { type DecidedHeader, decidedHeader } from '@baton/shared/core/chain/proofs/decided-header'
import { installedIn, pathOfModule } from '../../daemon/chain/application/module-folder.ts'
import { ARCHIVE_ID_FILE } from '../../daemon/chain/archive/identity.ts'
import { MANIFEST_FILE, SERIES_FILE } from '../../daemon/chain/retention/backup-note.ts'
import { ENGINE_NODES_FILE } from '../../daemon/engines/engine-nodes.ts'
import { type CopyProgress, copyClosedDatabase, copyOpenDatabase } from '../../daemon/store/copy-database.ts'
import { refuseForeignJournal } from '../../daemon/store/journal.ts'
import { keepNextHeader } from '../../daemon/store/next-header.ts'
import { promiseTable } from '../../daemon/store/promise-table.ts'
import { openReadOnlyChain } from '../../daemon/store/read-only-chain.ts'
import { requireLatestCommits } from '../../daemon/store/redo.ts'
import { type RedoFiles, readRedoFiles, steadyRedoFiles } from '../../daemon/store/redo-file.ts'
import { DATABASE_FILE, REDO_FILES } from '../../daemon/store/schema.ts'
import { SEAT_FILE } from '../../daemon/store/seat-store.ts'
import { openSqliteStore } from '../../daemon/store/sqlite-store.ts'
import { STATE_FILE } from '../../daemon/store/state-file.ts'
import { StoredFolder } from '../../daemon/store/stored-folder.ts'
import { reasonOf } from '../../platform/files/file-error.ts'
import { isFolderLocked, LOCK_FILE } from '../../platform/files/folder-lock.ts'
import { NOTICES_FILE } from '../../setup/config/stored-notices.ts'
import { needsNextHeader } from './check-tip.ts'

export { MANIFEST_FILE }

const DATABASES = [DATABASE_FILE, SEAT_FILE]
/** Copied after the databases, so they have all that the blocks need. */
const SMALL_FILES = [NOTICES_FILE, 'node.certificate.jws', ENGINE_NODES_FILE, ARCHIVE_ID_FILE, SERIES_FILE]
/**
 * All else stays out: private keys; the search index, which a node builds again; and what belongs to one process or one moment, such as an operator's
 * order for an engine, which must not be carried out twice.
 */
export const COPIED_FILES: readonly string[] = [...DATABASES, ...SMALL_FILES]

/** A copy on the disk of a running node leaves it this much: a node whose disk is full ends. */
const ROOM_FOR_NODE = 512e6

/** Beside the databases of a node that runs or has crashed. They have its latest commits. */
const JOURNALS = [...DATABASES.map((name) => `${name}-wal`), ...REDO_FILES]
/** The next block comes within a second (LE33), unless the chain is slow. */
const NEXT_HEADER_MS = 12_000
const LOOK_MS = 200

/** LM10: the folder may be another party's. A pipe or a device in it could be silent, or endless. @throws BatonError CONFIG_UNREADABLE */
export function requireReadable(folder: string): void {
  const readWhole = [...SMALL_FILES, ...REDO_FILES, MANIFEST_FILE, ...installedIn(folder).map(pathOfModule)]
  for (const name of new Set([...DATABASES, ...JOURNALS, ...readWhole])) {
    const file = join(folder, name)
    try {
      accessSync(file, constants.R_OK)
      const stats = statSync(file)
      if (!stats.isFile()) throw new Error('it is not a file')
      if (stats.size > READ_LIMITS.textFileBytes && readWhole.includes(name))
        throw new Error(`it has more than ${READ_LIMITS.textFileBytes} bytes`)
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code === 'ENOENT' && name !== DATABASE_FILE) continue
      throw new BatonError('CONFIG_UNREADABLE', `${file} cannot be read: ${reasonOf(cause)}`, {
        remedy: 'name the data folder of a node that has been started, and run the command as the owner of that folder',
        cause,
      })
    }
  }
  for (const name of DATABASES) refuseForeignJournal(join(folder, name))
}

export function hasJournal(folder: string): boolean {
  return JOURNALS.some((name) => existsSync(join(folder, name)))
}

/**
 * Copies `COPIED_FILES` and the installed modules into the empty folder `to`, and returns the names. Each database has all that was committed before the
 * call, and no journal.
 * @param mayBeIncomplete takes what is left of a folder that has lost its latest commits, or cannot store them
 * @throws BatonError STORAGE_FAILED, STORAGE_DAMAGED, DATA_FOLDER_IN_USE; errors of SQLite and of the file system
 */
export async function copyDataFolder(
  from: string,
  to: string,
  progress: CopyProgress,
  mayBeIncomplete = false,
): Promise<readonly string[]> {
  const databases = DATABASES.filter((name) => existsSync(join(from, name)))
  const isRunning = hasJournal(from) && isFolderLocked(from)
  const reserve = isRunning && statSync(from).dev === statSync(to).dev ? ROOM_FOR_NODE : 0
  checkRoom(to, reserve + databases.reduce((sum, name) => sum + statSync(join(from, name)).size, 0))
  const afterBatch: CopyProgress = (copied, all) => {
    checkRoom(to, reserve)
    refuseWhileTakingState(from)
    progress(copied, all)
  }
  const copyWith = async (copy: typeof copyOpenDatabase) => {
    // Before the tables: if a flush ends meanwhile, the tables have what it took.
    const redo = isRunning ? steadyRedoFiles(from) : readRedoFiles(from)
    for (const name of databases) await copy(join(from, name), join(to, name), afterBatch)
    if (mayBeIncomplete) markAsOld(to, 'its data has lost its latest commits')
    else requireWhole(from, to, redo)
    try {
      if (redo.some((file) => file !== null)) applyRedo(to, redo)
    } catch (error) {
      if (!mayBeIncomplete || !(error instanceof BatonError) || error.code !== 'STORAGE_DAMAGED') throw error
      // The tables alone are an earlier state of the node.
      for (const name of REDO_FILES) rmSync(join(to, name), { force: true })
      applyRedo(to, [])
    }
  }
  await (isRunning ? copyWith(copyOpenDatabase) : whileUnchanged(from, () => copyWith(copyClosedDatabase)))
  keepNextHeader(to, isRunning ? await nextHeaderOf(from, to) : null)
  const small = [...SMALL_FILES.filter((name) => existsSync(join(from, name))), ...installedIn(from).map(pathOfModule)]
  for (const name of small) {
    mkdirSync(dirname(join(to, name)), { recursive: true, mode: 0o700 })
    writeFileSync(join(to, name), readFileSync(join(from, name)), { mode: 0o600 })
  }
  return [...databases, ...small]
}

/** BK8. Null when the copy needs none, or the chain does not move. */
async function nextHeaderOf(running: string, copy: string) {
  using stored = new StoredFolder(copy)
  if (!needsNextHeader(stored.chain)) return null
  const until = performance.now() + NEXT_HEADER_MS
  while (hasJournal(running) && performance.now() < until) {
    refuseWhileTakingState(running)
    const header = committedHeader(running, (stored.chain.tip() + 1) as Height)
    if (header !== null) return header
    await sleep(LOOK_MS)
  }
  return null
}

/** Null while the running node lacks the block. */
function committedHeader(running: string, height: Height): DecidedHeader | null {
  using chain = openReadOnlyChain(running)
  chain.catchUp()
  return decidedHeader(sha256, chain, height)
}

/** EL6: whoever starts with the copy must not take its log for a complete one. */
export function markAsOld(folder: string, why: string): void {
  using database = new DatabaseSync(join(folder, DATABASE_FILE))
  promiseTable(database, folder).set({ kind: 'resync', needed: true, why })
}

/** Lets `refuseForeignJournal` recognize the databases of a backup. */
export function endJournals(folder: string): void {
  for (const path of DATABASES.map((name) => join(folder, name)).filter(existsSync)) {
    using database = new DatabaseSync(path)
    database.exec('PRAGMA journal_mode = DELETE')
  }
}

function requireWhole(from: string, copy: string, redo: RedoFiles): void {
  using database = new DatabaseSync(join(copy, DATABASE_FILE))
  requireLatestCommits(database, from, redo)
}

/** As a node does after a crash. */
function applyRedo(folder: string, redo: RedoFiles): void {
  for (const [index, file] of redo.entries()) if (file !== null) writeFileSync(join(folder, REDO_FILES[index]!), file)
  openSqliteStore({ folder }).close()
  if (hasJournal(folder)) throw new Error('the latest commits of the node could not be stored')
  rmSync(join(folder, LOCK_FILE))
}

/** For a read without SQLite's locks. If a node has written meanwhile, what `read` has found means nothing. @throws BatonError DATA_FOLDER_IN_USE */
export async function whileUnchanged<Read>(folder: string, read: () => Promise<Read>): Promise<Read> {
  const before = marksOf(folder)
  const reading = read()
  await reading.catch(() => undefined)
  if (marksOf(folder) === before) return reading
  throw new BatonError('DATA_FOLDER_IN_USE', `${folder} has changed while it was read`, {
    remedy: `repeat the command. While a node runs, it needs the right to write ${folder}: run it as the user of the node`,
  })
}

function marksOf(folder: string): string {
  const found = [...DATABASES, ...JOURNALS].map((name) =>
    statSync(join(folder, name), { bigint: true, throwIfNoEntry: false }),
  )
  return found.map((one) => `${one?.ino} ${one?.size} ${one?.mtimeNs}`).join()
}

function checkRoom(folder: string, needed: number): void {
  const { bavail, blocks, bsize } = statfsSync(folder)
  // Some network file systems report nothing.
  if (blocks === 0 || bavail * bsize >= needed) return
  const [free, more] = [bavail * bsize, needed].map((bytes) => Math.ceil(bytes / 1e6))
  throw new BatonError('STORAGE_FAILED', `the disk of ${folder} has ${free} MB free, and the copy needs ${more} MB`, {
    why: 'the disk has too little room for the copy',
    remedy: `free space, or choose another disk. On the disk of a running node, ${ROOM_FOR_NODE / 1e6} MB are left to the node`,
  })
}

/** The node will replace its database, which no other process may have open then (LE20). */
function refuseWhileTakingState(folder: string): void {
  if (!existsSync(join(folder, STATE_FILE))) return
  throw new BatonError('STORAGE_FAILED', `the node of ${folder} is taking the state of a peer in place of its own`, {
    why: 'the node has no whole state at the moment',
    remedy: 'repeat the command when the node has caught up',
  })
}
