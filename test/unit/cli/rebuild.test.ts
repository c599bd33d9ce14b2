import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { usableAsides } from '../../../node-runtime/src/daemon/store/set-aside.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { openSeatStore } from '../../support/seat-store.ts'
import { madeNetwork, TIMEOUT_MS } from './made-network.ts'
import { runBaton } from './run-baton.ts'

const at = madeNetwork()
const node = (...path: string[]) => at('nodes', 'c1-n1', ...path)
const rebuild = (...more: string[]) => runBaton(['rebuild', '--config', node('baton.toml'), ...more])

test('[RG9, CLI3] moves aside only what a stopped node has computed, and refuses while the node runs', {
  timeout: TIMEOUT_MS,
}, async () => {
  expect(await rebuild('--yes')).toMatchObject({ status: 65, stderr: expect.stringContaining('nothing to put aside') })
  const store = openSqliteStore({ folder: node('data') })
  openSeatStore({ folder: node('data'), injectFsyncMs: 0, onCommit: () => {} }).close()
  expect(await rebuild('--yes')).toMatchObject({ stderr: expect.stringContaining('DATA_FOLDER_IN_USE') })
  store.close()
  expect(await rebuild()).toMatchObject({ status: 65, stderr: expect.stringContaining('confirmation') })
  expect(existsSync(node('data', 'node.db'))).toBe(true)
  const done = await rebuild('--yes', '--json')
  expect(done).toMatchObject({ status: 0 })
  const { aside } = JSON.parse(done.stdout) as { aside: string }
  expect(existsSync(join(aside, 'node.db'))).toBe(true)
  const left = readdirSync(node('data')).filter((name) => name.startsWith('node.db') || name.startsWith('seat.db'))
  expect(left.filter((name) => name.startsWith('node.db'))).toEqual([])
  expect(left).toContain('seat.db')
})

test('[RG9] moves aside the journals of a database that is gone', { timeout: TIMEOUT_MS }, async () => {
  mkdirSync(node('data'), { recursive: true })
  const journals = ['node.db-redo', 'node.db-wal']
  for (const file of journals) writeFileSync(node('data', file), 'left')
  const { aside } = JSON.parse((await rebuild('--yes', '--json')).stdout) as { aside: string }
  expect(readdirSync(aside).sort()).toEqual(journals)
  expect(readdirSync(node('data')).filter((name) => name.startsWith('node.db'))).toEqual([])
  expect(usableAsides(node('data'))).not.toContain(aside)
})
