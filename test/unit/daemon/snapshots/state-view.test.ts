/** A view of the state beside a store that goes on writing. */
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import type { Hash, Height, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { expect, onTestFinished, test, vi } from 'vitest'
import { readEntries } from '../../../../node-runtime/src/daemon/chain/snapshots/page-rows.ts'
import { StateView } from '../../../../node-runtime/src/daemon/chain/snapshots/state-view.ts'
import { openSqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { type Rows, StateCopy } from '../../../../node-runtime/src/daemon/store/state-copy.ts'
import { waitFor } from '../../../../node-runtime/src/trial/local-network/wait.ts'
import { useLimits } from '../../../support/limits.ts'

/** On both sides of the keys that are not part of the state, and more than one step of the copy. */
const KEYS = ['r/', 'z/'].flatMap((prefix) => Array.from({ length: 1_500 }, (_, at) => `${prefix}${1_000 + at}`))

const JOURNAL_BYTES = 8e6

function viewOf(journalGrowthMax: number, valueBytes = 1_000) {
  const folder = mkdtempSync(join(tmpdir(), 'baton-view-'))
  const store = openSqliteStore({ folder, segmentBytes: 1, journalBytes: JOURNAL_BYTES })
  const write = (byte: number) => {
    const value = new Uint8Array(valueBytes).fill(byte)
    store.apply([...KEYS, 'sys/own'].map((key) => ({ kind: 'state', key, value })))
    store.commit()
  }
  const [hash, bytes] = ['00' as Hash, new Uint8Array(1)]
  store.apply([{ kind: 'block', height: 2 as Height, hash, result: hash, certificate: bytes, bytes }])
  write(1)
  const [database, file] = [join(folder, 'node.db'), join(folder, 'copy.db')]
  const view = new StateView('c2-n1' as NodeId, { database, file, journalGrowthMax })
  onTestFinished(async () => {
    view.close()
    await view.closed
    store.close()
    rmSync(folder, { recursive: true })
  })
  return { view, database, file, write, journalBytes: () => statSync(`${database}-wal`).size }
}

test('[LM4] a reader that takes its time gets the state of one height, and the journal is reused meanwhile', async () => {
  const { view, file, write, journalBytes } = viewOf(LIMITS.journalGrowthBytes)
  await view.opened
  expect(view.height).toBe(2)
  const entries = [...readEntries((await view.page('entries', ''))!, '')]
  let longest = 0
  await waitFor('the journal shrinks', 20_000, () => {
    write(2 + (longest % 251))
    longest = Math.max(longest, journalBytes())
    return journalBytes() < longest
  })
  for (let last = ''; last !== entries.at(-1)![0];) {
    last = entries.at(-1)![0]
    entries.push(...readEntries((await view.page('entries', last))!, last))
  }
  expect(entries.map(([key, value]) => `${key} ${value[0]}`)).toEqual(KEYS.map((key) => `${key} 1`))
  view.close()
  expect([await view.closed, existsSync(file), await view.page('entries', '')]).toEqual([null, false, null])
})

test('[LM4] a copy is given up and deleted when the journal has grown too much', async () => {
  const { view, file } = viewOf(-1)
  expect((await view.closed)?.message).toContain('the journal of the database has grown too long')
  expect([view.isOpen, existsSync(file)]).toEqual([false, false])
})

test('[LM4] only the growth of the journal since a copy began counts against it', async () => {
  const { database, file, write, journalBytes } = viewOf(LIMITS.journalGrowthBytes)
  const begin = (end: string) => new StateCopy({ database, file: file + end, ranges: [], journalGrowthMax: 1_000 })
  expect(journalBytes()).toBeGreaterThan(1_000)
  await begin('1').fill()
  const overtaken = begin('2')
  write(2)
  await expect(overtaken.fill()).rejects.toThrow('has grown too long')
})

test('[LM4] without room for a copy, the state is served until the journal has grown too much', async () => {
  const { database, file, write } = viewOf(LIMITS.journalGrowthBytes, 4_000)
  const copy = new StateCopy({ database, file: `${file}2`, ranges: [], journalGrowthMax: 20e6 })
  const ended = copy.fill().catch(({ message }) => message)
  while (statSync(`${file}2`).size === 0) await nextIteration()
  useLimits({ indexFreePart: 1, indexFreeBytes: Number.POSITIVE_INFINITY })
  await vi.waitUntil(() => statSync(`${file}2`).size === 0, 20_000)
  write(2)
  const entries = [['', new Uint8Array()] as Rows<string>[number]]
  while (entries.at(-1)![0] < 'r/2499') entries.push(...copy.entries([[entries.at(-1)![0], 's']]))
  expect(entries.slice(1).map(([key, value]) => `${key} ${value[0]}`)).toEqual(
    KEYS.slice(0, 1_500).map((key) => `${key} 1`),
  )
  expect(statSync(`${file}2`).size).toBe(0)
  write(3)
  write(4)
  expect(await ended).toContain('the disk has no room for a copy')
}, 60_000)

test('[LM4] a view that is in use lasts 30 minutes and ten seconds for each megabyte, and then ends', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const { view, file } = viewOf(LIMITS.journalGrowthBytes, 4_000)
  await view.opened
  while (view.isOpen && statSync(file).size < 12e6) await view.page('hashes', '-1')
  let seconds = 0
  for (; view.isOpen && seconds < 3_600; seconds++) {
    view.use()
    vi.advanceTimersByTime(1_000)
  }
  expect(seconds).toBeGreaterThanOrEqual(1_800 + 120)
  expect(seconds).toBeLessThan(1_800 + 130 + LIMITS.stateIdleMs / 1_000)
})

test('the thread of a newly installed version does not work for the process of another one', async () => {
  const file = new URL('../../../../node-runtime/src/daemon/chain/snapshots/copy-thread.ts', import.meta.url)
  const [error] = await once(new Worker(file, { workerData: { version: '0.0.1' } }), 'error')
  expect(error.message).toMatch(/another one still runs: restart this node/)
})
