/**
 * A process that fills the journal, writes 2 MB while the database is synced, and then commits four times. Prints each sync of the database, each
 * error, and whether the journal is left. Arguments: the folder, and how a sync ends: `none` or the code of an error.
 */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import type { LogEntry } from '@baton/shared/formats/log/types'

const [folder, fault] = process.argv.slice(2) as [string, string]
const seen: string[] = []
const running: fs.NoParamCallback[] = []
fs.fdatasync = ((file: number, done: fs.NoParamCallback) => {
  seen.push(fs.fstatSync(file).ino === fs.statSync(join(folder, 'node.db')).ino ? 'synced' : 'another file')
  running.push(done)
}) as typeof fs.fdatasync
syncBuiltinESMExports()

const { openSqliteStore } = await import('../../../../node-runtime/src/daemon/store/sqlite-store.ts')
const { chainOf } = await import('./sample-writes.ts')
const store = openSqliteStore({ folder })
let last: LogEntry | null = null

function write(bytes: number): void {
  last = chainOf(1, bytes, last)[0]!
  store.apply([{ kind: 'entry', entry: last }])
  store.commit()
}

for (let i = 0; i < 20 && running.length === 0; i++) write(1e6)
write(2e6)
for (let i = 0; i < 4; i++) {
  running.shift()?.(fault === 'none' ? null : Object.assign(new Error(fault), { code: fault, syscall: 'fdatasync' }))
  try {
    write(100)
  } catch (error) {
    seen.push((error as { code: string }).code)
  }
}
store.close()
seen.push(`closed ${fs.existsSync(join(folder, 'node.db-wal')) ? 'with' : 'without'} journal`)
process.stdout.write(seen.join(', '))
