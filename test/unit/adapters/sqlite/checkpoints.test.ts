/** The store learns of the end of a sync only when the test lets the event loop run. */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { LogEntry } from '@baton/shared/formats/log/types'
import { expect, onTestFinished, test } from 'vitest'
import { JOURNAL_BYTES, JOURNAL_BYTES_MAX } from '../../../../node-runtime/src/daemon/store/checkpoints.ts'
import { openSqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { chainOf, entryWrites } from './sample-writes.ts'
import { temporaryFolder } from './temporary-folder.ts'

const MB = 1024 * 1024

/** Its journal is full, and the database has the copy of it, which is being synced. */
function copying(method: 'commit' | 'commitWithoutSync' = 'commit') {
  const folder = temporaryFolder()
  const store = openSqliteStore({ folder })
  onTestFinished(() => store.close())
  const entries: LogEntry[] = []
  function write(bytes = 100): void {
    entries.push(...chainOf(1, bytes, entries.at(-1)))
    store.apply(entryWrites(entries.slice(-1)))
    store[method]()
  }
  const size = (file: string) => statSync(join(folder, file)).size
  const before = readFileSync(join(folder, 'node.db'))
  while (size('node.db-wal') <= JOURNAL_BYTES) write(MB)
  write()
  return { folder, store, entries, write, size, before }
}

function storedIn(folder: string): readonly string[] {
  const store = openSqliteStore({ folder })
  const hashes = store.load().entries.map(({ hash }) => hash)
  store.close()
  return hashes
}

test.each(['commit', 'commitWithoutSync'] as const)(
  '[GU1] %s goes on while the database is synced, and the journal is used again afterwards',
  async (method) => {
    const { folder, store, entries, write, size } = copying(method)
    expect(size('node.db')).toBeGreaterThan(JOURNAL_BYTES - MB)
    for (let i = 0; i < 5; i++) write()
    expect(size('node.db-wal')).toBeGreaterThan(JOURNAL_BYTES)
    const afterWrite = () => {
      write()
      store.commitWithoutSync()
      return size('node.db-wal')
    }
    await expect.poll(afterWrite).toBe(JOURNAL_BYTES)
    store.close()
    expect(storedIn(folder)).toEqual(entries.map(({ hash }) => hash))
  },
)

test('[GU1] a power failure during the sync loses nothing, although no copied page has reached the disk', () => {
  const { folder, entries, write, before } = copying()
  for (let i = 0; i < 5; i++) write()
  const after = temporaryFolder()
  for (const file of ['node.db-wal', 'node.db-redo']) cpSync(join(folder, file), join(after, file))
  writeFileSync(join(after, 'node.db'), before)
  expect(storedIn(after)).toEqual(entries.map(({ hash }) => hash))
})

function inProcess(fault: string): string {
  const program = join(import.meta.dirname, 'checkpointing-process.ts')
  return execFileSync(process.execPath, [program, temporaryFolder(), fault], { encoding: 'utf8' })
}

test('[GU1] what was written during a sync of the database gets a sync of its own, unless it is little', () => {
  expect(inProcess('none')).toBe('synced, synced, closed without journal')
})

test('[GU1] after a failed sync of the database nothing is committed, and the journal stays for the next start', () => {
  expect(inProcess('EIO')).toBe(
    'synced, STORAGE_FAILED, STORAGE_FAILED, STORAGE_FAILED, STORAGE_FAILED, closed with journal',
  )
})

test('[GU1] a store that is closed during the sync leaves everything in one file', () => {
  const { folder, store, entries } = copying()
  store.close()
  expect(existsSync(join(folder, 'node.db-wal'))).toBe(false)
  expect(storedIn(folder)).toEqual(entries.map(({ hash }) => hash))
})

test('the journal stays within its limit when the sync does not end', () => {
  const { write, size } = copying()
  for (let written = 0; written < JOURNAL_BYTES_MAX + JOURNAL_BYTES; written += 2 * MB) {
    write(2 * MB)
    expect(size('node.db-wal')).toBeLessThan(JOURNAL_BYTES_MAX + 3 * MB)
  }
}, 60_000)
