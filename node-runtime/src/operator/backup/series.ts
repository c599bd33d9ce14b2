/** BK9: a folder with the newest backups of a node. Other nodes and other files may share it. */

import { readdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { lockFile } from '../../platform/files/folder-lock.ts'
import { makeFolder } from '../../platform/files/make-folder.ts'
import { notWritten, PARTIAL } from '../../platform/files/whole-output.ts'
import { readManifest } from './manifest.ts'

const AFTER_OWNER = /^-\d{8}T\d{6}\.\d{3}Z(\.partial-\w+)?$/

/**
 * Deletes older backups only after `take` has succeeded, and none that may reach further: the node may have lost its chain since.
 * @param owner begins the names of the series
 * @throws BatonError DATA_FOLDER_IN_USE, STORAGE_FAILED; what `take` throws
 */
export async function addToSeries<Taken>(
  folder: string,
  owner: string,
  keep: number,
  take: (out: string) => Promise<Taken>,
): Promise<{ readonly taken: Taken; readonly out: string; readonly deleted: readonly string[] }> {
  try {
    makeFolder(folder)
    const isRunning = () =>
      new BatonError('DATA_FOLDER_IN_USE', `another backup of ${owner} is being written to ${folder}`, {
        why: 'a series takes one backup at a time',
        remedy: 'wait until that command has ended',
      })
    using _lock = { [Symbol.dispose]: lockFile(join(folder, `.${owner}.lock`), isRunning).release }
    const found = readdirSync(folder)
      .filter((name) => name.startsWith(owner) && AFTER_OWNER.test(name.slice(owner.length)))
      .sort()
      .map((name) => ({ path: join(folder, name), isWhole: !name.includes(PARTIAL, owner.length) }))
    for (const { path, isWhole } of found) if (!isWhole) rmSync(path, { recursive: true })
    const out = join(folder, `${owner}-${new Date().toISOString().replace(/[-:]/g, '')}`)
    const taken = await take(out)
    const earlier = found.filter(({ isWhole }) => isWhole).map(({ path }) => path)
    const deleted = earlier
      .slice(0, Math.max(0, earlier.length + 1 - keep))
      .filter((path) => (heightOf(path) ?? Number.POSITIVE_INFINITY) <= (heightOf(out) ?? 0))
    for (const path of deleted) {
      // What has the name of a backup is whole, also after a crash.
      renameSync(path, `${path}${PARTIAL}old`)
      rmSync(`${path}${PARTIAL}old`, { recursive: true })
    }
    return { taken, out, deleted }
  } catch (error) {
    throw notWritten(folder, error)
  }
}

/** Null: the manifest is missing or unreadable, or a node has run on the folder. */
function heightOf(backup: string): number | null {
  try {
    return readManifest(backup)?.height ?? null
  } catch {
    return null
  }
}
