/** A thread that the disk blocks is not idle. That must neither hide the slow disk, nor pass for a lack of processor time. */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { NO_SEAT } from '@baton/shared/core/mastership/arbiter/machine'
import { expect, onTestFinished, test, vi } from 'vitest'
import { measureSpeed } from '../../../../node-runtime/src/daemon/mastership/measure-speed.ts'
import { openSeatStore } from '../../../../node-runtime/src/daemon/store/seat-store.ts'
import { openSqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { diskWaitMs } from '../../../../node-runtime/src/platform/disk-wait.ts'
import { PROBE_MS, ProcessorWait } from '../../../../node-runtime/src/platform/processor-wait.ts'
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

test('[SP4] a timer that the disk has made late is no wait for a processor', () => {
  const probe = vi.spyOn(ProcessorWait.prototype, 'probe')
  onTestFinished(() => probe.mockRestore())
  const jobs = new Map<number, () => void>()
  let now = 0
  const node = {
    clock: { now: () => now },
    job: ({ everyMs }: { everyMs: number }, work: () => void) => jobs.set(everyMs, work),
    on() {},
    lateness: { probe() {} },
    alerts: { watchAll() {} },
  }
  measureSpeed(node as never, { isSignerSlow: () => false, reports: () => [] }, () => false)
  const seat = slowSeat()
  jobs.get(PROBE_MS)!()
  const before = diskWaitMs()
  seat.keep(NO_SEAT)
  now += PROBE_MS + diskWaitMs() - before
  jobs.get(PROBE_MS)!()
  expect(now).toBeGreaterThan(SLOW_MS)
  expect((probe.mock.contexts[0] as ProcessorWait).takeMs()).toBeCloseTo(0)
})
