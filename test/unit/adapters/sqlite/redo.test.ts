import { once } from 'node:events'
import { cpSync, existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import type { LogEntry } from '@baton/shared/formats/log/types'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { GroupCommitOptions } from '../../../../node-runtime/src/daemon/store/group-commit.ts'
import { REDO_FILES } from '../../../../node-runtime/src/daemon/store/schema.ts'
import { openSqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { chainOf, entryWrites } from './sample-writes.ts'
import { temporaryFolder } from './temporary-folder.ts'

/** A store whose tables have one entry. */
function running(options: Partial<GroupCommitOptions> = {}) {
  const folder = temporaryFolder()
  const store = openSqliteStore({ folder, ...options })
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
  /** The redo file that is being written. */
  const current = () => REDO_FILES[(inTables(folder, 'SELECT salt FROM redo') as Uint8Array).at(-1)! % 2]!
  commit()
  store.flush()
  store.commit()
  async function flushed(): Promise<void> {
    const rowsAfterFlush = () => {
      store.flush()
      store.commit()
      return rowsIn(folder)
    }
    await expect.poll(rowsAfterFlush, { timeout: 20_000 }).toBe(entries.length)
  }
  return { folder, store, entries, commit, killed, current, flushed }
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

test('[LM7] a start gives back the space of the redo files', () => {
  const { entries, commit, killed } = running()
  commit(20, 10_000)
  const folder = killed()
  const store = openSqliteStore({ folder })
  onTestFinished(() => store.close())
  expect(store.load().entries).toEqual(entries)
  for (const name of REDO_FILES) expect(statSync(join(folder, name)).size).toBeLessThan(10_000)
})

test('a full segment is flushed, and the redo files have a bounded size', () => {
  const { folder, entries, commit } = running({ segmentBytes: 10_000 })
  commit(8, 900)
  expect(rowsIn(folder)).toBe(1)
  commit(1, 900)
  expect(rowsIn(folder)).toBe(entries.length)
  for (let n = 0; n < 50; n++) commit(1, 900)
  for (const name of REDO_FILES) expect(statSync(join(folder, name)).size).toBeLessThan(12_000)
})

test('[GU1] while a flush hangs, commits go on up to a bound, and then the node waits for the flush', async () => {
  const { folder, store, entries, commit, killed, flushed } = running({ segmentBytes: 10_000, hasThread: true })
  await flushed()
  const hold = `const database = new (require('node:sqlite').DatabaseSync)(${JSON.stringify(join(folder, 'node.db'))})
    const { parentPort, workerData } = require('node:worker_threads')
    database.exec('BEGIN IMMEDIATE')
    parentPort.postMessage('locked')
    Atomics.wait(workerData, 0, 0)
    Atomics.wait(workerData, 1, 0, 300)
    database.close()`
  const signal = new Int32Array(new SharedArrayBuffer(8))
  await once(new Worker(hold, { eval: true, workerData: signal }), 'message')
  commit(15, 900)
  commit(11, 900)
  expect([rowsIn(folder), store.load().entries, entriesIn(killed())]).toEqual([1, entries, entries])
  Atomics.store(signal, 0, 1)
  Atomics.notify(signal, 0)
  commit(3, 900)
  expect(rowsIn(folder)).toBeGreaterThanOrEqual(16)
  await flushed()
})

test('[GU1] a flush that takes two minutes fails an idle store, which keeps its folder locked while the thread may write', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  onTestFinished(() => void vi.useRealTimers())
  const { folder, store, entries, commit, flushed } = running({ hasThread: true })
  await flushed()
  // The time of a flush that has ended does not run on.
  await vi.waitUntil(() => vi.getTimerCount() === 0)
  using other = new DatabaseSync(join(folder, 'node.db'))
  other.exec('BEGIN IMMEDIATE')
  commit()
  store.flush()
  store.commit()
  vi.advanceTimersByTime(119_000)
  store.commitWithoutSync()
  vi.advanceTimersByTime(1_000)
  expect(() => store.commitWithoutSync()).toThrow('has not ended within 120 s')
  expect(() => store.close()).toThrow('has not ended within 120 s')
  expect(() => entriesIn(folder)).toThrow(expect.objectContaining({ code: 'DATA_FOLDER_IN_USE' }))
  other.close()
  await vi.waitFor(() => store.close(), 20_000)
  expect(entriesIn(folder)).toEqual(entries)
}, 30_000)

test('[GU1] after its flush thread has died, a store commits nothing more, and has lost nothing', async () => {
  const started = once(process, 'worker')
  const { folder, store, entries, commit } = running({ hasThread: true })
  commit()
  await ((await started)[0] as Worker).terminate()
  expect(() => store.commitWithoutSync()).toThrow('the flush thread has ended')
  store.close()
  expect(entriesIn(folder)).toEqual(entries)
})

test('the tables of a running node get a write within ten seconds', async () => {
  const { folder, store, commit, flushed } = running({ hasThread: true })
  await flushed()
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  commit()
  vi.advanceTimersByTime(10_000)
  vi.useRealTimers()
  // As the driver does after each input.
  const rowsAfterInput = () => {
    if (store.isFlushDue()) store.commit()
    return rowsIn(folder)
  }
  await expect.poll(rowsAfterInput, { timeout: 5_000 }).toBe(2)
})

test('a closed store has everything in its tables, at the version that 0.2.0 opens; a killed one has a version that 0.2.0 and 0.3.0 refuse', () => {
  const { folder, store, entries, commit, killed } = running()
  commit(2)
  // 0.3.0 looks at the last three digits.
  expect(Number(inTables(killed(), 'PRAGMA user_version')) % 1_000).toBeGreaterThan(3)
  store.apply(entryWrites(chainOf(1, 40, entries.at(-1))))
  store.close()
  expect([rowsIn(folder), inTables(folder, 'PRAGMA user_version')]).toEqual([entries.length, 3])
  expect(REDO_FILES.filter((name) => existsSync(join(folder, name)))).toEqual([])
})

test('[EL6] a changed byte in a record that was synced before another one is damage, and is never skipped', () => {
  const { folder, commit, killed, current } = running()
  commit()
  const firstEnd = statSync(join(folder, current())).size
  commit()
  const copy = killed()
  const whole = readFileSync(join(copy, current()))
  for (const at of [0, 7, 8, 11, 12, 16, firstEnd - 1]) {
    writeFileSync(join(copy, current()), whole.with(at, whole[at]! ^ 1))
    expect(() => entriesIn(copy)).toThrow(expect.objectContaining({ code: 'STORAGE_DAMAGED' }))
  }
})

test('[GU1] a redo file is applied only to the tables that it continues', () => {
  const [one, other] = [running(), running()]
  for (const { commit } of [one, other, other]) commit()
  const copy = one.killed()
  cpSync(join(other.folder, other.current()), join(copy, one.current()))
  expect(entriesIn(copy)).toEqual(one.entries.slice(0, 1))
})

const remove = (folder: string, ...ends: string[]) => {
  for (const end of ends) rmSync(join(folder, `node.db-${end}`))
}

test.each<[string, (folder: string) => void, string]>([
  ['its redo file', (folder) => remove(folder, 'redo'), 'node.db-redo is missing'],
  [
    'the content of its redo file',
    (folder) => writeFileSync(join(folder, 'node.db-redo'), ''),
    'node.db-redo is empty',
  ],
  ['its second redo file', (folder) => remove(folder, 'redo2'), 'node.db-redo2 is missing'],
  ['its journal', (folder) => remove(folder, 'wal', 'shm'), 'node.db-wal is missing'],
  ['all but its database', (folder) => remove(folder, 'wal', 'shm', 'redo'), 'node.db-redo is missing'],
])('[BK7] a crashed store without %s is refused, also at the second start', (_, lose, message) => {
  for (const isIdle of [false, true]) {
    const { store, commit, killed } = running()
    // The two files no longer reach back to the database file.
    commit()
    store.flush()
    commit()
    if (isIdle) store.flush()
    const copy = killed()
    lose(copy)
    for (const _ of [1, 2]) expect(() => entriesIn(copy)).toThrow(message)
  }
})

test('[BK7] the database of a stopped node opens beside any redo file, and takes nothing from it', () => {
  const { folder, store, entries, commit, killed } = running()
  commit()
  const before = killed()
  store.close()
  for (const name of REDO_FILES) cpSync(join(before, name), join(folder, name))
  expect(entriesIn(folder)).toEqual(entries)
})

test('[BK7] a segment without its end is refused if the next one has begun', () => {
  const { store, entries, commit, killed, current } = running()
  commit()
  const [before, first] = [killed(), current()]
  store.flush()
  commit()
  const after = killed()
  cpSync(join(after, current()), join(before, current()))
  expect(() => entriesIn(before)).toThrow(`${first} is cut`)
  cpSync(join(after, first), join(before, first))
  expect(entriesIn(before)).toEqual(entries)
})

test('[GU1] a power cut may tear any record that was not synced, also one before a whole one', () => {
  const { folder, store, entries, commit, killed, current } = running()
  commit()
  const synced = statSync(join(folder, current())).size
  for (const entry of chainOf(2, 40, entries.at(-1))) {
    store.apply(entryWrites([entry]))
    store.commitWithoutSync()
  }
  const file = join(killed(), current())
  writeFileSync(file, readFileSync(file).fill(0, synced, synced + 40))
  expect(entriesIn(dirname(file))).toEqual(entries)
})

test('[GU1] a read in the iteration in which a flush ends has the writes of that flush', async () => {
  await nextIteration()
  const { folder, store, entries } = running({ hasThread: true })
  // This runs after the answer of the thread is taken, and before the store ends its read transaction by itself.
  const later = new Promise((resolve) => setImmediate(() => resolve(store.load().entries)))
  store.tip()
  const pause = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100)
  for (let pauses = 0; rowsIn(folder) === 0 && pauses < 200; pauses++) pause()
  pause()
  expect([rowsIn(folder), await later]).toEqual([1, entries])
}, 30_000)

test('[GU1] while the end of a segment is synced, nothing is written to the next file and nothing is flushed', async () => {
  const { folder, store, entries, current } = running({ segmentBytes: 1_000 })
  const next = join(folder, REDO_FILES.find((name) => name !== current())!)
  const before = readFileSync(next)
  const large = chainOf(1, 1_000, entries.at(-1))
  store.apply(entryWrites(large))
  const committed = store.commitInBackground()
  store.apply(entryWrites(chainOf(1, 40, large[0])))
  store.commitWithoutSync()
  expect([readFileSync(next), rowsIn(folder), store.load().entries.length]).toEqual([before, 1, 3])
  await committed
  store.commitWithoutSync()
  expect([readFileSync(next).equals(before), rowsIn(folder)]).toEqual([false, 2])
})

test('[LM7] the count of written bytes rises with each write before its commit, and no flush lowers it', async () => {
  const { store, entries, commit, flushed } = running({ hasThread: true })
  await flushed()
  await expect.poll(() => store.unflushedBytes()).toBe(0)
  const before = store.writtenBytes()
  expect(before).toBeGreaterThan(0)
  entries.push(...chainOf(3, 1_000, entries.at(-1)))
  store.apply(entryWrites(entries.slice(-3)))
  const step = store.unflushedBytes()
  expect(step).toBeGreaterThanOrEqual(3_000)
  expect(store.writtenBytes()).toBe(before + step)
  store.flush()
  store.commit()
  expect(store.writtenBytes()).toBe(before + step)
  await flushed()
  await expect.poll(() => store.unflushedBytes()).toBe(0)
  expect(store.writtenBytes()).toBe(before + step)
  commit(3, 1_000)
  expect(store.writtenBytes()).toBe(before + 2 * step)
})
