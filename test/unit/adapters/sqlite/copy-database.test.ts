import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { copyOpenDatabase } from '../../../../node-runtime/src/daemon/store/copy-database.ts'
import { FollowedDatabase } from '../../../../node-runtime/src/daemon/store/followed-database.ts'

/** One page each, so several batches. */
const ROWS = 3_000

let folder: string
let file: string
let writer: DatabaseSync
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-copy-'))
  file = join(folder, 'source.db')
  writer = new DatabaseSync(file)
  writer.exec(`
    PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF; PRAGMA wal_autocheckpoint = 0; PRAGMA journal_size_limit = 0;
    CREATE TABLE accounts (id INTEGER PRIMARY KEY, balance INTEGER, filler BLOB);
    WITH RECURSIVE ids(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM ids WHERE id < ${ROWS})
    INSERT INTO accounts SELECT id, 0, zeroblob(3000) FROM ids;
    PRAGMA wal_checkpoint(TRUNCATE)
  `)
})
afterEach(() => {
  writer.close()
  rmSync(folder, { recursive: true })
})

const pay = (from: number, to: number) =>
  writer.exec(`UPDATE accounts SET balance = balance + iif(id = ${to}, 1, -1) WHERE id IN (${from}, ${to})`)
const checkpoint = () => writer.prepare('PRAGMA wal_checkpoint(PASSIVE)').get()!

test('[BK2] the journal is checkpointed and begins anew while it is followed, and no changed page is missed', () => {
  const changed = new Set<number>()
  const source = new FollowedDatabase(file, (page) => changed.add(page))
  for (let round = 0; round < 20; round++) {
    pay(2 * round + 1, 2 * round + 2)
    source.follow()
    expect(checkpoint()).toMatchObject({ log: 2, checkpointed: 2 })
    source.follow()
  }
  expect(changed.size).toBe(40)
  // What the follower has not seen stays in the journal.
  for (let round = 20; round < 25; round++) {
    pay(2 * round + 1, 2 * round + 2)
    checkpoint()
  }
  source.follow()
  expect(changed.size).toBe(50)
  source.close()
})

test('[BK1] pages of a journal that has begun anew are not taken for those of the one before', () => {
  let page = 0
  const source = new FollowedDatabase(file, (number) => {
    page = number
  })
  pay(1, 2)
  source.follow()
  checkpoint()
  source.follow()
  pay(100, 200)
  expect(source.read(page, 1)).toBeNull()
  source.close()
})

test('[BK1] a copy of a database that is written and checkpointed all the time has the state after one commit', async () => {
  let commits = 0
  const writing = setInterval(() => {
    if (commits++ % 4 === 0) checkpoint()
    else pay(1 + ((commits * 37) % 1_000), ROWS - ((commits * 91) % 1_000))
  })
  const copy = join(folder, 'copy.db')
  await copyOpenDatabase(file, copy, () => pay(1, ROWS)).finally(() => clearInterval(writing))
  using copied = new DatabaseSync(copy)
  const sums = copied
    .prepare('SELECT count(*) AS count, sum(balance) AS sum, max(balance) AS most FROM accounts')
    .get()!
  expect(sums).toMatchObject({ count: ROWS, sum: 0 })
  expect(sums.most).toBeGreaterThan(1)
  expect(copied.prepare('PRAGMA integrity_check').get()).toMatchObject({ integrity_check: 'ok' })
  expect(statSync(copy).mode & 0o777).toBe(0o600)
})
