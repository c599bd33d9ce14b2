import { rmSync } from 'node:fs'
import { expect, test } from 'vitest'
import { DiskRoomWatch, roomAlert } from '../../../node-runtime/src/daemon/host/disk-room.ts'
import { startJobs, testNode } from '../../support/test-node.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const GB = 1e9

test.each([
  ['a tenth of a small disk', 50 * GB, 5 * GB],
  ['some hours of load on a large one', 4_000 * GB, 16 * GB],
])('an alert is raised with %s left, and says what will happen', (_, size, least) => {
  expect(roomAlert('/data', { size, free: least })).toBeNull()
  expect(roomAlert('/data', { size, free: least - 1 })).toMatch(
    /^the disk of \/data has only \d+ GB \(\d+ %\) free\. .*free space/,
  )
  expect(roomAlert('/data', { size, free: 0 })).toMatch(/has only 0 MB \(0 %\) free/)
})

test('the free space is that of the disk with the data folder, and unknown when the folder does not exist', async () => {
  const folder = temporaryFolder()
  const node = testNode({ config: { dataFolder: folder } })
  const watch = new DiskRoomWatch(node, 10)
  const alert = () => node.alerts.reasons()[0]?.why ?? null
  startJobs(node)
  await expect.poll(() => watch.room?.size).toBeGreaterThan(0)
  expect(watch.room!.free).toBeLessThanOrEqual(watch.room!.size)
  expect(alert()).toBe(roomAlert(folder, watch.room!))
  rmSync(folder, { recursive: true })
  await expect.poll(() => watch.room).toBeNull()
  expect(alert()).toBeNull()
})
