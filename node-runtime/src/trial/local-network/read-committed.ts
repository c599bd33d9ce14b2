/** What a node has committed, read without changing its folder. So the node may be running, or killed. */
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { redoWrites } from '../../daemon/store/redo.ts'
import { steadyRedoFiles } from '../../daemon/store/redo-file.ts'
import type { RedoWrite } from '../../daemon/store/rows.ts'
import { DATABASE_FILE } from '../../daemon/store/schema.ts'

/** @param read gets the tables in one state, and the writes that follow it */
export function readCommitted<T>(folder: string, read: (tables: DatabaseSync, later: readonly RedoWrite[]) => T): T {
  const redo = steadyRedoFiles(folder)
  const database = new DatabaseSync(join(folder, DATABASE_FILE), { readOnly: true })
  try {
    database.exec('BEGIN')
    return read(database, [...redoWrites(database, folder, redo)])
  } finally {
    database.close()
  }
}
