/** Backups that happen by themselves: a series, a stream, and the alert. */
import { execFileSync } from 'node:child_process'
import { cpSync, readdirSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { expect, test } from 'vitest'
import { BACKUP_NOTE_FILE, watchBackups } from '../../../node-runtime/src/daemon/chain/retention/backup-note.ts'
import { MANIFEST_FILE } from '../../../node-runtime/src/operator/backup/data-folder.ts'
import { addToSeries, type Series } from '../../../node-runtime/src/operator/backup/series.ts'
import { tarHeader } from '../../../node-runtime/src/operator/backup/tar-stream.ts'
import { LOCK_FILE } from '../../../node-runtime/src/platform/files/folder-lock.ts'
import { signedGenesis } from '../../support/samples/signed-chain.ts'
import { testNode } from '../../support/test-node.ts'
import { type Shape, writeBackup } from '../copies/stored.ts'
import { freshFolder } from '../retention/long-chain.ts'

const OWNER = 'trade-n1'

/** Adds one backup after the other. Returns why the last run has kept some that were due. */
async function keptOf(shapes: readonly Shape[], terms: Partial<Series> = {}) {
  const series = { folder: freshFolder(), owner: OWNER, keep: 1, ...terms }
  let kept: readonly { why: string }[] = []
  for (const shape of shapes) kept = (await addToSeries(series, (out) => writeBackup(out, shape))).kept
  return kept.map(({ why }) => why.replace('it has the last known copy of the blocks ', '')).join('; ')
}

test('[BK9] a series loses its oldest backup only after a new one is whole, and nothing of others', async () => {
  const folder = freshFolder()
  // The clock was wrong at the second one.
  const [old, ahead] = ['trade-n1-20200101T000000.000Z', 'trade-n1-29990101T000000.000Z']
  const others = ['monday', 'trade-n1-2-20190101T000000.000Z']
  await writeBackup(join(folder, old))
  for (const name of [ahead, `${old}.partial-00aa`, ...others])
    cpSync(join(folder, old), join(folder, name), { recursive: true })
  const names = () => new Set(readdirSync(folder).filter((name) => !name.endsWith('.lock')))
  const add = (keep: number, take: (out: string) => Promise<unknown>) =>
    addToSeries({ folder, owner: OWNER, keep }, take)
  await expect(add(1, () => Promise.reject(new Error('damaged')))).rejects.toThrow('damaged')
  expect(names()).toEqual(new Set([old, ahead, ...others]))
  const { out, deleted } = await add(2, async (path) => {
    await expect(add(2, async () => {})).rejects.toMatchObject({ code: 'DATA_FOLDER_IN_USE' })
    await writeBackup(path)
  })
  expect([names(), deleted]).toEqual([new Set([ahead, basename(out), ...others]), [join(folder, old)]])
})

const [EARLY, LATE] = [{ to: 3 }, { from: 5, to: 7 }]
const [FORKED, LEFT] = [{ to: 3, forkAt: 3 }, ', which the chain has left']

test.each([
  ['the node has lost its chain', [EARLY, { to: 1 }], {}, '2 to 3'],
  ['the node has got it back', [EARLY, { to: 1 }, EARLY], {}, ''],
  ['the node lacks old blocks, which one backup is enough for', [{ to: 2 }, EARLY, LATE], { keep: 2 }, ''],
  ['the node lacks old blocks', [EARLY, LATE], {}, '1 to 3'],
  ['some of them last elsewhere', [EARLY, LATE], { keptFrom: 3 }, '1 to 2'],
  ['they may go', [EARLY, LATE], { mayDrop: true }, ''],
  ['the chain has forked', [FORKED, EARLY], {}, `3 to 3${LEFT}`],
  ['the retention has passed the fork', [FORKED, EARLY, LATE], { keptFrom: 1 }, expect.stringContaining(LEFT)],
  [
    'it has done so before the backup was due',
    [FORKED, EARLY, LATE],
    { keptFrom: 1, keep: 2 },
    expect.stringContaining(LEFT),
  ],
  ['another network has the name', [{ genesis: await signedGenesis(3) }, EARLY], {}, 'it is of another network'],
])('[BK9, RT10] a series keeps only last copies: %s', async (_, shapes, terms, kept) => {
  expect(await keptOf(shapes, terms)).toEqual(kept)
})

test.each([
  ['its manifest is damaged', MANIFEST_FILE],
  ['a node has run on it', LOCK_FILE],
])('[BK9] a series keeps a backup whose height is unknown, because %s', async (_, file) => {
  const folder = freshFolder()
  const old = join(folder, 'trade-n1-20200101T000000.000Z')
  await writeBackup(old)
  writeFileSync(join(old, file), '')
  expect((await addToSeries({ folder, owner: OWNER, keep: 1 }, writeBackup)).deleted).toEqual([])
})

test.each([5, 8 ** 11 - 1, 8 ** 11, 2e12])('[BK9] tar reads the header of a file of %i bytes', (size) => {
  const input = tarHeader('node.db', size, 0)
  const listed = execFileSync('sh', ['-c', 'tar -tv 2>/dev/null || true'], { input, encoding: 'utf8' })
  expect(listed).toMatch(new RegExp(`^-rw------- .* ${size} .* node\\.db`))
})

test('[BK10] the alert comes for a backup that is old, unknown, or cut off from the kept blocks', async () => {
  const dataFolder = freshFolder()
  async function alertFor(note: object | null, firstKept: number | null = 1) {
    if (note !== null) writeFileSync(join(dataFolder, BACKUP_NOTE_FILE), JSON.stringify(note))
    const looks: (() => unknown)[] = []
    const job = (_: unknown, look: () => unknown) => looks.push(look)
    const node = testNode({ config: { dataFolder, backup: {} }, clock: { wallNow: () => 10_000 }, job })
    watchBackups(node, () => firstKept)
    await looks.at(-1)!()
    return node.alerts.reasons().map(({ code, why }) => `${code}: ${why}`)[0]
  }
  const fresh = { maxAgeMs: 1_000, time: 9_500, height: 40 }
  expect([await alertFor(null), await alertFor(fresh, 41), await alertFor(fresh, null)].filter(Boolean)).toEqual([])
  expect(await alertFor(fresh, 42)).toMatch(/^backup-old: .* ends with block 40/)
  for (const time of [8_000, 99_000]) expect(await alertFor({ ...fresh, time })).toMatch(/newest backup .* is of/)
  expect(await alertFor({ ...fresh, time: 8_000, height: null })).toMatch(/no backup of this node has succeeded/)
  expect(await alertFor({})).toMatch(/is unknown/)
})

test('[BK10] with backup.maxAge, a job that never starts raises the alert, also across restarts', async () => {
  const config = { dataFolder: freshFolder(), backup: { maxAge: 1_000 } }
  async function alertsAt(now: number) {
    const looks: (() => unknown)[] = []
    const node = testNode({
      config,
      clock: { wallNow: () => now },
      job: (_: unknown, look: () => unknown) => looks.push(look),
    })
    watchBackups(node, () => 1)
    await looks.at(-1)!()
    return node.alerts.reasons().map(({ code }) => code)
  }
  expect([await alertsAt(5_000), await alertsAt(5_900), await alertsAt(6_100)]).toEqual([[], [], ['backup-old']])
})
