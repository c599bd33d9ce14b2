import { execFileSync } from 'node:child_process'
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { openSqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { chainOf, entryWrites } from './sample-writes.ts'
import { temporaryFolder } from './temporary-folder.ts'

function commitThrice(method: string, fault: string): string {
  const program = join(import.meta.dirname, 'syncing-process.ts')
  return execFileSync(process.execPath, [program, temporaryFolder(), method, fault], { encoding: 'utf8' })
}

describe.each(['commit', 'commitInBackground'])('%s', (method) => {
  test('[GU1] ends after a sync, also when its writes were committed without one', () => {
    expect(commitThrice(method, 'none')).toBe('synced, committed, synced, committed, synced, committed')
  })

  test.each([
    ['EIO', 'STORAGE_FAILED'],
    ['ENOSPC', 'STORAGE_FULL'],
  ])('[GU1] after %s nothing is committed, although the next sync would succeed', (fault, code) => {
    expect(commitThrice(method, fault)).toBe(`synced, committed, synced, ${code}, ${code}`)
  })
})

test('[GU1, EL2] the thread joins a sync that hangs, and a failure counts whichever of the two is told of it', () => {
  expect(commitThrice('commitInBackground', 'hangs')).toBe('synced, committed, synced, STORAGE_FAILED, STORAGE_FAILED')
})

function written() {
  const folder = temporaryFolder()
  const store = openSqliteStore({ folder })
  store.apply(entryWrites(chainOf(1)))
  return { store, journal: join(folder, 'node.db-wal') }
}

test('[GU1] a commit fails when its journal is deleted during the sync', async () => {
  const { store, journal } = written()
  const committed = store.commitInBackground()
  rmSync(journal)
  await expect(committed).rejects.toMatchObject({ code: 'STORAGE_FAILED' })
  store.close()
})

test('[GU1] a store that is closed during a sync leaves its journal for the next start', async () => {
  const { store, journal } = written()
  const committed = store.commitInBackground()
  store.close()
  await committed
  expect(existsSync(journal)).toBe(true)
})
