/**
 * A process that commits three times on a disk on which the second sync fails. Prints what it has synced, and how each commit ended. Arguments: the
 * folder, the method of the store, and the error. The error is `none`, a code, or `hangs`, where only another sync beside that one is told of the failure.
 */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'

const [folder, method, fault] = process.argv.slice(2) as [string, 'commit' | 'commitInBackground', string]
const { fdatasyncSync } = fs
const seen: string[] = []
let hanging: fs.NoParamCallback | undefined

let isOpen = false
const isFaulty = () => fault !== 'none' && seen.length === 2

function sync(file: number): Error | null {
  fdatasyncSync(file)
  if (!isOpen) return null
  const fails = isFaulty()
  seen.push('synced')
  if (!fails) return null
  return Object.assign(new Error(fault), { code: fault, syscall: 'fdatasync' })
}

fs.fdatasyncSync = (file) => {
  hanging?.(null)
  const error = sync(file)
  if (error !== null) throw error
}
fs.fdatasync = ((file: number, done: fs.NoParamCallback) => {
  if (fault === 'hangs' && isFaulty()) hanging = done
  else queueMicrotask(() => done(sync(file)))
}) as typeof fs.fdatasync
syncBuiltinESMExports()

const { openSqliteStore } = await import('../../../../node-runtime/src/daemon/store/sqlite-store.ts')
const { chainOf } = await import('./sample-writes.ts')
const store = openSqliteStore({ folder })
isOpen = true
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
