/** What Baton makes of the folders that it is told about. */
import { cpSync, mkdirSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import files from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, onTestFinished, test, vi } from 'vitest'
import { requireOwnArchive } from '../../../node-runtime/src/daemon/chain/archive/identity.ts'
import { findLater } from '../../../node-runtime/src/daemon/chain/copies/places.ts'
import { MANIFEST_FILE, SERIES_FILE } from '../../../node-runtime/src/daemon/chain/retention/backup-note.ts'
import { backUpControlPlane } from '../../../node-runtime/src/operator/control-plane/backup.ts'
import {
  DATABASES,
  freezeIfBackup,
  markOriginal,
  ORIGINAL_FILE,
} from '../../../node-runtime/src/operator/control-plane/copies.ts'
import { LOCK_FILE } from '../../../node-runtime/src/platform/files/folder-lock.ts'
import { unmountedAbove } from '../../../node-runtime/src/platform/files/unmounted.ts'
import { freshFolder } from '../retention/long-chain.ts'
import { chainIn, GENESIS, writeBackup } from './stored.ts'

/** A node with two blocks. */
async function searching() {
  const [dataFolder, series] = [freshFolder(), freshFolder()]
  const { store, chain } = await chainIn(dataFolder, { to: 2 })
  onTestFinished(() => store.close())
  writeFileSync(join(dataFolder, SERIES_FILE), series)
  const config = { dataFolder, genesis: GENESIS, node: 'n1', history: {} }
  const search = { config, store, notices: { trust: {} }, state: () => ({ chain }), listMs: () => 10_000 }
  return {
    dataFolder,
    backup: (day: number) => join(series, `${GENESIS.network}-n1-2020010${day}T000000.000Z`),
    found: async () =>
      (await findLater(search as never)).map(
        ({ kind, heights, isFork }) => `${kind} ${isFork ? 'fork' : (heights?.to ?? 'unknown')}`,
      ),
  }
}

test('[RT11, RC6] a node finds later backups and earlier databases, and tells those of another chain', async () => {
  const { dataFolder, backup, found } = await searching()
  expect(await found()).toEqual(['backup unknown'])
  await writeBackup(backup(1), { to: 3 })
  await writeBackup(backup(2), { to: 3, forkAt: 2 })
  for (const name of ['aside-1', 'aside-2-given-up']) await writeBackup(join(dataFolder, name), { to: 4 })
  expect(await found()).toEqual(['backup 3', 'backup fork', 'aside 4'])
})

test('[RT11] a backup without a manifest does not hide the later ones of its series', async () => {
  const { backup, found } = await searching()
  for (const to of [1, 3]) await writeBackup(backup(to), { to })
  rmSync(join(backup(1), MANIFEST_FILE))
  expect(await found()).toEqual(['backup 3'])
})

test('[AR7] a mount point of fstab or of a unit is bare while it is on the disk below', async () => {
  const root = realpathSync(freshFolder())
  const paths = ['a share/archive', 'unit', 'unit2'].map((name) => join(root, name))
  for (const path of paths) mkdirSync(path, { recursive: true })
  const system = { fstab: join(root, 'fstab'), units: root }
  writeFileSync(system.fstab, `root / ext4\nnas:/a ${root}/a\\040share nfs\n#nas:/b ${root}/unit2 nfs\n`)
  writeFileSync(join(root, 'a.mount'), `[Mount]\nWhere=${root}/unit\n`)
  const bare = await Promise.all(paths.map((path) => unmountedAbove(path, system)))
  expect(bare).toEqual([join(root, 'a share'), join(root, 'unit'), null])
})

test('[AR7, RT10] an archive begins on a bare mount point only after the printed consent', async () => {
  const [folder, data] = [freshFolder(), freshFolder()]
  const { readFile } = files
  const read = vi
    .spyOn(files, 'readFile')
    .mockImplementation(async (file, options) =>
      file === '/etc/fstab' ? `nas:/a ${realpathSync(folder)} nfs` : readFile(file, options),
    )
  syncBuiltinESMExports()
  onTestFinished(() => {
    read.mockRestore()
    syncBuiltinESMExports()
  })
  const refusal = String(await requireOwnArchive(folder, data).catch(String))
  expect([refusal, readdirSync(folder)]).toEqual([expect.stringContaining('nothing is mounted'), []])
  writeFileSync(/touch (\S+)/.exec(refusal)![1]!, '')
  await requireOwnArchive(folder, data)
})

const registryIn = (data: string) => new DatabaseSync(join(data, DATABASES, 'c1.sqlite'))

function controlPlane(...files: string[]): string {
  const data = freshFolder()
  mkdirSync(join(data, DATABASES))
  for (const file of files) writeFileSync(join(data, file), '')
  using database = registryIn(data)
  database.exec(`CREATE TABLE cluster AS SELECT 1 AS version, '{"frozen":null}' AS registered`)
  return data
}

function isFrozen(data: string): boolean {
  using database = registryIn(data)
  return database.prepare("SELECT registered ->> '$.frozen' AS why FROM cluster").get()!.why !== null
}

test('[RG8] the backup of a control plane is frozen, and its source is not', async () => {
  const [data, out] = [controlPlane(`${DATABASES}/directory.sqlite`), join(freshFolder(), 'copy')]
  await backUpControlPlane(data, out)
  expect([data, out].map(isFrozen)).toEqual([false, true])
})

test('[RG8] a backup from before 0.6.0 is frozen, and no folder in which a control plane has run', () => {
  const used = [LOCK_FILE, 'workerd.log', `${DATABASES}/c2.sqlite-wal`].map((file) => controlPlane(file))
  const all = [controlPlane(), ...used]
  for (const data of all) freezeIfBackup(data)
  expect(all.map(isFrozen)).toEqual([true, false, false, false])
})

test('[RG8] a copy of the folder of a control plane is frozen once, and the folder itself never', () => {
  const [data, copy] = [controlPlane(LOCK_FILE), freshFolder()]
  freezeIfBackup(data)
  cpSync(data, copy, { recursive: true, preserveTimestamps: true })
  for (const folder of [data, copy]) freezeIfBackup(folder)
  expect([data, copy].map(isFrozen)).toEqual([false, true])
  using restored = registryIn(copy)
  restored.exec(`UPDATE cluster SET registered = '{"frozen":null}'`)
  freezeIfBackup(copy)
  expect(isFrozen(copy)).toBe(false)
})

test('[RG8] a copy of a control plane is frozen also if it is written over the files of its folder', () => {
  const data = controlPlane(LOCK_FILE)
  freezeIfBackup(data)
  const copied = readFileSync(join(data, ORIGINAL_FILE))
  while (copied.equals(readFileSync(join(data, ORIGINAL_FILE)))) markOriginal(data)
  writeFileSync(join(data, ORIGINAL_FILE), copied)
  freezeIfBackup(data)
  expect(isFrozen(data)).toBe(true)
})
