/** A thread that the disk blocks is not idle. That must not hide the slow disk. */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { LIMITS } from '@baton/shared/base/limits'
import { NO_SEAT } from '@baton/shared/core/mastership/arbiter/machine'
import type { Measured } from '@baton/shared/core/node/io'
import { expect, onTestFinished, test, vi } from 'vitest'
import { measureSpeed } from '../../../../node-runtime/src/daemon/mastership/measure-speed.ts'
import { openSqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { diskWaitMs } from '../../../../node-runtime/src/platform/disk-wait.ts'
import { PROBE_MS } from '../../../../node-runtime/src/platform/processor-wait.ts'
import { openSeatStore } from '../../../support/seat-store.ts'
import { chainOf, entryWrites } from './sample-writes.ts'
import { temporaryFolder } from './temporary-folder.ts'

const SLOW_MS = 400

function slowSeat() {
  const seat = openSeatStore({ folder: temporaryFolder(), injectFsyncMs: SLOW_MS, onCommit: () => {} })
  onTestFinished(() => seat.close())
  return seat
}

/** What a commit in the background says that it has waited for the disk. */
async function waitedMsOf(meanwhile: () => void): Promise<number> {
  const onCommit = vi.fn<(ms: number, waitedMs: number) => void>()
  const store = openSqliteStore({ folder: temporaryFolder(), onCommit })
  onTestFinished(() => store.close())
  store.apply(entryWrites(chainOf(1)))
  const committed = store.commitInBackground()
  meanwhile()
  await committed
  return onCommit.mock.lastCall![1]
}

test('[SP4] a commit has waited for the disk while a write of the arbiter blocked the thread', async () => {
  const seat = slowSeat()
  expect(await waitedMsOf(() => seat.keep(NO_SEAT))).toBeGreaterThan(SLOW_MS - 1)
})

test('[SP4] a commit has waited for the disk while the thread joined its sync', async () => {
  const { fdatasync, fdatasyncSync } = fs
  onTestFinished(() => {
    Object.assign(fs, { fdatasync, fdatasyncSync })
    syncBuiltinESMExports()
  })
  let hanging: fs.NoParamCallback | undefined
  Object.assign(fs, {
    fdatasync: (_: number, done: fs.NoParamCallback) => (hanging = done),
    fdatasyncSync() {
      if (hanging !== undefined) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, SLOW_MS)
      hanging?.(null)
    },
  })
  syncBuiltinESMExports()
  expect(await waitedMsOf(() => {})).toBeGreaterThan(SLOW_MS - 1)
})

/** The figures after a write of the arbiter has blocked a node, which then had its timers on time for `idleMs`. */
function measuredAfterStall(idleMs: number): Measured {
  const jobs = new Map<number, () => void>()
  const enqueue = vi.fn<(input: Measured) => void>()
  let now = 0
  const node = {
    config: { node: 'c1-n1' },
    clock: { now: () => now },
    job: ({ everyMs }: { everyMs: number }, work: () => void) => jobs.set(everyMs, work),
    state: () => ({ election: { view: null, peers: new Map() }, guard: { role: { kind: 'following' } } }),
    on() {},
    links: () => ({ open: () => [] }),
    lateness: { probe() {}, ms: () => 0 },
    alerts: { watchAll() {} },
    enqueue,
  }
  measureSpeed(node as never, { isSignerSlow: () => false, reports: () => [] }, () => false)
  const [probe, measure, seat] = [jobs.get(PROBE_MS)!, jobs.get(LIMITS.measureEveryMs)!, slowSeat()]
  probe()
  measure()
  const before = diskWaitMs()
  seat.keep(NO_SEAT)
  now += diskWaitMs() - before
  for (const end = now + idleMs; now < end; probe()) now += PROBE_MS
  measure()
  return enqueue.mock.lastCall![0]
}

test('[SP4] a stall of the disk is the figure of the disk', () => {
  expect(measuredAfterStall(SLOW_MS).diskMs).toBeGreaterThan(SLOW_MS - 1)
})

test('[SP4] a stall that takes a small part of the time is no figure of the disk', () => {
  expect(measuredAfterStall(100 * SLOW_MS).diskMs).toBeNull()
})
