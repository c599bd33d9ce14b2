import { rmSync, statfsSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { DAY_MS, DiskGrowth } from '../../../node-runtime/src/daemon/host/disk-growth.ts'
import { type DiskFigures, levelOf, roomOf, spareRoom } from '../../../node-runtime/src/daemon/host/disk-level.ts'
import { DiskRoomWatch, isShort } from '../../../node-runtime/src/daemon/host/disk-room.ts'
import { watchFullPeers } from '../../../node-runtime/src/daemon/host/full-peers.ts'
import { answerCanStop, TURN_MS } from '../../../node-runtime/src/daemon/status/can-stop.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { diskLines } from '../../../node-runtime/src/operator/status/disk-line.ts'
import { RESERVE_FILE, withReserve } from '../../../node-runtime/src/platform/files/reserve.ts'
import { useLimits } from '../../support/limits.ts'
import { startJobs, testNode } from '../../support/test-node.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const [MIB, GB] = [2 ** 20, 1e9]
const RESERVE = 256 * MIB
const HOUR_MS = DAY_MS / 24
const AT_REST = { unflushedBytes: () => 0, writtenBytes: () => 0, fitInto() {} }

const diskWith = (figures: Partial<DiskFigures>): DiskFigures => ({
  ...{ size: 200 * GB, free: 100 * GB, reserve: RESERVE, journal: 0, used: 90 * GB, reusable: 0, unplaced: 0 },
  ...figures,
})

test.each([
  ['a tenth of a small disk', 50 * GB, 5 * GB],
  ['some hours of load on a large one', 4_000 * GB, 16 * GB],
])('a disk is short with less than %s', (_, size, least) => {
  expect([least, least - 1].map((free) => isShort({ size, free }))).toEqual([false, true])
})

test.each([
  ['with the floor left', { free: GB }, 0, 'open', 'open'],
  ['below the floor', { free: GB - 1 }, 0, 'open', 'full'],
  ['when the writes that are to come take the floor', { free: GB }, 1, 'open', 'full'],
  ['when the journal has pages that the file lacks', { free: GB, unplaced: 1 }, 0, 'open', 'full'],
  ['just above the floor again', { free: 1.1 * GB }, 0, 'full', 'full'],
  ['with only its reserve', { free: 0 }, 0, 'open', 'full'],
  ['with less than half of that', { free: 0, reserve: RESERVE / 2 - 1 }, 0, 'full', 'stopped'],
  ['with a little more after a stop', { free: 0.5 * GB }, 0, 'stopped', 'stopped'],
  [
    'that is small, with just the floor after a stop',
    { size: 32 * MIB, reserve: 4 * MIB, free: 3 * MIB },
    0,
    'stopped',
    'stopped',
  ],
  ['when retention has freed pages', { free: 0, reserve: RESERVE / 3, reusable: 2 * GB }, 0, 'stopped', 'open'],
  ['with free pages, but no space for the journal', { free: 0, reserve: MIB, reusable: 2 * GB }, 0, 'open', 'stopped'],
] as const)('[LM7] the level of a disk %s', (_, figures, coming, before, level) => {
  expect(levelOf(diskWith(figures), coming, before)).toBe(level)
})

describe('[LM7] the forecast', () => {
  /** Notes the disk each minute. @param at gives its figures after so many days */
  function forecast(ms: number, at: (days: number) => Partial<DiskFigures>) {
    const growth = new DiskGrowth()
    for (let now = 0; now <= ms; now += Math.min(ms, 60_000)) growth.note(now, diskWith(at(now / DAY_MS)))
    return growth.present
  }
  const growing = (days: number) => ({ used: (90 + 11 * days) * GB, free: (100 - 11 * days) * GB })

  test('is not known at first, and then is the room at the growth of the tables', () => {
    expect(forecast(29_000, growing)).toBeNull()
    expect(forecast(DAY_MS, growing)!.daysLeft).toBeCloseTo(8)
  })

  test('counts other programs from the second hour on, and freed space hides no growth', () => {
    const others = (days: number) => ({ free: (100 - 24 * days) * GB })
    expect(forecast(HOUR_MS / 2, others)).toMatchObject({ bytesPerDay: 0, daysLeft: Number.POSITIVE_INFINITY })
    expect(forecast(HOUR_MS, others)!.bytesPerDay / GB).toBeCloseTo(24)
    expect(forecast(DAY_MS, (days) => ({ ...growing(days), free: (100 + days) * GB }))!.bytesPerDay / GB).toBeCloseTo(
      11,
    )
  })

  test('forgets the growth of earlier days', () => {
    expect(forecast(3 * DAY_MS, (days) => growing(Math.min(1, days)))!.bytesPerDay).toBe(0)
    expect(roomOf(diskWith({ reusable: GB })) - roomOf(diskWith({}))).toBe(GB)
  })
})

test('[LM7] status, gauge and alert give the days that are left, and what is not known is not ok', async () => {
  const folder = temporaryFolder()
  const store = openSqliteStore({ folder })
  onTestFinished(() => store.close())
  let [now, more] = [0, 0]
  const space = () => ({ usedBytes: more, reusableBytes: 0 })
  const node = testNode({ config: { dataFolder: folder }, store: { ...store, space }, clock: { now: () => now } })
  const watch = new DiskRoomWatch(node, () => undefined)
  const seen = async () => {
    watch.look()
    node.emit('metrics')
    const gauge = /^baton_disk_days_left (.*)/m.exec(await node.metrics.render())?.[1] ?? null
    const alerts = node.alerts.reasons().map(({ code, why }) => `${code}: ${why}`)
    return { ...node.readStatus('disk')!, gauge, alerts: alerts.join() }
  }
  const { roomBytes, ...first } = await seen()
  expect(first).toMatchObject({ state: expect.stringMatching(/unknown|fills/), daysLeft: null, gauge: null })
  ;[now, more] = [HOUR_MS / 2, Math.floor(roomBytes! / 11.5)]
  expect(await seen()).toMatchObject({
    state: 'fills',
    daysLeft: expect.closeTo(0.22, 1),
    gauge: expect.stringMatching(/^0\.2/),
    alerts: expect.stringMatching(/^disk-fills: .* is full in 5 hours at .*B a day\. .*keepSize/),
  })
  rmSync(folder, { recursive: true })
  await seen()
  now += 60_000
  expect(await seen()).toMatchObject({
    state: 'unknown',
    freeBytes: null,
    gauge: null,
    alerts: expect.stringMatching(/^upkeep-stuck.*free space/),
  })
})

test('[LM7] a node stops before its journal lacks room, however many free pages its tables have', () => {
  const disk = diskWith({ free: 0, reusable: 50 * GB })
  expect([RESERVE, 2 * RESERVE].map((coming) => levelOf(disk, coming, 'open'))).toEqual(['open', 'stopped'])
  expect(levelOf(disk, RESERVE, 'open', RESERVE), 'the redo file lacks it too').toBe('stopped')
})

test('[LM7] the writes of a busy node do not make it full and open in turn', () => {
  const disk = diskWith({ free: 0, reserve: 70 * MIB, reusable: 50 * GB })
  expect([0, 14 * MIB].map((coming) => levelOf(disk, coming, 'open'))).toEqual(['open', 'open'])
})

test('[LM7] a node with many free pages looks before each step, also when a flush has just ended', async () => {
  const folder = temporaryFolder()
  // The database file must still grow by all that is free, but for 500 MB.
  const space = () => ({ usedBytes: 0, reusableBytes: statfsSync(folder).bavail * statfsSync(folder).bsize - 0.5 * GB })
  let written = 0
  const [store, fail] = [{ ...AT_REST, space, writtenBytes: () => written }, vi.fn()]
  const node = testNode({ config: { dataFolder: folder }, store, driver: {}, fail })
  useLimits({ diskFloorBytes: 0, diskReservePart: 1e-9 })
  const watch = new DiskRoomWatch(node, () => undefined)
  startJobs(node)
  await vi.waitUntil(() => watch.room !== null, 20_000)
  const stopsAfter = (bytes: number) => {
    written += bytes
    node.emit('stepped')
    return fail.mock.calls.length
  }
  expect([MIB, 0.4 * GB].map(stopsAfter)).toEqual([0, 1])
  expect(node.alerts.reasons()).toMatchObject([{ why: expect.stringContaining('would not be enough') }])
})

test('[LM7] earlier blocks fit only beside the reserve, however many free pages the tables have', () => {
  const disk = diskWith({ free: 10 * MIB, reusable: 50 * GB })
  expect([disk, { ...disk, reserve: RESERVE / 2 }].map(spareRoom)).toEqual([10 * MIB, 10 * MIB - RESERVE / 2])
})

test('[LM7] earlier blocks need room for three copies, the pages of their ids, and the unflushed writes, also on a short disk', () => {
  const folder = temporaryFolder()
  // The database file must still grow by all that is free, but for 500 MB.
  const unplaced = () => statfsSync(folder).bavail * statfsSync(folder).bsize - 0.5 * GB
  let unflushed = 0
  const space = () => ({ usedBytes: unplaced(), reusableBytes: 0 })
  const store = { ...AT_REST, space, unflushedBytes: () => unflushed }
  const watch = new DiskRoomWatch(testNode({ config: { dataFolder: folder }, store }), () => undefined)
  const limits = { diskFloorBytes: 0, diskReservePart: 1e-9 }
  useLimits({ ...limits, diskFreeBytes: 0 })
  watch.look()
  const fits = (count: number, write: object) => watch.fits(Array(count).fill(write))
  const [block, transaction] = [{ kind: 'block', bytes: new Uint8Array(MIB) }, { kind: 'transaction' }]
  expect([fits(100, block), fits(200, block)]).toEqual([true, false])
  expect([fits(70_000, transaction), fits(170_000, transaction)]).toEqual([true, false])
  unflushed = 0.2 * GB
  expect([fits(0, block), fits(100, block)]).toEqual([true, false])
  useLimits({ ...limits, diskFreePart: 1, diskFreeBytes: 1e15 })
  expect([watch.isShort, fits(1, block)]).toEqual([true, true])
})

test('[LM7] earlier blocks leave as much room again as a full node has', () => {
  expect([3 * GB, 2 * GB, GB].map((free) => spareRoom(diskWith({ free })))).toEqual([GB, 0, -GB])
})

test('[LM7] a node that stopped for a step that did not fit goes on only when that step fits', () => {
  const store = { ...AT_REST, space: () => ({ usedBytes: 0, reusableBytes: 0 }) }
  const staysStopped = (step: number) => {
    const node = testNode({ config: { dataFolder: temporaryFolder() }, store, carried: { diskStop: { step } } })
    const watch = new DiskRoomWatch(node, () => undefined)
    for (const _ of [1, 2]) watch.look()
    return watch.isStopped
  }
  useLimits({ diskFloorBytes: 0 })
  expect([MIB, 1e15].map(staysStopped)).toEqual([false, true])
})

test('[LM7] a disk is not short while the database has room inside', () => {
  useLimits({ diskFreePart: 1, diskFreeBytes: 1e15 })
  const folder = temporaryFolder()
  const watchWith = (reusableBytes: number) => {
    const store = { ...AT_REST, space: () => ({ usedBytes: 0, reusableBytes }) }
    const watch = new DiskRoomWatch(testNode({ config: { dataFolder: folder }, store }), () => undefined)
    watch.look()
    return watch
  }
  expect(watchWith(0).isShort).toBe(true)
  writeFileSync(join(folder, 'node.db'), '')
  const { size } = watchWith(0).room!
  truncateSync(join(folder, 'node.db'), size)
  expect(watchWith(size).isShort).toBe(false)
})

test('[LM7] `baton status` names the full disks, the next one, and those that are not known', () => {
  const of = (node: string, state: string, bytesPerDay: number | null, daysLeft: number | null) =>
    ({ node, disk: { state, bytesPerDay, daysLeft } }) as never
  const [still, slow, fast] = [of('a', 'ok', 0, null), of('b', 'ok', GB, 90), of('c', 'fills', 11 * GB, 3.5)]
  expect(diskLines([still])).toEqual(['Disks: none grows.'])
  expect(diskLines([still, slow, fast, of('d', 'full', 0, 0), of('e', 'unknown', null, null)])).toEqual([
    'Disks: full on d; c is full in 3 days at 11 GB a day, and no other sooner; the growth is not known on e.',
  ])
})

test('[LM7] only a write without space takes from the reserve, in pieces, and fails when that is empty', () => {
  const folder = temporaryFolder()
  const reserve = join(folder, RESERVE_FILE)
  writeFileSync(reserve, Buffer.alloc(8 * MIB))
  const write = (code: string, needs: number) => () => {
    if (8 * MIB - statSync(reserve).size < needs) throw Object.assign(new Error(code), { code, syscall: 'write' })
  }
  expect(() => withReserve(folder, write('EIO', MIB))).toThrow('EIO')
  withReserve(folder, write('ENOSPC', 2 * MIB))
  expect(statSync(reserve).size).toBe(5 * MIB)
  expect(() => withReserve(folder, write('ENOSPC', 9 * MIB))).toThrow('ENOSPC')
})

test('[LM7, EL13] a node that has stopped for its disk can stop, and does not go on during its turn', async () => {
  const folder = temporaryFolder()
  const store = openSqliteStore({ folder })
  onTestFinished(() => store.close())
  let now = 0
  const given = { config: { dataFolder: folder }, store, clock: { now: () => now } }
  const stopped = async (takesTurn: boolean) => {
    const node = testNode({ ...given, carried: { diskStop: { step: 0 } } })
    const watch = new DiskRoomWatch(node, () => undefined)
    expect(await answerCanStop(node, { share: () => null }, watch)(takesTurn)).toBeNull()
    return watch
  }
  const isStoppedAt = (watch: DiskRoomWatch, ms: number) => {
    now = ms
    watch.look()
    return watch.isStopped
  }
  const [looked, inTurn] = [await stopped(false), await stopped(true)]
  expect(isStoppedAt(looked, 0)).toBe(false)
  expect([isStoppedAt(inTurn, TURN_MS - 1), isStoppedAt(inTurn, TURN_MS)]).toEqual([true, false])
})

test('[LM7] a peer is full if it says so, or if it has no link and this node is full', async () => {
  const linked = ['c1-new', 'c2-new']
  const names = ['c1-away', ...linked]
  const open = () => linked.map((node) => ({ node, cluster: node.slice(0, 2) }))
  const links = () => ({ open, isOpen: (peer: string) => linked.includes(peer) })
  const node = testNode({ config: { node: 'c1-own', cluster: 'c1' }, links })
  const disk = { isFull: false }
  const isFull = watchFullPeers(node, disk)
  const full = () => ['c1-own', ...names].filter((name) => isFull(name as never))
  for (const from of ['c1-new', 'c2-new']) await node.deliver(from as never, { t: 'room', isFull: true })
  expect(full()).toEqual(['c1-new'])
  node.emit('linkClosed', 'c1-new' as never, '')
  disk.isFull = true
  expect(full()).toEqual(['c1-own', 'c1-away'])
})
