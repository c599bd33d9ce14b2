/** Copies the databases of a control plane while it runs. */

import { readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { backup, DatabaseSync } from 'node:sqlite'
import { BatonError } from '@baton/shared/base/errors'
import { reasonOf } from '../../platform/files/file-error.ts'
import { makeFolder } from '../../platform/files/make-folder.ts'
import { writeNewFolder } from '../../platform/files/write-files.ts'
import { DATABASES, freezeCopy } from './copies.ts'

/**
 * Each database is copied as of one moment, but not all as of the same. Every registry is complete by itself, so that does no harm (RG8).
 * @returns the number of databases
 * @throws BatonError CONFIG_UNREADABLE when `data` has none, CONFIG_INVALID when `out` exists, STORAGE_FAILED
 */
export async function backUpControlPlane(data: string, out: string): Promise<number> {
  const files = databasesIn(join(data, DATABASES))
  await writeNewFolder(out, async (folder) => {
    for (const file of files) {
      const copy = join(folder, DATABASES, file)
      makeFolder(dirname(copy))
      await copyDatabase(join(data, DATABASES, file), copy)
    }
  })
  return files.length
}

async function copyDatabase(file: string, copy: string): Promise<void> {
  try {
    const database = new DatabaseSync(file, { readOnly: true, timeout: 5_000 })
    await backup(database, copy).finally(() => database.close())
    freezeCopy(copy)
  } catch (cause) {
    throw new BatonError('STORAGE_FAILED', `${file} cannot be copied, so there is no backup: ${reasonOf(cause)}`, {
      remedy: 'check this file, and the space and permissions of the folder for --out; then repeat the command',
      cause,
    })
  }
}

function databasesIn(folder: string): readonly string[] {
  let files: readonly string[] = []
  try {
    files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.sqlite'))
  } catch {
    // Reported below.
  }
  if (files.length > 0) return files
  throw new BatonError('CONFIG_UNREADABLE', `${folder} has no databases of a control plane`, {
    remedy: 'name the folder that `baton control-plane run` has as --data',
  })
}
