/**
 * A process that starts on a database whose journal has pages that never reached the disk, flushes its redo file and
 * dies before its checkpoint. Prints which bytes of the journal it wrote again and synced. Argument: the folder.
 */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'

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

const { exec } = DatabaseSync.prototype
DatabaseSync.prototype.exec = function (this: DatabaseSync, sql: string): void {
  if (sql.startsWith('CREATE TABLE IF NOT EXISTS redo')) writeSync(1, JSON.stringify(synced))
  if (sql.includes('busy_timeout')) process.kill(process.pid, 'SIGKILL')
  exec.call(this, sql)
}

const { openSqliteStore } = await import('../../../../node-runtime/src/daemon/store/sqlite-store.ts')
openSqliteStore({ folder })
