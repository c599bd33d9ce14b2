/**
 * A process that starts on a database whose journal has pages that never reached the disk, commits one more entry and
 * dies. Prints which bytes of the journal it wrote again and synced before that commit. Argument: the folder.
 */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'

const folder = process.argv[2]!
const journal = join(folder, 'node.db-wal')
const { openSync, writeSync, fsyncSync } = fs
const written = new Map<number, [from: number, to: number][]>()
const synced: [number, number][] = []

// Calls are recorded and passed on to the real file.
fs.openSync = (path, ...more) => {
  const file = openSync(path, ...more)
  if (path === journal) written.set(file, [])
  return file
}
fs.writeSync = ((file: number, bytes: Uint8Array, offset: number, length: number, at: number) => {
  const done = writeSync(file, bytes, offset, length, at)
  written.get(file)?.push([at, at + done])
  return done
}) as typeof fs.writeSync
fs.fsyncSync = (file) => {
  fsyncSync(file)
  synced.push(...(written.get(file)?.splice(0) ?? []))
}
syncBuiltinESMExports()

const { openSqliteStore } = await import('../../../../node-runtime/src/daemon/store/sqlite-store.ts')
const { chainOf, entryWrites } = await import('./sample-writes.ts')
const store = openSqliteStore({ folder })
store.apply(entryWrites(chainOf(1, 40, store.load().entries.at(-1)!)))
writeSync(1, JSON.stringify(synced))
store.commit()
process.kill(process.pid, 'SIGKILL')
