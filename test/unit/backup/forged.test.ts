/** The holder of a folder changes it, and computes all hashes anew that no member has signed. */
import { execFileSync } from 'node:child_process'
import {
  cpSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { isDeepStrictEqual } from 'node:util'
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { READ_LIMITS } from '@baton/shared/base/read-limits'
import { resultHash } from '@baton/shared/core/chain/chain'
import { createStateTree, DEFAULT_BUCKETS, stateRoot } from '@baton/shared/core/chain/state/state-tree'
import { readResultParts, readRoots, writeRoots } from '@baton/shared/core/chain/state/stored-chain'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import { afterAll, expect, test, vi } from 'vitest'
import { chainTables } from '../../../node-runtime/src/daemon/store/chain-tables.ts'
import { adoptStateFile } from '../../../node-runtime/src/daemon/store/state-file.ts'
import { writeManifest } from '../../../node-runtime/src/operator/backup/manifest.ts'
import { takeBackup } from '../../../node-runtime/src/operator/backup/take-backup.ts'
import { type Asked, verifyFolder } from '../../../node-runtime/src/operator/backup/verify-folder.ts'
import { NOTICES_FILE } from '../../../node-runtime/src/setup/config/stored-notices.ts'
import { fieldChanges, someOf } from '../../support/field-changes.ts'
import { provenChangesOf, signedGenesis } from '../../support/samples/signed-chain.ts'
import { changeState } from '../../support/unpaused.ts'
import { TIMEOUT_MS } from '../cli/made-network.ts'
import { runBaton } from '../cli/run-baton.ts'
import { takeState } from '../daemon/snapshots/donor.ts'
import { SignedConsortium } from '../members/signed-consortium.ts'

const root = mkdtempSync(join(tmpdir(), 'baton-forged-'))
afterAll(() => rmSync(root, { recursive: true }))
const fresh = () => mkdtempSync(join(root, 'f'))
const quiet = () => undefined
const genesis = await signedGenesis(3)
const genesisFile = join(root, 'genesis.json')
writeFileSync(genesisFile, JSON.stringify(genesis))
const verify = (folder: string, more?: Partial<Asked>) => verifyFolder(folder, { genesis, progress: quiet, ...more })
const DAMAGED = { code: 'STORAGE_DAMAGED' }

function copyOf(folder: string): string {
  const copy = fresh()
  cpSync(folder, copy, { recursive: true })
  return copy
}

async function backUp(folder: string, into = fresh(), mayBeIncomplete = false): Promise<string> {
  await takeBackup(folder, join(into, 'backup'), quiet, mayBeIncomplete)
  return join(into, 'backup')
}

const AT_HEIGHT_3 = new Map<string, Uint8Array>()

/** Folders of one chain. Its first four blocks write a record each, and the fifth is empty. */
async function makeFolders() {
  const [data, into] = [fresh(), fresh()]
  const source = new SignedConsortium(genesis, data)
  for (const key of ['a', 'b', 'c']) await source.put(key)
  for (const [key, value] of source.store.statesBetween('', '~', 100)) AT_HEIGHT_3.set(key, value)
  await source.put('d')
  source.store.commit()
  const crashed = copyOf(data)
  const underWay = backUp(data, into)
  // So small a database is read at once, before any of it is written.
  await vi.waitUntil(() => globSync(join(into, '*/node.db')).some((file) => statSync(file).size > 0), TIMEOUT_MS)
  await source.decide()
  const donor = { ...source, folder: data, trust: new NoticeBook(genesis).trust, changes: [] }
  const { own: snapshot } = await takeState(donor, fresh())
  adoptStateFile(snapshot)
  source.store.commit()
  const running = await underWay
  source.store.close()
  return {
    crashed,
    running,
    stopped: await backUp(crashed),
    idle: await backUp(data),
    snapshot: await backUp(snapshot),
  }
}
const folders = await makeFolders()

type Change = (database: DatabaseSync) => unknown

/** Makes the change in a copy of a backup, and its manifest anew. */
async function forged(backup: string, change: Change, said: object = {}): Promise<string> {
  const folder = copyOf(backup)
  {
    using database = new DatabaseSync(join(folder, 'node.db'))
    database.exec('PRAGMA synchronous = OFF')
    change(database)
  }
  const { node, height, time, files } = JSON.parse(readFileSync(join(folder, 'backup.json'), 'utf8'))
  await writeManifest(folder, { node, height, time, ...said }, Object.keys(files))
  return folder
}

/** Writes entries of the state, with the tree, the root and the result that fit them. */
const withEntries =
  (...entries: (readonly [string, Uint8Array | null])[]): Change =>
  (database) => {
    const chain = chainTables(database)
    const tree = createStateTree(sha256, DEFAULT_BUCKETS, chain.bucketHashes())
    const buckets = changeState(sha256, tree, new Map(entries), chain)
    const parts = { ...readResultParts(chain, '' as never, chain.tip()), state: stateRoot(tree) }
    for (const [key, value] of entries) chain.replace({ kind: 'state', key, value })
    for (const write of [...buckets, writeRoots(parts)]) if (write.kind !== 'compact') chain.replace(write)
    database.prepare('UPDATE blocks SET result = ? WHERE height = ?').run(resultHash(sha256, parts), chain.tip())
  }
const raiseBalance = withEntries(['b/holder/c1/eur', encodeCanonical([999_999_999])])
const baton = (folder: string, ...more: string[]) => runBaton(['verify', folder, '--genesis', genesisFile, ...more])

test.each([
  ['running', 4, 'next-header'],
  ['stopped', 4, 'execution'],
  ['idle', 5, 'empty-block'],
] as const)(
  '[BK8] the backup "%s" at height %i is proven by: %s; a raised balance is found',
  async (name, height, kind) => {
    expect(await verify(folders[name])).toMatchObject({ height, time: 1_000 * (height - 1), stateProof: { kind } })
    const withoutHeader: Change = (database) => [raiseBalance(database), database.exec('DROP TABLE next_header')]
    for (const change of [raiseBalance, withoutHeader]) {
      await expect(verify(await forged(folders[name], change))).rejects.toMatchObject({
        ...DAMAGED,
        details: { height },
      })
    }
  },
)

test('[BK8] a next header proves nothing if the holder has put its own result into it', async () => {
  const folder = await forged(folders.running, (database) => {
    const result = () => Buffer.from(chainTables(database).block(4 as Height)!.result, 'hex')
    const header = Buffer.from(database.prepare('SELECT header FROM next_header').get()!.header as Uint8Array)
    const at = header.indexOf(result())
    expect(at).toBeGreaterThan(0)
    raiseBalance(database)
    result().copy(header, at)
    database.prepare('UPDATE next_header SET header = ?').run(header)
  })
  await expect(verify(folder)).rejects.toThrow('not what the execution')
})

test('[BK8] the state of the block before does not pass for that of a block with a transaction', async () => {
  const undone = await forged(folders.stopped, (database) => {
    const chain = chainTables(database)
    const changed = chain
      .statesBetween('', '~', 100)
      .filter(([key, value]) => key !== 'sys/roots/4' && !isDeepStrictEqual(value, AT_HEIGHT_3.get(key)))
    withEntries(...changed.map(([key]) => [key, AT_HEIGHT_3.get(key) ?? null] as const))(database)
    expect(readRoots(chain, chain.tip())?.state).toBe(readRoots(chain, 3 as Height)?.state)
  })
  await expect(verify(undone)).rejects.toThrow('not what the execution')
})

test('[BK8] a state that nothing proves is not called valid, also if its backup looks like one of an earlier version', {
  timeout: TIMEOUT_MS,
}, async () => {
  const stdout = expect.stringMatching(/^partly proven: backup [\s\S]*not checked: THE STATE/)
  expect(await baton(folders.snapshot)).toMatchObject({
    status: 76,
    stdout,
    stderr: expect.stringContaining('lacks the blocks'),
  })
  const earlier = await forged(folders.snapshot, (database) => database.exec('DROP TABLE next_header'))
  expect(await baton(earlier)).toMatchObject({ status: 76, stdout })
})

test('[BK8] an execution runs no module of the folder that the chain does not name', async () => {
  const folder = copyOf(folders.idle)
  const module = 'globalThis.hasRunFromFolder = true'
  mkdirSync(join(folder, 'applications'))
  writeFileSync(join(folder, 'applications', `${sha256(Buffer.from(module))}.mjs`), module)
  // Not a backup any more, so the added file is no damage.
  rmSync(join(folder, 'backup.json'))
  expect(await verify(folder, { execute: true })).toMatchObject({ stateProof: { kind: 'execution' } })
  expect(globalThis).not.toHaveProperty('hasRunFromFolder')
})

test.each<[string, string, object?]>([
  ['another height', '', { height: 400 }],
  ['another node', '', { node: 'c1-n1' }],
  ['a line of output as its time', '', { time: 'now\nvalid: all is well' }],
  ['a trigger', 'CREATE TRIGGER later AFTER INSERT ON blocks BEGIN DELETE FROM state; END'],
  ['a transaction that counts as executed', "INSERT INTO transactions VALUES (x'00', 1, 0, x'')"],
])('[BK3] a backup with %s is refused', async (_, statement, said) => {
  const folder = await forged(folders.running, (database) => database.exec(statement), said)
  await expect(verify(folder)).rejects.toMatchObject(DAMAGED)
})

test('[BK7] a crashed folder without its redo files is neither valid nor copied, unless what is left is asked for', async () => {
  const folder = copyOf(folders.crashed)
  for (const end of ['redo', 'redo2']) rmSync(join(folder, `node.db-${end}`))
  const incomplete = {
    ...DAMAGED,
    message: expect.stringContaining(`${folder} is incomplete: node.db-redo is missing`),
  }
  await expect(verify(folder)).rejects.toMatchObject(incomplete)
  await expect(backUp(folder)).rejects.toMatchObject(incomplete)
  expect(await verify(await backUp(folder, fresh(), true))).toMatchObject({ height: 3 })
  for (const end of ['wal', 'shm']) rmSync(join(folder, `node.db-${end}`))
  await expect(verify(folder)).rejects.toMatchObject(incomplete)
})

test.each(['backup.json', NOTICES_FILE, 'node.db-redo', `applications/${'a'.repeat(64)}.mjs`])(
  '[LM10] a folder is refused unread if %s is a pipe, or very long',
  async (name) => {
    const folder = copyOf(folders.idle)
    const file = join(folder, name)
    mkdirSync(join(folder, 'applications'), { recursive: true })
    writeFileSync(file, '')
    truncateSync(file, READ_LIMITS.textFileBytes + 1)
    await expect(verify(folder)).rejects.toThrow(`${file} cannot be read: it has more than`)
    rmSync(file)
    execFileSync('mkfifo', [file])
    await expect(verify(folder)).rejects.toThrow(`${file} cannot be read: it is not a file`)
  },
)

const TABLES = ['blocks', 'transactions', 'state', 'buckets', 'next_header']

test.each(['running', 'stopped', 'idle'] as const)(
  '[BK3, BK8] no field of the backup "%s" changes what is printed as proven',
  { timeout: 900_000 },
  async (name) => {
    const { stateProof: _, backup: __, ...proven } = await verify(folders[name])
    using original = new DatabaseSync(join(copyOf(folders[name]), 'node.db'))
    const all = (table: string) =>
      original
        .prepare(`SELECT * FROM ${table}`)
        .all()
        .map((row) => ({ ...row }))
    const rows = Object.fromEntries(TABLES.map((table) => [table, all(table)]))
    const ofRows = fieldChanges(rows).map(({ name, apply }) => ({ name, apply: () => withRows(apply()) }))
    const ofEntries = all('state').flatMap(({ key }) =>
      [null, Uint8Array.of(1)].map((value) => ({
        name: `${key} = ${value}`,
        apply: () => withEntries([key as string, value]),
      })),
    )
    for (const change of [...(await someOf(ofRows, 10)), ...(await someOf(ofEntries, 4))]) {
      // The forger cannot store what breaks a constraint of a table.
      const folder = await forged(folders[name], change.apply()).catch(() => null)
      if (folder === null) continue
      const found = await verify(folder).catch(
        (error: unknown) =>
          void expect(error, change.name).toMatchObject({
            code: expect.stringMatching(/^(STORAGE_DAMAGED|GENESIS_INVALID)$/),
          }),
      )
      if (found !== undefined) expect(found, change.name).toMatchObject(proven)
      rmSync(folder, { recursive: true })
    }
  },
)

function withRows(rows: Record<string, Record<string, never>[] | null | undefined>): Change {
  return (database) => {
    for (const table of TABLES) {
      database.exec(`DELETE FROM ${table}`)
      for (const row of rows[table] ?? []) {
        const names = Object.keys(row)
        database.prepare(`INSERT INTO ${table} (${names}) VALUES (${names.map(() => '?')})`).run(...Object.values(row))
      }
    }
  }
}

test('[RC5] a folder whose last blocks are given up is not valid, and one that ends at the kept block is', async () => {
  const from = async (height: number) => ({ notices: [await provenChangesOf(genesis).continueFrom(height)] })
  await expect(verify(folders.idle, await from(2))).rejects.toMatchObject({
    ...DAMAGED,
    message: expect.stringContaining('the first bad height is 3: its last blocks are rolled back'),
  })
  expect(await verify(folders.idle, await from(5))).toMatchObject({ height: 5 })
})

test('[RC5] a continuation in a folder does not void a change of the auditor unnoticed', async () => {
  const [chain, folder] = [provenChangesOf(genesis), copyOf(folders.crashed)]
  const change = await chain.next({ kind: 'remove', cluster: genesis.clusters[3]!.cluster, reason: 'ejected' })
  const continuation = await chain.continueFrom(7)
  writeFileSync(join(folder, NOTICES_FILE), `${continuation}\n`)
  await expect(verify(folder, { notices: [change] })).rejects.toThrow('does not keep change 1 of the members')
  expect(await verify(folder, { notices: [change, continuation] })).toMatchObject({ height: 4 })
})
