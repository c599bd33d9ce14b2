import { cpSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { NO_SEAT } from '@baton/shared/core/mastership/arbiter/machine'
import { expect, test } from 'vitest'
import { openSeatStore } from '../../../../node-runtime/src/daemon/store/seat-store.ts'
import { openSqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { chainOf, entryWrites } from './sample-writes.ts'
import { temporaryFolder } from './temporary-folder.ts'

const GONE = {
  code: 'STORAGE_FAILED',
  message: expect.stringMatching(/deleted, moved or unmounted while the node ran/),
}

/** What happens to the folder, and how many entries the next start finds. */
const LOSSES: readonly (readonly [string, number, (folder: string) => void])[] = [
  ['was deleted', 0, (folder) => rmSync(folder, { recursive: true })],
  ['was moved away', 0, (folder) => renameSync(folder, `${folder}-moved`)],
  [
    'was deleted and created again',
    0,
    (folder) => {
      rmSync(folder, { recursive: true })
      mkdirSync(folder)
    },
  ],
  [
    'was replaced by a copy of itself',
    1,
    (folder) => {
      cpSync(folder, `${folder}-copy`, { recursive: true })
      rmSync(folder, { recursive: true })
      renameSync(`${folder}-copy`, folder)
    },
  ],
]

test.each(LOSSES)('[GU1] no commit succeeds after the data folder %s', (_, left, lose) => {
  const folder = join(temporaryFolder(), 'data')
  const store = openSqliteStore({ folder })
  const seat = openSeatStore({ folder, injectFsyncMs: 0, onCommit: () => {} })
  const [first, second, third] = chainOf(3).map((entry) => entryWrites([entry]))
  store.apply(first!)
  store.commit()
  seat.keep(NO_SEAT)
  lose(folder)
  store.apply(second!)
  expect(() => store.commit()).toThrow(expect.objectContaining(GONE))
  expect(() => store.apply(third!)).toThrow(expect.objectContaining(GONE))
  expect(() => seat.keep(NO_SEAT)).toThrow(expect.objectContaining(GONE))
  seat.close()
  store.close()
  const again = openSqliteStore({ folder })
  expect(again.load().entries).toHaveLength(left)
  again.close()
})

test.each(['node.db', 'node.db-wal', 'node.db-redo', 'node.db-redo2'])(
  '[GU1] no commit succeeds after %s was deleted',
  (file) => {
    const folder = temporaryFolder()
    const store = openSqliteStore({ folder })
    rmSync(join(folder, file))
    store.apply(entryWrites(chainOf(1)))
    expect(() => store.commit()).toThrow(expect.objectContaining(GONE))
    store.close()
  },
)

test('[EL6] no commit succeeds after the lock was deleted', () => {
  const folder = temporaryFolder()
  const store = openSqliteStore({ folder })
  const seat = openSeatStore({ folder, injectFsyncMs: 0, onCommit: () => {} })
  rmSync(join(folder, 'node.lock'))
  store.apply(entryWrites(chainOf(1)))
  for (const commit of [() => store.commit(), () => seat.keep(NO_SEAT)]) expect(commit).toThrow('no longer owns')
  seat.close()
  store.close()
})
