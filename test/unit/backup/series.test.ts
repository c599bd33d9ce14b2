/** Backups that happen by themselves: a series, a stream, and the alert. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { BACKUP_NOTE_FILE, watchBackups } from '../../../node-runtime/src/daemon/chain/retention/backup-note.ts'
import { MANIFEST_FILE } from '../../../node-runtime/src/operator/backup/data-folder.ts'
import { writeManifest } from '../../../node-runtime/src/operator/backup/manifest.ts'
import { addToSeries } from '../../../node-runtime/src/operator/backup/series.ts'
import { tarHeader } from '../../../node-runtime/src/operator/backup/tar-stream.ts'
import { LOCK_FILE } from '../../../node-runtime/src/platform/files/folder-lock.ts'
import { testNode } from '../../support/test-node.ts'
import { freshFolder } from '../retention/long-chain.ts'

async function writeBackup(folder: string, height = 1): Promise<void> {
  mkdirSync(folder)
  await writeManifest(folder, { node: null, height, time: new Date().toISOString() }, [])
}

test('[BK9] a series loses its oldest backup only after a new one is whole, and nothing of others', async () => {
  const folder = freshFolder()
  // The clock was wrong at the second one.
  const [old, ahead] = ['trade-n1-20200101T000000.000Z', 'trade-n1-29990101T000000.000Z']
  const others = ['monday', 'trade-n1-2-20190101T000000.000Z']
  for (const name of [old, ahead, `${old}.partial-00aa`, ...others]) await writeBackup(join(folder, name))
  const names = () => new Set(readdirSync(folder).filter((name) => !name.endsWith('.lock')))
  const add = (keep: number, take: (out: string) => Promise<unknown>) => addToSeries(folder, 'trade-n1', keep, take)
  await expect(add(1, () => Promise.reject(new Error('damaged')))).rejects.toThrow('damaged')
  expect(names()).toEqual(new Set([old, ahead, ...others]))
  const { out, deleted } = await add(2, async (path) => {
    await expect(add(2, async () => {})).rejects.toMatchObject({ code: 'DATA_FOLDER_IN_USE' })
    await writeBackup(path)
  })
  expect([names(), deleted]).toEqual([new Set([ahead, basename(out), ...others]), [join(folder, old)]])
})

test('[BK9] the backups of a node that has lost its chain do not replace those that have it', async () => {
  const folder = freshFolder()
  const add = (height: number) =>
    addToSeries(folder, 'trade-n1', 1, async (out) => {
      // The names have milliseconds.
      const began = Date.now()
      await vi.waitUntil(() => Date.now() > began)
      await writeBackup(out, height)
    })
  const whole = await add(900)
  const empty = await add(0)
  expect([empty.deleted, (await add(900)).deleted]).toEqual([[], [whole.out, empty.out]])
})

test.each([
  ['its manifest is damaged', MANIFEST_FILE],
  ['a node has run on it', LOCK_FILE],
])('[BK9] a series keeps a backup whose height is unknown, because %s', async (_, file) => {
  const folder = freshFolder()
  const old = join(folder, 'trade-n1-20200101T000000.000Z')
  await writeBackup(old)
  writeFileSync(join(old, file), '')
  expect((await addToSeries(folder, 'trade-n1', 1, writeBackup)).deleted).toEqual([])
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
    const node = testNode({ config: { dataFolder }, clock: { wallNow: () => 10_000 }, job })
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
