import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { LogEntry } from '@baton/shared/formats/log/types'
import { describe, expect, onTestFinished, test } from 'vitest'
import { openDatabase } from '../../../../node-runtime/src/daemon/store/open-database.ts'
import { openReadOnlyChain } from '../../../../node-runtime/src/daemon/store/read-only-chain.ts'
import { openSqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { blockWrites, chainOf, entryWrites, hashOf, mastership } from './sample-writes.ts'
import { temporaryFolder } from './temporary-folder.ts'

describe('the SQLite store', () => {
  test('creates its folder for its owner only', () => {
    const folder = join(temporaryFolder(), 'a', 'b')
    openSqliteStore({ folder }).close()
    expect(statSync(folder).mode & 0o777).toBe(0o700)
  })

  test('cannot be opened twice, also not in the same process', () => {
    const folder = temporaryFolder()
    const store = openSqliteStore({ folder })
    const refused = expect.objectContaining({ code: 'DATA_FOLDER_IN_USE', details: { folder, pid: process.pid } })
    expect(() => openSqliteStore({ folder })).toThrowError(refused)
    store.close()
    openSqliteStore({ folder }).close()
  })

  test('says what is wrong when the folder cannot be created', () => {
    const file = join(temporaryFolder(), 'file')
    writeFileSync(file, '')
    const refused = expect.objectContaining({ code: 'STORAGE_FAILED', remedy: expect.any(String) })
    expect(() => openSqliteStore({ folder: join(file, 'data') })).toThrowError(refused)
  })

  test('returns the last value of a key, also after a reader has changed its bytes', () => {
    const store = openSqliteStore({ folder: temporaryFolder() })
    for (const value of [null, Uint8Array.of(1), Uint8Array.of(2), new Uint8Array(100), new Uint8Array(0), null]) {
      store.apply([{ kind: 'state', key: 'a', value }])
      store.stateValue('a')?.fill(9)
      store.stateValue('a')?.fill(9)
      expect(store.stateValue('a')).toEqual(value)
    }
    store.close()
  })

  test('shows applied writes before the commit, and discards them when closed without one', () => {
    const folder = temporaryFolder()
    const store = openSqliteStore({ folder })
    store.apply([
      ...entryWrites(chainOf(2)),
      ...blockWrites(1),
      { kind: 'mastership', mastership: mastership('c2', 4) },
    ])
    expect(store.load().entries).toHaveLength(2)
    expect(store.tip()).toBe(1)
    expect(store.masterships().get('c2' as never)?.epoch).toBe(4)
    store.close()
    const again = openSqliteStore({ folder })
    expect(again.load()).toMatchObject({ entries: [], base: { index: 0 }, masterships: [] })
    expect(again.tip()).toBe(0)
    again.close()
  })

  test.each([true, false])('[GU4] a start reads the whole log, in pages only for a re-sync (%s)', (needed) => {
    const folder = temporaryFolder()
    const first = chainOf(9, 300_000)
    // These two are each larger than a page.
    const entries = [...first, ...chainOf(2, 2 ** 20 + 1, first.at(-1))]
    const { index, hash, token } = entries[1]!
    const written = openSqliteStore({ folder })
    written.apply([...entryWrites(entries), { kind: 'resync', needed, why: '' }])
    written.apply([{ kind: 'compact', base: { index, hash, token } }])
    written.commit()
    written.close()
    const store = openSqliteStore({ folder })
    onTestFinished(() => store.close())
    const digests = (log: Iterable<LogEntry>) => [...log].map((entry) => ({ ...entry, body: sha256(entry.body) }))
    const [starting, whole] = [store.loadForStart(), store.load()]
    expect(Array.isArray(starting.entries)).toBe(!needed)
    expect(digests(whole.entries)).toEqual(digests(entries.slice(2)))
    expect({ ...starting, entries: digests(starting.entries) }).toEqual({ ...whole, entries: digests(whole.entries) })
  })

  test('[API16] a read commits nothing, and a reader of the folder finds what was committed without a sync', () => {
    const folder = temporaryFolder()
    const commits: number[] = []
    const store = openSqliteStore({ folder, onCommit: (ms) => commits.push(ms) })
    const reader = openReadOnlyChain(folder)
    const journal = readFileSync(join(folder, 'node.db-wal'))
    const found = () => {
      reader.catchUp()
      return [store.tip(), reader.tip(), reader.transaction(hashOf('transaction 1/0'))?.height]
    }
    store.apply(blockWrites(1))
    expect(found()).toEqual([1, 0, undefined])
    store.commitWithoutSync()
    expect(found()).toEqual([1, 1, 1])
    expect([commits, readFileSync(join(folder, 'node.db-wal'))]).toEqual([[], journal])
    reader.close()
    store.close()
  })

  test('makes a group of applied writes durable with one commit, and does nothing for an empty group', () => {
    const folder = temporaryFolder()
    const commits: number[] = []
    const store = openSqliteStore({ folder, onCommit: (ms) => commits.push(ms) })
    store.commit()
    store.apply([])
    store.commit()
    expect(commits).toHaveLength(0)
    const entries = chainOf(6)
    for (const entry of entries) store.apply([{ kind: 'entry', entry }])
    store.commit()
    expect(commits).toHaveLength(1)
    store.close()
    const again = openSqliteStore({ folder })
    expect(again.load().entries).toEqual(entries)
    again.close()
  })

  test('a checker may read the database at the same time, and sees exactly what was flushed', () => {
    const folder = temporaryFolder()
    const store = openSqliteStore({ folder })
    store.apply(blockWrites(1))
    store.flush()
    store.apply(blockWrites(2))
    store.commit()
    const reader = new DatabaseSync(join(folder, 'node.db'), { readOnly: true })
    expect(reader.prepare('SELECT max(height) AS tip FROM blocks').get()?.tip).toBe(1)
    store.flush()
    expect(reader.prepare('SELECT max(height) AS tip FROM blocks').get()?.tip).toBe(2)
    reader.close()
    store.close()
  })

  test('writing an existing value is an error of our own, and the store then writes nothing more', () => {
    const store = openSqliteStore({ folder: temporaryFolder() })
    const [entry] = chainOf(1)
    store.apply([{ kind: 'entry', entry: entry! }])
    expect(() => store.apply([{ kind: 'entry', entry: entry! }])).toThrowError(
      expect.objectContaining({ name: 'AssertionFailure' }),
    )
    expect(() => store.commit()).toThrowError(expect.objectContaining({ name: 'AssertionFailure' }))
    store.close()
  })

  test('an injected delay extends every commit', () => {
    const commits: number[] = []
    const store = openSqliteStore({ folder: temporaryFolder(), injectFsyncMs: 5, onCommit: (ms) => commits.push(ms) })
    for (const entry of chainOf(3)) {
      store.apply([{ kind: 'entry', entry }])
      store.commit()
    }
    expect(Math.min(...commits)).toBeGreaterThanOrEqual(5)
    store.close()
  })

  test('a read returns as many entries as fit, but at least one', () => {
    const store = openSqliteStore({ folder: temporaryFolder() })
    const entries = chainOf(10, 100)
    store.apply(entryWrites(entries))
    expect(store.entries(3 as never, 8 as never, 250)).toEqual(entries.slice(2, 4))
    expect(store.entries(3 as never, 8 as never, 1)).toEqual(entries.slice(2, 3))
    expect(store.entries(9 as never, 99 as never, 10_000)).toEqual(entries.slice(8))
    expect(store.entries(11 as never, 99 as never, 10_000)).toEqual([])
    store.close()
  })
})

test('a migration is an fsync: WAL with synchronous = FULL', () => {
  const { database, lock } = openDatabase(temporaryFolder())
  expect(database.prepare('PRAGMA journal_mode').get()).toMatchObject({ journal_mode: 'wal' })
  expect(database.prepare('PRAGMA synchronous').get()).toMatchObject({ synchronous: 2 })
  database.close()
  lock.release()
})

test('[LE4] a transaction or key that was looked up in vain is found once it is written', () => {
  const store = openSqliteStore({ folder: temporaryFolder() })
  const read = () => [store.transaction(hashOf('transaction 1/0'))?.height, store.stateValue('key')?.[0]]
  expect(read()).toEqual([undefined, undefined])
  store.apply([...blockWrites(1), { kind: 'state', key: 'key', value: Uint8Array.of(7) }])
  expect(read()).toEqual([1, 7])
  store.close()
})

test.each([false, true])(
  '[LE4, LE20] the first receipt of a transaction stays, and an id gets its receipt later (flushed: %s)',
  (isFlushed) => {
    const store = openSqliteStore({ folder: temporaryFolder() })
    const id = hashOf('once')
    const afterWrite = (height: number, ...receipt: number[]) => {
      store.apply([
        { kind: 'transaction', id, height: height as never, index: height, receipt: Uint8Array.from(receipt) },
      ])
      if (isFlushed) store.flush()
      return store.transaction(id)
    }
    const row = (height: number, ...receipt: number[]) => ({ height, index: height, receipt: Uint8Array.from(receipt) })
    // The id is known with its height. A later block only repeats it, so that receipt is not its own.
    expect([afterWrite(2), afterWrite(3, 8)]).toEqual([row(2), row(2)])
    expect([afterWrite(2, 7), afterWrite(2, 9), afterWrite(3, 8)]).toEqual([row(2, 7), row(2, 7), row(2, 7)])
    expect(afterWrite(1, 6)).toEqual(row(1, 6))
    store.close()
  },
)

test('a key with a lone surrogate is the same key before and after its flush', () => {
  const store = openSqliteStore({ folder: temporaryFolder() })
  const read = () => [
    ...['a\ud800', 'a\ufffd'].map((key) => store.stateValue(key)?.[0]),
    store.statesBetween('a', 'b', 9),
  ]
  read()
  store.apply([{ kind: 'state', key: 'a\udc00', value: Uint8Array.of(7) }])
  const before = read()
  store.flush()
  expect([before, before.slice(0, 2)]).toEqual([read(), [7, 7]])
  store.close()
})
