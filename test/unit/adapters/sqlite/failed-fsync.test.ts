import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, test } from 'vitest'
import { openSqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { chainOf, entryWrites } from './sample-writes.ts'
import { temporaryFolder } from './temporary-folder.ts'

const START = join(import.meta.dirname, 'start-on-lost-pages.ts')

type Ranges = readonly (readonly [from: number, to: number])[]

/** A folder as left by a process whose last fsync failed: the kernel shows four entries, but the disk has only three. A fifth is in a redo file. */
function lostPages(): { readonly folder: string; readonly onDisk: Buffer; readonly shown: Buffer } {
  const folder = join(temporaryFolder(), 'data')
  const store = openSqliteStore({ folder: `${folder}-before` })
  const entries = chainOf(5)
  store.apply(entryWrites(entries.slice(0, 3)))
  store.flush()
  const onDisk = readFileSync(join(`${folder}-before`, 'node.db-wal'))
  store.apply(entryWrites(entries.slice(3, 4)))
  store.flush()
  store.apply(entryWrites(entries.slice(4)))
  store.commit()
  cpSync(`${folder}-before`, folder, { recursive: true })
  store.close()
  return { folder, onDisk, shown: readFileSync(join(folder, 'node.db-wal')) }
}

/** The journal as it is on the disk after a power failure: in the lost part, only what was written there again. */
function afterPowerFailure(journal: Buffer, onDisk: Buffer, lostUpTo: number, rewritten: Ranges): Buffer {
  const left = Buffer.concat([onDisk, Buffer.alloc(lostUpTo - onDisk.length), journal.subarray(lostUpTo)])
  for (const [from, to] of rewritten) journal.copy(left, from, from, to)
  return left
}

function entriesWith(folder: string, journal: Buffer): number {
  writeFileSync(join(folder, 'node.db-wal'), journal)
  rmSync(join(folder, 'node.db-shm'), { force: true })
  const database = new DatabaseSync(join(folder, 'node.db'))
  const { last } = database.prepare('SELECT max(position) AS last FROM log').get() as { last: number }
  database.close()
  return last
}

test('[GU1] after a failed fsync, a start syncs what it reads before it commits anything on top of it', () => {
  const { folder, onDisk, shown } = lostPages()
  const run = spawnSync(process.execPath, [START, folder], { encoding: 'utf8' })
  expect(run).toMatchObject({ signal: 'SIGKILL', stderr: '' })
  const rewritten = JSON.parse(run.stdout) as Ranges
  const journal = readFileSync(join(folder, 'node.db-wal'))
  expect(journal.subarray(0, shown.length).equals(shown)).toBe(true)
  const copy = `${folder}-copy`
  cpSync(folder, copy, { recursive: true })
  expect(entriesWith(folder, afterPowerFailure(journal, onDisk, shown.length, rewritten))).toBe(5)
  // Otherwise the fifth entry, committed without an error, would be lost together with the fourth.
  expect(entriesWith(copy, afterPowerFailure(journal, onDisk, shown.length, []))).toBe(3)
}, 30_000)

test('[GU1] a store that has failed leaves its journal for the next start, and one that has not failed leaves none', () => {
  const folder = temporaryFolder()
  const [entry] = chainOf(1)
  const journalLeft = () => existsSync(join(folder, 'node.db-wal'))
  const store = openSqliteStore({ folder })
  store.apply(entryWrites([entry!]))
  store.commit()
  expect(() => store.apply(entryWrites([entry!]))).toThrow()
  store.close()
  expect(journalLeft()).toBe(true)
  const again = openSqliteStore({ folder })
  expect(again.load().entries).toEqual([entry])
  again.close()
  expect(journalLeft()).toBe(false)
})
