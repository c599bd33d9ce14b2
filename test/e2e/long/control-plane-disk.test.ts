/** The watch of an own control plane, on a small real file system. */
import { execFileSync } from 'node:child_process'
import { appendFileSync, chownSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Log } from '@baton/shared/base/log'
import { expect, onTestFinished, test, vi } from 'vitest'
import { DiskWatch } from '../../../node-runtime/src/operator/control-plane/disk-watch.ts'
import { OwnSpace } from '../../../node-runtime/src/operator/control-plane/own-space.ts'
import { RESERVE_FILE } from '../../../node-runtime/src/platform/files/reserve.ts'
import { loadKoffi } from '../../../node-runtime/src/platform/program/koffi.ts'
import { mountDisk } from '../../support/e2e/small-disk.ts'
import { temporaryFolder } from '../../unit/adapters/sqlite/temporary-folder.ts'

const BYTES = 16 * 2 ** 20
const NOBODY = 65_534
const SOON = { timeout: 20_000 }

async function watched() {
  const folder = join(temporaryFolder(), 'disk')
  onTestFinished(mountDisk(folder, BYTES))
  const watch = new DiskWatch(folder, { warn() {} } as unknown as Log)
  onTestFinished(() => watch.stop())
  const reserve = () => statSync(join(folder, RESERVE_FILE)).size
  await expect.poll(reserve, SOON).toBe(BYTES / 4)
  const fill = () => expect(() => appendFileSync(join(folder, 'other'), Buffer.alloc(BYTES))).toThrow('ENOSPC')
  return { folder, watch, reserve, fill }
}

test('[RG14] a journal gets space of its own without any other program, and keeps its size', async () => {
  const folder = join(temporaryFolder(), 'disk')
  onTestFinished(mountDisk(folder, BYTES))
  for (const name of ['a.sqlite', 'a.sqlite-wal']) writeFileSync(join(folder, name), 'x')
  vi.stubEnv('PATH', folder)
  const hasSpace = await new OwnSpace(folder).keep(BYTES, BYTES).finally(() => vi.unstubAllEnvs())
  const { size, blocks } = statSync(join(folder, 'a.sqlite-wal'))
  expect([hasSpace, size, blocks * 512]).toEqual([true, 1, BYTES / 16])
})

test('[RG14] the watch keeps its reserve on a volume whose lost+found only root can read', async () => {
  const folder = temporaryFolder()
  onTestFinished(mountDisk(folder, BYTES))
  mkdirSync(join(folder, 'lost+found'), { mode: 0o700 })
  chownSync(folder, NOBODY, NOBODY)
  // The checkout may be closed to that user.
  loadKoffi()
  process.seteuid!(NOBODY)
  const watch = new DiskWatch(folder, { warn() {} } as unknown as Log)
  try {
    await expect.poll(() => statSync(join(folder, RESERVE_FILE)).size, SOON).toBe(BYTES / 4)
  } finally {
    watch.stop()
    process.seteuid!(0)
  }
})

test('[RG14] on a full disk, a control plane without space of its own can store until its reserve is gone', async () => {
  const { folder, watch, reserve, fill } = await watched()
  fill()
  await expect.poll(() => watch.low, SOON).toBe(0)
  while (reserve() > 0) {
    expect(watch.cannotStore).toBe(false)
    watch.noteLine('SQLITE_FULL')
    fill()
  }
  await expect.poll(() => watch.cannotStore, SOON).toBe(true)
  rmSync(join(folder, 'other'))
  await expect.poll(() => watch.cannotStore, SOON).toBe(false)
})

test('[RG14] a control plane cannot store while its disk is read-only', async () => {
  const { folder, watch } = await watched()
  await vi.waitFor(() => execFileSync('mount', ['-o', 'remount,ro', folder]), SOON)
  await expect.poll(() => watch.cannotStore, SOON).toBe(true)
  execFileSync('mount', ['-o', 'remount,rw', folder])
  await expect.poll(() => watch.cannotStore, SOON).toBe(false)
})

test('[RG14] a control plane cannot store when a limit refuses files, although the disk has free blocks', async () => {
  const { folder, watch } = await watched()
  await vi.waitFor(() => execFileSync('mount', ['-o', 'remount,nr_inodes=2', folder]), SOON)
  await expect.poll(() => [watch.low, watch.cannotStore], SOON).toEqual([0, true])
})
