/** Opening a pipe without a writer hangs as a lost share does, and holds a thread of the pool that also syncs the log. */

import { execFileSync } from 'node:child_process'
import { closeSync, mkdirSync, openSync, rmSync, writeFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { inTurn } from '../../../node-runtime/src/daemon/chain/archive/in-turn.ts'
import { LaterBlocks } from '../../../node-runtime/src/daemon/chain/copies/later-blocks.ts'
import { MANIFEST_FILE, SERIES_FILE } from '../../../node-runtime/src/daemon/chain/retention/backup-note.ts'
import { testNode } from '../../support/test-node.ts'
import { freshFolder } from '../retention/long-chain.ts'
import { chainIn, GENESIS } from './stored.ts'

async function withHangingShares() {
  const [dataFolder, archive, series] = [freshFolder(), freshFolder(), freshFolder()]
  const { store, chain } = await chainIn(dataFolder, { to: 2 })
  writeFileSync(join(dataFolder, SERIES_FILE), series)
  const pipes = [
    join(archive, '.baton-archive'),
    join(series, `${GENESIS.network}-n1-20200101T000000.000Z`, MANIFEST_FILE),
  ]
  for (const pipe of pipes) mkdirSync(dirname(pipe), { recursive: true })
  execFileSync('mkfifo', pipes)
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'] })
  onTestFinished(async () => {
    vi.useRealTimers()
    for (const pipe of pipes) {
      const writer = openSync(pipe, 'r+')
      rmSync(pipe)
      setTimeout(() => closeSync(writer), 50)
    }
    await inTurn(archive, async () => undefined)
    await inTurn(series, async () => store.close())
  })
  const state = { chain, log: { resync: null }, results: { givenUpFrom: null }, peers: { inFolders: null } }
  const config = { dataFolder, genesis: GENESIS, node: 'n1', history: {}, archive: { folder: archive } }
  const enqueue = vi.fn()
  async function start() {
    const node = testNode({ config, store, state: () => state, enqueue, clock: { wallNow: () => Date.now() } })
    const later = new LaterBlocks(node, {} as never, { peersAhead: [] })
    const began = Date.now()
    let waitedMs: number | undefined
    void later.start().then(() => (waitedMs = Date.now() - began))
    while (waitedMs === undefined) await vi.advanceTimersByTimeAsync(100)
    return { later, waitedMs }
  }
  return { start, enqueue, dataFolder }
}

test('[AR8, RT11] shares that hang do not delay a restart. Only a start that may be from a snapshot waits for them', async () => {
  const { start } = await withHangingShares()
  const first = await start()
  first.later.noteStop()
  const [restart, afterCrash] = [await start(), await start()]
  afterCrash.later.noteStop()
  await vi.advanceTimersByTimeAsync(60_000)
  const fromOldDisk = await start()
  expect([first, restart, afterCrash, fromOldDisk].map(({ waitedMs }) => waitedMs)).toEqual([2_000, 200, 2_000, 2_000])
})

test('[AR8] shares that hang delay no vote: however often they are read, a sync gets a thread, and the machine waits for no block', async () => {
  const { start, enqueue, dataFolder } = await withHangingShares()
  for (let look = 0; look < 8; look++) await start()
  await writeFile(join(dataFolder, 'synced'), 'vote', { flush: true })
  expect(enqueue).not.toHaveBeenCalled()
})

test('[AR8, RT11] a folder that hangs hides no other, and two at most hold a thread', async () => {
  const hanging = Promise.withResolvers<void>()
  const read = (folder: string) => inTurn(folder, async () => folder, 50).catch(() => 'silent')
  const held = [inTurn('series', () => hanging.promise)]
  expect(await Promise.all([read('series'), read('archive')])).toEqual(['silent', 'archive'])
  held.push(inTurn('history', () => hanging.promise))
  expect(await read('archive')).toBe('silent')
  hanging.resolve()
  await Promise.all(held)
  expect(await read('archive')).toBe('archive')
})
