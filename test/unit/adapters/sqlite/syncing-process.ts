/**
 * A process that commits three times on a disk on which one sync fails. Prints what it has synced, and how each commit ended. Arguments: the folder, the
 * method of the store, the error, and the file whose first sync has it. The error is `none`, a code, or `hangs`, where only a second sync beside the
 * first one is told of the failure.
 */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'

const [folder, method, fault, faulty] = process.argv.slice(2) as [
  string,
  'commit' | 'commitInBackground',
  string,
  string,
]
const { fdatasyncSync } = fs
const seen: string[] = []
let hanging: fs.NoParamCallback | undefined

const nameOf = (file: number) =>
  ['wal', 'redo'].find((end) => fs.fstatSync(file).ino === fs.statSync(join(folder, `node.db-${end}`)).ino)

function sync(file: number): Error | null {
  fdatasyncSync(file)
  const name = nameOf(file) ?? 'another file'
  const fails = fault !== 'none' && name === faulty && !seen.includes(name)
  seen.push(name)
  if (!fails) return null
  return Object.assign(new Error(fault), { code: fault, syscall: 'fdatasync' })
}

fs.fdatasyncSync = (file) => {
  hanging?.(null)
  const error = sync(file)
  if (error !== null) throw error
}
fs.fdatasync = ((file: number, done: fs.NoParamCallback) => {
  if (fault === 'hangs' && nameOf(file) === faulty) hanging = done
  else queueMicrotask(() => done(sync(file)))
}) as typeof fs.fdatasync
syncBuiltinESMExports()

const { openSqliteStore } = await import('../../../../node-runtime/src/daemon/store/sqlite-store.ts')
const { chainOf } = await import('./sample-writes.ts')
const store = openSqliteStore({ folder })
for (const entry of chainOf(3)) {
  try {
    store.apply([{ kind: 'entry', entry }])
    if (entry.index === 3) store.commitWithoutSync()
    await store[method]()
    seen.push('committed')
  } catch (error) {
    seen.push((error as { code: string }).code)
  }
}
process.stdout.write(seen.join(', '))
store.close()
