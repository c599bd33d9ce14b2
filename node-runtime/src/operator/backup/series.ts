/** BK9: a folder with the newest backups of a node. Other nodes and other files may share it. */

import { readdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { isInSeries } from '../../daemon/chain/retention/backup-note.ts'
import { lockFile } from '../../platform/files/folder-lock.ts'
import { makeFolder } from '../../platform/files/make-folder.ts'
import { notWritten, PARTIAL } from '../../platform/files/whole-output.ts'
import { type Elsewhere, noteChainOf, whyNeeded } from './needed-backup.ts'

export interface Series extends Elsewhere {
  readonly folder: string
  /** Begins the names of the series. */
  readonly owner: string
  readonly keep: number
}

/**
 * Deletes older backups only after `take` has succeeded, and none that has the last copy of a block (RT10).
 * @throws BatonError DATA_FOLDER_IN_USE, STORAGE_FAILED; what `take` throws
 */
export async function addToSeries<Taken>(series: Series, take: (out: string) => Promise<Taken>) {
  const { folder, owner, keep } = series
  try {
    makeFolder(folder)
    const isRunning = () =>
      new BatonError('DATA_FOLDER_IN_USE', `another backup of ${owner} is being written to ${folder}`, {
        why: 'a series takes one backup at a time',
        remedy: 'wait until that command has ended',
      })
    using _lock = { [Symbol.dispose]: lockFile(join(folder, `.${owner}.lock`), isRunning).release }
    const found = readdirSync(folder)
      .filter((name) => isInSeries(owner, name.replace(/\.partial-\w+$/, '')))
      .sort()
      .map((name) => ({ path: join(folder, name), isWhole: !name.includes(PARTIAL, owner.length) }))
    for (const { path, isWhole } of found) if (!isWhole) rmSync(path, { recursive: true })
    const out = join(folder, `${owner}-${new Date().toISOString().replace(/[-:]/g, '')}`)
    const taken = await take(out)
    const earlier = found.filter(({ isWhole }) => isWhole).map(({ path }) => path)
    const [deleted, kept]: [string[], { path: string; why: string }[]] = [[], []]
    const due = Math.max(0, earlier.length + 1 - keep)
    for (const path of earlier.slice(due)) await noteChainOf(path, out)
    for (const path of earlier.slice(0, due)) {
      const others = earlier.filter((one) => one !== path && !deleted.includes(one))
      const why = await whyNeeded(path, out, others, series)
      if (why !== null) {
        kept.push({ path, why })
        continue
      }
      deleted.push(path)
      // What has the name of a backup is whole, also after a crash.
      renameSync(path, `${path}${PARTIAL}old`)
      rmSync(`${path}${PARTIAL}old`, { recursive: true })
    }
    return { taken, out, deleted, kept }
  } catch (error) {
    throw notWritten(folder, error)
  }
}
