/** RG8: a copy of a control plane knows that it is one. Its registries are frozen, so they grant nothing until they are restored. */

import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { LOCK_FILE } from '../../platform/files/folder-lock.ts'
import { storageError } from '../../platform/files/storage-error.ts'

/** The databases of all Durable Objects. */
export const DATABASES = 'databases'

/** In the registry's own row, so that every version of the Worker obeys it. @throws errors of SQLite */
export function freezeCopy(file: string): void {
  using database = new DatabaseSync(file)
  if (database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'cluster'").get() === undefined) return
  database.exec(`
    UPDATE cluster SET version = version + 1,
      registered = json_set(registered, '$.frozen', 'backup: this registry is a copy, and may lack later grants',
        '$.restoresItself', json('true'), '$.restore', json('null'))
    WHERE registered ->> '$.frozen' IS NULL`)
}

/**
 * A backup from before 0.6.0 has no mark. It lacks what every control plane leaves in its folder: the lock, the log, or journals.
 * @throws BatonError STORAGE_FAILED, STORAGE_DAMAGED
 */
export function freezeIfBackup(data: string): void {
  const folder = join(data, DATABASES)
  if (!existsSync(folder) || [LOCK_FILE, 'workerd.log'].some((name) => existsSync(join(data, name)))) return
  try {
    const names = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    if (names.some((name) => name.endsWith('-wal'))) return
    for (const name of names) if (name.endsWith('.sqlite')) freezeCopy(join(folder, name))
  } catch (error) {
    throw storageError(error, data, 'mark it as a backup')
  }
}
