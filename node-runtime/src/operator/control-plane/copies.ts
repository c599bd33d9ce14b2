/** RG8: a copy of a control plane knows that it is one. Its registries are frozen, so they grant nothing until they are restored. */

import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { LOCK_FILE } from '../../platform/files/folder-lock.ts'
import { storageError } from '../../platform/files/storage-error.ts'

/** The databases of all Durable Objects. */
export const DATABASES = 'databases'
/** It has its own inode and date of birth as its content. No copy of the file has the same. */
export const ORIGINAL_FILE = 'original'

/** In the registry's own row, so that every version of the Worker obeys it. @throws errors of SQLite */
export function freezeCopy(file: string): void {
  using database = new DatabaseSync(file)
  if (database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'cluster'").get() === undefined) return
  database.exec(`
    UPDATE cluster SET version = version + 1,
      registered = json_set(registered, '$.frozen', 'backup: this registry is a copy, and may lack later grants', '$.restore', json('null'))
    WHERE registered ->> '$.frozen' IS NULL`)
}

/** Freezes a copied folder, and a backup from before 0.6.0. @throws BatonError STORAGE_FAILED, STORAGE_DAMAGED */
export function freezeIfBackup(data: string): void {
  const [folder, original] = [join(data, DATABASES), join(data, ORIGINAL_FILE)]
  try {
    const noted = existsSync(original) ? readFileSync(original, 'utf8') : ''
    const names = existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: 'utf8' }) : []
    // Such a backup lacks what every control plane leaves in its folder: the lock, the log, or journals.
    const hasRun =
      [LOCK_FILE, 'workerd.log'].some((name) => existsSync(join(data, name))) ||
      names.some((name) => name.endsWith('-wal'))
    const isCopy = noted === '' ? !hasRun : noted !== identityOf(original)
    if (isCopy) for (const name of names) if (name.endsWith('.sqlite')) freezeCopy(join(folder, name))
  } catch (error) {
    throw storageError(error, data, 'mark it as a backup')
  }
  markOriginal(data)
}

/** At each start and stop, so that an earlier copy shows also when it is written over the folder. */
export function markOriginal(data: string): void {
  const original = join(data, ORIGINAL_FILE)
  try {
    rmSync(original, { force: true })
    writeFileSync(original, '', { mode: 0o600 })
    writeFileSync(original, identityOf(original))
  } catch {
    // A full disk must not prevent the start. The next one tries again.
  }
}

function identityOf(file: string): string {
  const { ino, birthtimeNs } = statSync(file, { bigint: true })
  return `${ino} ${birthtimeNs}\n`
}
