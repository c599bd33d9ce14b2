/** A thread that the disk blocks is not idle. That must not hide the slow disk. */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { NO_SEAT } from '@baton/shared/core/mastership/arbiter/machine'
import { expect, onTestFinished, test, vi } from 'vitest'
import { CommitTimes } from '../../../../node-runtime/src/daemon/mastership/commit-times.ts'
import { openSqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { diskWaitMs, onDiskWait } from '../../../../node-runtime/src/platform/disk-wait.ts'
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

/** The figure after a write of the arbiter has blocked the thread, which was then idle for `idleMs`. */
function diskMsAfterStall(idleMs: number): number | null {
  const [times, seat, before] = [new CommitTimes(), slowSeat(), diskWaitMs()]
  onDiskWait((ms) => times.blocked(ms))
  onTestFinished(() => onDiskWait(() => {}))
  seat.keep(NO_SEAT)
  return times.diskMs(diskWaitMs() - before + idleMs)
}

test('[SP4] a stall of the disk is the figure of the disk', () => {
  expect(diskMsAfterStall(SLOW_MS)).toBeGreaterThan(SLOW_MS - 1)
})

test('[SP4] a stall that takes a small part of the time is no figure of the disk', () => {
  expect(diskMsAfterStall(100 * SLOW_MS)).toBeNull()
})
