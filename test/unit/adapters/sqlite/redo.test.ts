import { cpSync, existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import type { LogEntry } from '@baton/shared/formats/log/types'
import { expect, onTestFinished, test } from 'vitest'
import { REDO_BYTES_MAX, REDO_WRITES_MAX } from '../../../../node-runtime/src/daemon/store/redo.ts'
import { REDO_FILE } from '../../../../node-runtime/src/daemon/store/schema.ts'
import { openSqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { chainOf, entryWrites } from './sample-writes.ts'
import { temporaryFolder } from './temporary-folder.ts'

/** A store whose tables have one entry. */
function running() {
  const folder = temporaryFolder()
  const store = openSqliteStore({ folder })
  onTestFinished(() => store.close())
  const entries: LogEntry[] = []
  function commit(count = 1, bytes = 40): void {
    entries.push(...chainOf(count, bytes, entries.at(-1)))
    store.apply(entryWrites(entries.slice(-count)))
    store.commit()
  }
  /** The folder as a killed process leaves it. */
  function killed(): string {
    const copy = temporaryFolder()
    cpSync(folder, copy, { recursive: true })
    return copy
  }
  commit()
  return { folder, store, entries, commit, killed }
}

function inTables(folder: string, query: string): unknown {
  using database = new DatabaseSync(join(folder, 'node.db'), { readOnly: true })
  return Object.values(database.prepare(query).get()!)[0]
}

const rowsIn = (folder: string) => inTables(folder, 'SELECT count(*) FROM log')

function entriesIn(folder: string): readonly LogEntry[] {
  const store = openSqliteStore({ folder })
  const { entries } = store.load()
  store.close()
  return entries
}

test('[GU1] a commit of log entries changes only the redo file, and the next start has them', () => {
  const { folder, entries, commit, killed } = running()
  const journal = readFileSync(join(folder, 'node.db-wal'))
  commit(3)
  commit(2)
  expect(readFileSync(join(folder, 'node.db-wal')).equals(journal)).toBe(true)
  expect(entriesIn(killed())).toEqual(entries)
})

test('the tables lack a bounded number of writes, and the redo file has a bounded size', () => {
  const { folder, entries, commit } = running()
  commit(REDO_WRITES_MAX)
  expect(rowsIn(folder)).toBe(1)
  commit()
  expect(rowsIn(folder)).toBe(entries.length)
  for (let n = 0; n < 4; n++) commit(1, REDO_BYTES_MAX / 4)
  expect(rowsIn(folder)).toBe(entries.length)
  expect(statSync(join(folder, REDO_FILE)).size).toBeLessThanOrEqual(REDO_BYTES_MAX)
})

test('a closed store has everything in its tables, at the version that 0.2.0 opens; a killed one has a version that 0.2.0 refuses', () => {
  const { folder, store, entries, commit, killed } = running()
  commit(2)
  expect(inTables(killed(), 'PRAGMA user_version')).toBeGreaterThan(3)
  store.apply(entryWrites(chainOf(1, 40, entries.at(-1))))
  store.close()
  expect([rowsIn(folder), inTables(folder, 'PRAGMA user_version')]).toEqual([entries.length, 3])
  expect(existsSync(join(folder, REDO_FILE))).toBe(false)
})

test('[EL6] a changed byte in any record but the last is damage, and is never skipped', () => {
  const { folder, commit, killed } = running()
  commit()
  const firstEnd = statSync(join(folder, REDO_FILE)).size
  commit()
  const copy = killed()
  const whole = readFileSync(join(copy, REDO_FILE))
  for (const at of [0, 7, 8, 11, 12, 16, firstEnd - 1]) {
    writeFileSync(join(copy, REDO_FILE), whole.with(at, whole[at]! ^ 1))
    expect(() => entriesIn(copy)).toThrow(expect.objectContaining({ code: 'STORAGE_DAMAGED' }))
  }
})

test('[GU1] a redo file is applied only to the tables that it continues', () => {
  const [one, other] = [running(), running()]
  for (const { commit } of [one, other, other]) commit()
  const copy = one.killed()
  cpSync(join(other.folder, REDO_FILE), join(copy, REDO_FILE))
  expect(entriesIn(copy)).toEqual(one.entries.slice(0, 1))
})

const remove = (folder: string, ...ends: string[]) => {
  for (const end of ends) rmSync(join(folder, `node.db-${end}`))
}

test.each<[string, (folder: string) => void, string]>([
  ['its redo file', (folder) => remove(folder, 'redo'), 'node.db-redo is missing'],
  ['the content of its redo file', (folder) => writeFileSync(join(folder, REDO_FILE), ''), 'node.db-redo is empty'],
  ['its journal', (folder) => remove(folder, 'wal', 'shm'), 'node.db-wal is missing'],
  ['all but its database', (folder) => remove(folder, 'wal', 'shm', 'redo'), 'node.db-redo is missing'],
])('[BK7] a crashed store without %s is refused, also at the second start', (_, lose, message) => {
  for (const isIdle of [false, true]) {
    const { store, entries, commit, killed } = running()
    commit()
    if (isIdle) {
      store.apply(entryWrites(chainOf(1, 40, entries.at(-1))))
      store.commitWithoutSync()
    }
    const copy = killed()
    lose(copy)
    for (const _ of [1, 2]) expect(() => entriesIn(copy)).toThrow(message)
  }
})

test('[BK7] the database of a stopped node opens beside any redo file, and takes nothing from it', () => {
  const { folder, store, entries, commit, killed } = running()
  commit()
  const redo = join(killed(), REDO_FILE)
  store.close()
  cpSync(redo, join(folder, REDO_FILE))
  expect(entriesIn(folder)).toEqual(entries)
})
