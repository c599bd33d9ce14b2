import { hash } from 'node:crypto'
import { chownSync, cpSync, existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { describe, expect, test } from 'vitest'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { takeBackup } from '../../../node-runtime/src/operator/backup/take-backup.ts'
import { RELEASED, unpackReleased } from '../../support/released/folders.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'
import { TIMEOUT_MS } from '../cli/made-network.ts'
import { runBaton } from '../cli/run-baton.ts'

const NOBODY = 65_534

async function nodeWithBackup(name = 'c2-n3') {
  const config = unpackReleased(RELEASED.findLast(({ node }) => node === name)!, temporaryFolder())
  const backup = join(temporaryFolder(), 'copy')
  const { height } = await takeBackup(config.dataFolder, backup, () => undefined)
  const data = (...path: string[]) => join(config.dataFolder, ...path)
  // The ports of its former peers may belong to any process by now.
  rmSync(data('addresses.json'))
  writeFileSync(config.file, readFileSync(config.file, 'utf8').split('[[peers]]')[0]!)
  const restore = (from: string, ...more: string[]) =>
    runBaton(['rebuild', '--config', config.file, '--from', from, ...more])
  const content = () =>
    readdirSync(data())
      .filter((file) => file !== 'node.lock')
      .map((file) => [file, statSync(data(file)).isFile() && hash('sha256', readFileSync(data(file)))])
  return { config, backup, height, data, restore, content }
}

function expectRestored(folder: string): void {
  const store = openSqliteStore({ folder })
  expect(store.load()).toMatchObject({ resyncNeeded: true, resyncWhy: expect.stringContaining('backup of') })
  store.close()
  expect(readdirSync(folder)).not.toContain('restoring')
}

describe('rebuild --from', { timeout: 2 * TIMEOUT_MS }, () => {
  test('[BK11] changes nothing for a backup that is damaged, foreign or none', async () => {
    const { backup, restore, content, data } = await nodeWithBackup()
    const before = content()
    const refusal = async (from: string) => {
      const { status, stderr } = await restore(from, '--yes')
      expect([status === 0, content()]).toEqual([false, before])
      return stderr
    }
    expect(await refusal((await nodeWithBackup('c2-n2')).backup)).toContain('a backup of c2-n2')
    expect(await refusal(data())).toContain('is no backup')
    const bytes = readFileSync(join(backup, 'node.db'))
    bytes[bytes.length - 8]! ^= 1
    writeFileSync(join(backup, 'node.db'), bytes)
    expect(await refusal(backup)).toContain('STORAGE_DAMAGED')
  })

  test('[BK11] puts the old database aside, and keeps the newer files of the folder', async () => {
    const { backup, height, restore, data } = await nodeWithBackup()
    const seat = readFileSync(data('seat.db'))
    expect((await restore(backup)).stderr).toContain('confirmation')
    const done = await restore(backup, '--yes', '--json')
    expect(done, done.stderr).toMatchObject({ status: 0 })
    const said = JSON.parse(done.stdout) as { aside: string; height: number }
    expect([said.height, existsSync(join(said.aside, 'node.db'))]).toEqual([height, true])
    expect(readFileSync(data('seat.db')).equals(seat)).toBe(true)
    expectRestored(data())
  })

  test('[BK11] makes a data folder that is gone. Under root, it belongs to the owner of the node', async () => {
    const { backup, restore, data } = await nodeWithBackup()
    rmSync(data(), { recursive: true })
    if (process.getuid?.() === 0) chownSync(dirname(data()), NOBODY, NOBODY)
    expect(await restore(backup, '--yes')).toMatchObject({ status: 0 })
    const owners = ['.', ...readdirSync(data())].map((file) => [file, statSync(data(file)).uid])
    expect(owners.filter(([, uid]) => uid !== statSync(dirname(data())).uid)).toEqual([])
    expect(readdirSync(data())).toEqual(expect.arrayContaining(['node.db', 'notices.jws', 'seat.db']))
    expectRestored(data())
  })

  test('[BK11] a backup that was copied beside a foreign journal is refused, until it is restored', async () => {
    const { config, backup, restore, data } = await nodeWithBackup()
    const crashed = join(temporaryFolder(), 'journal')
    {
      using database = new DatabaseSync(data('node.db'))
      database.exec('PRAGMA journal_mode = WAL; CREATE TABLE later (one)')
      cpSync(data('node.db-wal'), crashed)
    }
    cpSync(crashed, data('node.db-wal'))
    cpSync(join(backup, 'node.db'), data('node.db'))
    const refused = { status: 74, stderr: expect.stringContaining('belongs to another database') }
    expect(await runBaton(['verify', data(), '--genesis', config.genesisFile])).toMatchObject(refused)
    expect(() => openSqliteStore({ folder: data() })).toThrow('belongs to another database')
    // The folder cannot be read, so it may have later blocks than the backup.
    const giveUp = /--give-up (\S+)/.exec((await restore(backup, '--yes')).stderr)![1]!
    expect(await restore(backup, '--yes', '--give-up', giveUp)).toMatchObject({ status: 0 })
    expectRestored(data())
  })
})
