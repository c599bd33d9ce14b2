/**
 * A database can keep writing into files that have lost their names: the folder was deleted or moved, or its disk unmounted, and no call fails. What
 * it then commits is lost when the process ends. So a commit counts only if its files still have their names, and so has the lock of the folder.
 */

import { type Stats, statSync } from 'node:fs'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { LOCK_FILE } from '../../platform/files/folder-lock.ts'

/**
 * Call it once the database has its journal.
 * @returns a check to run after each commit. It looks up each file, which takes some microseconds beside an fsync. It throws BatonError STORAGE_FAILED.
 */
export function filesInPlace(folder: string, file: string, others: readonly string[]): () => void {
  const files = [...others, file, `${file}-wal`, LOCK_FILE].map((name) => {
    const path = join(folder, name)
    return { path, opened: statSync(path) }
  })
  return () => {
    for (const { path, opened } of files) {
      const found = statSync(path, { throwIfNoEntry: false })
      if (found === undefined || !sameFile(found, opened)) throw gone(folder, path, found !== undefined)
    }
  }
}

function sameFile(a: Stats, b: Stats): boolean {
  return a.ino === b.ino && a.dev === b.dev
}

function gone(folder: string, path: string, replaced: boolean): BatonError {
  const what = replaced ? `${path} was replaced by another file` : `${path} is gone`
  if (path === join(folder, LOCK_FILE))
    return new BatonError('STORAGE_FAILED', `${what}: the node no longer owns its data folder, so it stops`, {
      remedy: 'start the node again; nothing is lost. The lock ends with its process, and never needs to be deleted',
      details: { folder, path },
    })
  const why = 'its folder was deleted, moved or unmounted while the node ran, so the node can store nothing and stops'
  return new BatonError('STORAGE_FAILED', `${what}: ${why}`, {
    remedy: `mount the disk or move ${folder} back, then start the node again. If the data is lost, start it with an empty folder: it copies everything from its peers`,
    details: { folder, path },
  })
}
