/** What each redo file of a folder adds to its tables. */
import type { DatabaseSync } from 'node:sqlite'
import { saltOf } from '../../../node-runtime/src/daemon/store/redo.ts'
import { fileOf, readRedoFiles, recordsOf, type Salt } from '../../../node-runtime/src/daemon/store/redo-file.ts'
import { type RedoWrite, writesIn } from '../../../node-runtime/src/daemon/store/rows.ts'
import { REDO_FILES } from '../../../node-runtime/src/daemon/store/schema.ts'

export interface RedoSegment {
  readonly file: string
  readonly transactions: readonly Extract<RedoWrite, { readonly kind: 'transaction' }>[]
}

/** The oldest first. There are two while a flush runs. */
export function redoSegments(tables: DatabaseSync, folder: string): RedoSegment[] {
  const files = readRedoFiles(folder)
  const segments: RedoSegment[] = []
  for (let salt: Salt | null = saltOf(tables); salt !== null;) {
    const { rows, next } = recordsOf(files[fileOf(salt)]!, salt)
    const transactions = rows.flatMap((row) => [...writesIn(row)]).filter((write) => write.kind === 'transaction')
    segments.push({ file: REDO_FILES[fileOf(salt)]!, transactions })
    salt = next
  }
  return segments
}
