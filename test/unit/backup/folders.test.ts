/** On the folders that released versions have written: real chains with failovers, one of them with the journals of a crash. */
import { createHash } from 'node:crypto'
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { readModuleFile } from '../../../node-runtime/src/daemon/chain/application/module-file.ts'
import {
  install,
  pathOfModule,
  readInstalled,
} from '../../../node-runtime/src/daemon/chain/application/module-folder.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { takeBackup } from '../../../node-runtime/src/operator/backup/take-backup.ts'
import { verifyFolder } from '../../../node-runtime/src/operator/backup/verify-folder.ts'
import type { NodeConfig } from '../../../node-runtime/src/setup/config/types.ts'
import { times } from '../../checks/long.ts'
import { RELEASED, unpackReleased } from '../../support/released/folders.ts'
import { TIMEOUT_MS } from '../cli/made-network.ts'
import { runBaton } from '../cli/run-baton.ts'

const root = mkdtempSync(join(tmpdir(), 'baton-backup-'))
afterAll(() => rmSync(root, { recursive: true }))

const fresh = () => mkdtempSync(join(root, 'a ?#%-'))
const quiet = () => undefined
const verify = (folder: string, { genesis }: NodeConfig, at?: number) =>
  verifyFolder(folder, { genesis, at, progress: quiet })
const contentOf = (folder: string) =>
  readdirSync(folder).map((name) => [
    name,
    createHash('sha256')
      .update(readFileSync(join(folder, name)))
      .digest('hex'),
  ])

test.each(RELEASED)('[BK1, BK3] $node of $version and its backup verify, and stay as they are', async (held) => {
  const config = unpackReleased(held, fresh())
  const before = contentOf(config.dataFolder)
  const verified = await verify(config.dataFolder, config)
  expect(verified).toMatchObject({ blocks: verified.height, lacks: null, backup: null })
  expect(verified.transactions).toBeGreaterThan(0)
  const executed = await verifyFolder(config.dataFolder, { genesis: config.genesis, execute: true, progress: quiet })
  expect(executed.stateProof.kind).toBe('execution')
  const out = join(fresh(), 'copy')
  const backup = await takeBackup(config.dataFolder, out, quiet)
  const written = contentOf(out)
  expect(await verify(out, config)).toMatchObject({ ...verified, backup })
  expect([contentOf(config.dataFolder), contentOf(out)]).toEqual([before, written])
})

describe.each(RELEASED.filter(({ node }) => node === 'c2-n2'))('a folder of $version', (held) => {
  let config: NodeConfig
  beforeAll(() => {
    config = unpackReleased(held, fresh())
  })

  test('[BK1, LE38] its backup has the installed modules, and one that is changed or missing is found', async () => {
    const module = readModuleFile(join(import.meta.dirname, '../../../node-runtime/samples/shipments/shipments-1.mjs'))
    const own = unpackReleased(held, fresh())
    install(own.dataFolder, module)
    const out = join(fresh(), 'copy')
    const backup = await takeBackup(own.dataFolder, out, quiet)
    expect(readInstalled(out, module.hash).bytes).toEqual(module.bytes)
    expect(await verify(out, own)).toMatchObject({ backup })
    const name = pathOfModule(module.hash)
    writeFileSync(join(out, name), '')
    await expect(verify(out, own)).rejects.toThrow(`${name} is not the module`)
    rmSync(join(out, name))
    await expect(verify(out, own)).rejects.toThrow(`${name} is missing`)
  })

  /** Runs `change` on a copy of the database, and returns what `verify` finds. */
  async function foundAfter(change: (database: DatabaseSync) => void) {
    const folder = join(root, 'changed')
    rmSync(folder, { recursive: true, force: true })
    cpSync(config.dataFolder, folder, { recursive: true })
    const database = new DatabaseSync(join(folder, 'node.db'))
    database.exec('PRAGMA synchronous = OFF')
    change(database)
    database.close()
    return verify(folder, config).catch((error: unknown) => error)
  }

  const CELLS = [
    ['blocks', 'bytes', 'height = 2', 2],
    ['blocks', 'certificate', 'height = 2', 2],
    ['blocks', 'hash', 'height = 2', 2],
    ['blocks', 'result', 'height = 2', 2],
    ['blocks', 'certificate', 'true ORDER BY height DESC', 'any'],
    ['transactions', 'receipt', 'true', 'any'],
    ['transactions', 'id', 'true', 'any'],
    ['state', 'value', "key NOT LIKE 'sys/%'", 'any'],
    ['state', 'key', "key NOT LIKE 'sys/%'", 'any'],
    ['state', 'value', "key = 'sys/roots/2'", 2],
    ['state', 'value', "key = 'sys/tokens'", 'any'],
    ['state', 'value', "key LIKE 'sys/tokens/%'", 'any'],
    ['buckets', 'leaves', 'true', 'any'],
    ['buckets', 'hash', 'true', 'any'],
    ['log', 'body', 'length(body) > 0', null],
  ] as const

  test.each(CELLS)(
    '[BK3] a changed byte of %s.%s where %s is found',
    { timeout: 300_000 },
    async (table, column, where, height) => {
      const places = times(40, 1)
      for (let place = 1; place <= places; place++) {
        const found = await foundAfter((database) => {
          const select = `SELECT rowid AS row, typeof(${column}) AS type, CAST(${column} AS BLOB) AS cell FROM ${table} WHERE ${where} LIMIT 1`
          const { row, type, cell } = database.prepare(select).get() as { row: number; type: string; cell: Uint8Array }
          cell[Math.floor(((cell.length - 1) * place) / places)]! ^= 0x10
          database.prepare(`UPDATE ${table} SET ${column} = CAST(? AS ${type}) WHERE rowid = ?`).run(cell, row)
        })
        const details = { height: height === 'any' ? expect.any(Number) : height }
        expect(found, `place ${place}`).toMatchObject({ code: 'STORAGE_DAMAGED', details })
      }
    },
  )

  test.each([
    ['DELETE FROM blocks WHERE height IN (2, 4)', 'first bad height is 2'],
    ['DELETE FROM blocks WHERE height = (SELECT max(height) FROM blocks)', /not part of|not the one/],
    ['DELETE FROM state WHERE key = (SELECT min(key) FROM state)', 'entries of the state are missing'],
    ["INSERT INTO state VALUES ('sys/more', x'00')", 'sys/more'],
    ["INSERT INTO transactions VALUES (x'00', 1, 0, x'00')", 'not part of the chain'],
  ])('[BK3] %s is found', async (statement, message) => {
    expect(await foundAfter((database) => database.exec(statement))).toMatchObject({
      message: expect.stringMatching(message),
    })
  })
})

describe('the newest released folder', () => {
  const held = RELEASED.findLast(({ node }) => node === 'c2-n3')!
  let config: NodeConfig
  let backup: string
  beforeAll(async () => {
    config = unpackReleased(held, fresh())
    for (const name of ['node.key.json', 'signed-up-to.json']) writeFileSync(join(config.dataFolder, name), '{}')
    backup = join(fresh(), 'copy')
    await takeBackup(config.dataFolder, backup, quiet)
  })
  const copyOfBackup = () => {
    const folder = join(fresh(), 'data')
    cpSync(backup, folder, { recursive: true })
    return folder
  }

  test('[BK1, EL6] a backup has no key and no order, and a node that starts with it must re-sync', async () => {
    expect(readdirSync(backup)).toEqual(['backup.json', 'node.db', 'notices.jws', 'seat.db'])
    const folder = copyOfBackup()
    const store = openSqliteStore({ folder })
    expect(store.load()).toMatchObject({ resyncNeeded: true, resyncWhy: expect.stringContaining('backup of') })
    store.close()
    expect(await verify(folder, config)).toMatchObject({ backup: null })
  })

  test.each(['backup.json', 'node.db', 'notices.jws', 'seat.db'])(
    '[BK3] a backup with a cut or changed %s is damaged',
    async (name) => {
      const folder = copyOfBackup()
      const bytes = readFileSync(join(folder, name))
      const changed = Buffer.from(bytes)
      changed[changed.length - 8]! ^= 1
      for (const content of [changed, bytes.subarray(0, bytes.length / 2)]) {
        writeFileSync(join(folder, name), content)
        await expect(verify(folder, config)).rejects.toMatchObject({ code: 'STORAGE_DAMAGED' })
      }
    },
  )

  test('[BK1] refuses a target that exists or lies in the data folder, and of two backups to one target one fails', async () => {
    const folder = fresh()
    symlinkSync(config.dataFolder, join(folder, 'link'))
    mkdirSync(join(folder, 'empty'))
    const take = async (out: string) => takeBackup(config.dataFolder, join(folder, out), quiet)
    await expect(take('link/a/b')).rejects.toThrow('is in the data folder')
    await expect(take('empty')).rejects.toThrow('exists')
    const both = await Promise.allSettled([take('twice'), take('twice')])
    expect(both.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected'])
    expect(readdirSync(folder)).toEqual(['empty', 'link', 'twice'])
  })

  test('[BK3] the genesis of another network is no damage', async () => {
    await expect(verify(backup, unpackReleased(RELEASED[0]!, fresh()))).rejects.toMatchObject({
      code: 'GENESIS_INVALID',
    })
  })

  test('[BK4] two nodes show the same result at a height that both have', { timeout: TIMEOUT_MS }, async () => {
    const other = unpackReleased(RELEASED.findLast(({ node }) => node === 'c1-n2')!, fresh())
    const { result } = (await verify(other.dataFolder, other, 3)).results.at(-1)!
    const shown = await runBaton(['verify', backup, '--genesis', config.genesisFile, '--at', '3'])
    expect(shown).toMatchObject({ status: 0, stdout: expect.stringContaining(`result at height 3: ${result}\n`) })
    expect(shown.stderr).toContain('checking blocks')
    await expect(verify(backup, config, 1e6)).rejects.toMatchObject({ code: 'NOT_FOUND' })
  })
})
