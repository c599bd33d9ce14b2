/** The folder of a crashed node whose latest commits cannot be stored. */
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { crc32 } from 'node:zlib'
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import type { NodeId } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { storedNodes } from '../../../node-runtime/src/daemon/engines/cometbft/last-signed.ts'
import { openReadOnlyChain } from '../../../node-runtime/src/daemon/store/read-only-chain.ts'
import { saltOf } from '../../../node-runtime/src/daemon/store/redo.ts'
import { fileOf, recordsOf, type Salt, saltBytes } from '../../../node-runtime/src/daemon/store/redo-file.ts'
import { REDO_FILES } from '../../../node-runtime/src/daemon/store/schema.ts'
import { openSqliteStore, readStoredNode } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { takeBackup } from '../../../node-runtime/src/operator/backup/take-backup.ts'
import { blockWrites, chainOf, entryWrites } from '../adapters/sqlite/sample-writes.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const DAMAGED = expect.objectContaining({ code: 'STORAGE_DAMAGED' })
const ENTRIES = chainOf(4)
const NODES = ['c1-a', 'joined'] as NodeId[]

/** The database file has block 1 and two entries. A redo file has the rest. */
function crashed(): string {
  const [folder, copy] = [temporaryFolder(), temporaryFolder()]
  const first = openSqliteStore({ folder })
  first.apply([...blockWrites(1), ...entryWrites(ENTRIES.slice(0, 2))])
  first.commit()
  first.close()
  const store = openSqliteStore({ folder })
  store.apply([...blockWrites(2), ...entryWrites(ENTRIES.slice(2)), { kind: 'nodes', nodes: NODES }])
  store.commit()
  cpSync(folder, copy, { recursive: true })
  store.close()
  return copy
}

function inTables<Result>(folder: string, read: (database: DatabaseSync) => Result): Result {
  using database = new DatabaseSync(join(folder, 'node.db'), { readOnly: true })
  return read(database)
}

function withDamagedPage(): string {
  const folder = crashed()
  const select = "SELECT rootpage FROM sqlite_schema WHERE name = 'transactions'"
  const end = 4_096 * Number(inTables(folder, (database) => database.prepare(select).get()!.rootpage))
  const file = join(folder, 'node.db')
  writeFileSync(file, readFileSync(file).fill(0xff, end - 4_096, end))
  return folder
}

async function backUp(folder: string, mayBeIncomplete: boolean) {
  const out = join(temporaryFolder(), 'backup')
  const { height } = await takeBackup(folder, out, () => {}, mayBeIncomplete)
  return { height, files: readdirSync(out), isMarked: readStoredNode(out).resyncNeeded }
}
const TABLES_ALONE = { height: 1, files: ['backup.json', 'node.db'], isMarked: true }

test('[SG3] the log is read with its latest commits although a damaged page refuses their flush', () => {
  const folder = withDamagedPage()
  expect(() => openSqliteStore({ folder })).toThrow(DAMAGED)
  expect([storedNodes(folder), readStoredNode(folder).entries]).toEqual([NODES, ENTRIES])
})

test('[SG3, BK7] the log is not read from a folder that is in use, or lacks its latest commits', () => {
  const [used, incomplete] = [crashed(), crashed()]
  const store = openSqliteStore({ folder: used })
  expect(() => storedNodes(used)).toThrow(expect.objectContaining({ code: 'DATA_FOLDER_IN_USE' }))
  store.close()
  rmSync(join(incomplete, REDO_FILES[0]))
  expect(() => storedNodes(incomplete)).toThrow('is incomplete')
})

test('[BK7, RG13] a folder whose mark says that it has lost nothing needs its latest commits', () => {
  const [folder, copy] = [temporaryFolder(), temporaryFolder()]
  const first = openSqliteStore({ folder })
  first.apply([{ kind: 'resync', needed: true, why: 'a wrong result', isDiskIntact: true }])
  first.commit()
  first.close()
  const store = openSqliteStore({ folder })
  store.apply([{ kind: 'nodes', nodes: NODES }])
  store.commit()
  cpSync(folder, copy, { recursive: true })
  store.close()
  rmSync(join(copy, REDO_FILES[0]))
  expect(() => openSqliteStore({ folder: copy })).toThrow('is incomplete')
})

test('[BK7] only an incomplete backup takes the tables alone, and only if the latest commits cannot be stored', async () => {
  const folder = withDamagedPage()
  await expect(backUp(folder, false)).rejects.toEqual(DAMAGED)
  expect(await backUp(folder, true)).toEqual(TABLES_ALONE)
  expect(await backUp(crashed(), true)).toMatchObject({ height: 2 })
})

function word(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32BE(value)
  return bytes
}

/** The file of this salt gets one record with a right checksum. */
function forge(folder: string, salt: Salt, ...parts: Uint8Array[]): void {
  const content = Buffer.concat([word(0), ...parts])
  const head = [saltBytes(salt), word(content.length), word(crc32(content, crc32(saltBytes(salt))))]
  writeFileSync(join(folder, REDO_FILES[fileOf(salt)]!), Buffer.concat([...head, content]))
}

const [ROWS, END] = [Uint8Array.of(0), Uint8Array.of(1)]
const row = (tag: number, body: Uint8Array) => Buffer.concat([Uint8Array.of(tag), word(5 + body.length), body])

test.each<[string, (folder: string, salt: Salt) => void]>([
  ['an end that names its own segment', (folder, salt) => forge(folder, salt, END, saltBytes(salt))],
  [
    'two ends that name each other',
    (folder, salt) => {
      forge(folder, salt, END, saltBytes(salt + 1n))
      forge(folder, salt + 1n, END, saltBytes(salt))
    },
  ],
  ['an end that is too short', (folder, salt) => forge(folder, salt, END, word(1))],
  ['a row that is cut', (folder, salt) => forge(folder, salt, ROWS, row(2, word(0)).subarray(0, -1))],
  ['a transaction that is too short', (folder, salt) => forge(folder, salt, ROWS, row(1, word(0)))],
  ['a row that is no write', (folder, salt) => forge(folder, salt, ROWS, row(0, encodeCanonical({ kind: 'entry' })))],
])('[LM10] %s is damage for every reader of a redo file', async (_, change) => {
  const folder = crashed()
  change(folder, inTables(folder, saltOf))
  await expect(backUp(folder, false)).rejects.toEqual(DAMAGED)
  expect(await backUp(folder, true)).toEqual(TABLES_ALONE)
  expect(() => openSqliteStore({ folder })).toThrow(DAMAGED)
  expect(() => storedNodes(folder)).toThrow(DAMAGED)
  using chain = openReadOnlyChain(folder)
  for (const _ of [1, 2]) expect(() => chain.catchUp()).toThrow(DAMAGED)
})

test('[LM10] a redo file with many heads whose records overlap is damaged', () => {
  const salt = 7n as Salt
  const head = Buffer.concat([saltBytes(salt), word(8e6), word(0)])
  expect(recordsOf(Buffer.alloc(16e6, head), salt)).toEqual({ rows: [], next: null, hasGap: true })
})
