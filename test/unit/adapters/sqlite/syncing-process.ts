/**
 * A process that commits twice on a disk whose first sync fails. Prints what it has synced, and how each commit ended. Arguments: the folder, the
 * method of the store, and the error: `none`, a code, or `hangs`, where only a second sync beside the first one is told of the failure.
 */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'

const [folder, method, fault] = process.argv.slice(2) as [string, 'commit' | 'commitInBackground', string]
const { fdatasyncSync } = fs
const seen: string[] = []
let hanging: fs.NoParamCallback | undefined

function sync(file: number): Error | null {
  fdatasyncSync(file)
  seen.push(fs.fstatSync(file).ino === fs.statSync(join(folder, 'node.db-wal')).ino ? 'journal' : 'another file')
  if (fault === 'none' || seen.length > 1) return null
  return Object.assign(new Error(fault), { code: fault, syscall: 'fdatasync' })
}

fs.fdatasyncSync = (file) => {
  hanging?.(null)
  const error = sync(file)
  if (error !== null) throw error
}
fs.fdatasync = ((file: number, done: fs.NoParamCallback) => {
  if (fault === 'hangs') hanging = done
  else queueMicrotask(() => done(sync(file)))
}) as typeof fs.fdatasync
syncBuiltinESMExports()

const { openSqliteStore } = await import('../../../../node-runtime/src/adapters/sqlite-store.ts')
const { chainOf } = await import('./sample-writes.ts')
const store = openSqliteStore({ folder })
for (const entry of chainOf(2)) {
  try {
    store.apply([{ kind: 'entry', entry }])
    if (entry.index === 2) store.commitWithoutSync()
    await store[method]()
    seen.push('committed')
  } catch (error) {
    seen.push((error as { code: string }).code)
  }
}
store.close()
process.stdout.write(seen.join(', '))
