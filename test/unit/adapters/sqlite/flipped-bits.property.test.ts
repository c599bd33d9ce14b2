/** One bit flips in the folder of a stopped node. Each answer is then the same as before, or a refusal. */

import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { sha256 as hash } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import { finish } from '@baton/shared/base/long-work'
import { decodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { loadChain } from '@baton/shared/core/chain/state/stored-chain'
import { describe, expect, test, vi } from 'vitest'
import { chainService } from '../../../../node-runtime/src/daemon/chain/api-thread/chain-service.ts'
import { scanState } from '../../../../node-runtime/src/daemon/chain/snapshots/state-scan.ts'
import { checkedAdmission } from '../../../../node-runtime/src/daemon/chain/transactions/checked-admission.ts'
import { checkedQuery } from '../../../../node-runtime/src/daemon/chain/verification/checked-query.ts'
import { StoredReceipts } from '../../../../node-runtime/src/daemon/chain/verification/stored-receipts.ts'
import { chainTables } from '../../../../node-runtime/src/daemon/store/chain-tables.ts'
import { openSqliteStore, type SqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { systemClock } from '../../../../node-runtime/src/platform/clock.ts'
import { times } from '../../../checks/long.ts'
import { seedOr } from '../../../checks/seed.ts'
import { useLimits } from '../../../support/limits.ts'
import { OUTSIDER } from '../../../support/samples/fixed-network.ts'
import { ownerOf } from '../../../support/samples/signed-chain.ts'
import { Random } from '../../../support/world/random.ts'
import { chainIn } from '../../copies/stored.ts'
import { storedBlocksOf } from '../../daemon/stored-blocks.ts'
import { C1 } from '../../members/signed-consortium.ts'
import { chainOf, entryWrites } from './sample-writes.ts'
import { temporaryFolder } from './temporary-folder.ts'

const REFUSED = 'refused'
const ORDER = "key = 'r/order'"
type Flip = (folder: string, random: Random) => string

/** @param isKilled the last block is only in a redo file */
async function storedNode(isKilled = false) {
  const [running, folder] = [temporaryFolder(), temporaryFolder()]
  const network = await chainIn(running)
  const [owner, asset, to] = [await ownerOf(C1), 'c1/EUR', OUTSIDER.publicKey]
  const sent = [
    await network.transaction(OUTSIDER, { kind: 'put', key: 'order', value: 'pay 1000' }),
    await network.transaction(OUTSIDER, { kind: 'put', key: 'order', value: 'pay 2000' }),
    await network.transaction(owner, { kind: 'asset', asset, limit: 1_000 }),
    await network.transaction(owner, { kind: 'issue', asset, to, amount: 900 }),
    await network.transaction(OUTSIDER, { kind: 'pay', asset, to: owner.publicKey, amount: 125, reference: 'R' }),
  ]
  await network.decide(...sent.slice(0, -1))
  await network.decide(sent.at(-1)!)
  // The last record of a redo file may be torn, so it has nothing that is asked for.
  for (const entry of chainOf(3)) {
    network.store.apply(entryWrites([entry]))
    network.store.commit()
  }
  if (!isKilled) network.store.close()
  cpSync(running, folder, { recursive: true })
  if (isKilled) network.store.close()
  const { origin } = network
  const { application } = origin
  const outdated = await network.transaction(OUTSIDER, { kind: 'put', key: 'order', value: '', ifVersion: 1 })
  const paths = ['record/order', 'record/absent', 'history/order', `version/${sent[0]!.id}/order`]
  paths.push(`asset/${asset}`, `balance/${to}/${asset}`, `reference/${to}/R`)

  function ask(reader: SqliteStore, asked: (name: string, question: () => unknown) => void): void {
    const { entries } = reader.load()
    const chain = loadChain(hash, origin, reader)
    const service = chainService(reader, storedBlocksOf(reader, chain.members), () => chain.members, null)
    const receipts = () => new StoredReceipts(hash, reader, systemClock.now)
    const admit = checkedAdmission({
      hash,
      reader,
      receipts: receipts(),
      application,
      state: () => ({ chain, results: { damage: null } }) as never,
    })
    asked('log', () => entries.slice(0, 2))
    for (const path of paths)
      asked(path, () => finish(checkedQuery(hash, reader, receipts())(chain, application, path)))
    for (const height of [1, 2, 3]) asked(`block ${height}`, () => finish(service.block(height as Height)))
    for (const [at, signed] of sent.entries()) {
      asked(`transaction ${at}`, () => finish(service.transaction(signed.id)))
      asked(`repeated submission ${at}`, () => admit(signed))
    }
    // What is admitted is checked with its block.
    asked('refusal', () => (admit(outdated).ok ? REFUSED : admit(outdated)))
  }

  function answers(flip: (folder: string) => void): ReadonlyMap<string, string> {
    const [copy, all] = [temporaryFolder(), new Map<string, string>()]
    cpSync(folder, copy, { recursive: true })
    flip(copy)
    unlessRefused(() => {
      using stack = new DisposableStack()
      const store = stack.adopt(openSqliteStore({ folder: copy }), (opened) => opened.close())
      ask(store, (name, question) => {
        const answer = unlessRefused(question) as { code?: string } | typeof REFUSED | null
        if (answer !== REFUSED && answer?.code !== 'STORAGE_DAMAGED') all.set(name, JSON.stringify(answer))
      })
    })
    return all
  }
  return { folder, origin, answers }
}

function unlessRefused(question: () => unknown): unknown {
  try {
    return question()
  } catch (error) {
    return error instanceof BatonError && error.code.startsWith('STORAGE_') ? REFUSED : String(error)
  }
}

function flipped(bytes: Uint8Array, at: number, bit: number): Buffer {
  return Buffer.from(bytes).fill(bytes[at]! ^ (1 << bit), at, at + 1)
}

/** SQLite keeps no checksums, so this is the same as a change in the file, except that its own indexes follow. */
function inColumn(table: string, column: string, where = 'true'): Flip {
  return (folder, random) => {
    using database = new DatabaseSync(join(folder, 'node.db'))
    const rows = database.prepare(`SELECT rowid AS row, ${column} AS value FROM ${table} WHERE ${where}`).all()
    const { row, value } = random.pick(rows)
    const bytes = typeof value === 'number' ? Buffer.of(value) : Buffer.from(value as string)
    const at = random.integer(bytes.length)
    const changed = flipped(bytes, at, random.integer(7))
    if (column === 'certificate' && voidsVote(changed)) return 'nothing'
    const typed = typeof value === 'number' ? value ^ bytes[0]! ^ changed[0]! : changed
    database
      .prepare(`UPDATE OR IGNORE ${table} SET ${column} = ? WHERE rowid = ?`)
      .run(typeof value === 'string' ? String(changed) : typed, row!)
    return `row ${row}, byte ${at}`
  }
}

/** NW3: a vote with a lower token is void, so the certificate is another valid one if it has a vote to spare. All masters here have epoch 1. */
function voidsVote(certificate: Uint8Array): boolean {
  const read = decodeCertificate(certificate)
  return read.ok && read.value.votes.some(({ epoch }) => epoch < 1)
}

function inFile(...names: string[]): Flip {
  return (folder, random) => {
    const files = names.map((name) => ({ name, bytes: readFileSync(join(folder, name)) }))
    const { name, bytes } = random.pick(files.filter((file) => file.bytes.some((byte) => byte !== 0)))
    const at = random.pick([...bytes.keys()].filter((place) => bytes[place] !== 0))
    writeFileSync(join(folder, name), flipped(bytes, at, random.integer(8)))
    return `${name}, byte ${at}`
  }
}

/** An update would change the row and its index alike, which is two flips. */
const inId: Flip = (folder, random) => {
  const file = join(folder, 'node.db')
  const ids = idsIn(file)
  const bytes = readFileSync(file)
  const at = random.pick(placesOf(bytes, random.pick(ids))) + random.integer(32)
  writeFileSync(file, flipped(bytes, at, random.integer(8)))
  return `byte ${at}`
}

function idsIn(file: string): readonly Hash[] {
  using database = new DatabaseSync(file)
  return database
    .prepare('SELECT lower(hex(id)) AS id FROM transactions')
    .all()
    .map(({ id }) => id as Hash)
}

function placesOf(bytes: Buffer, id: Hash, from = 0): readonly number[] {
  const at = bytes.indexOf(id, from, 'hex')
  return at === -1 ? [] : [at, ...placesOf(bytes, id, at + 1)]
}

const COLUMNS = {
  state: ['key', 'value'],
  buckets: ['bucket', 'hash', 'leaves'],
  transactions: ['height', 'position', 'receipt'],
  blocks: ['height', 'hash', 'result', 'certificate', 'bytes'],
  log: ['position', 'epoch', 'hash', 'body'],
}

test.each<[string, Flip]>([
  ...Object.entries(COLUMNS).flatMap(([table, columns]) =>
    columns.map((column): [string, Flip] => [`${table}.${column}`, inColumn(table, column)]),
  ),
  ['the id of a transaction', inId],
  ['a record', inColumn('state', 'value', ORDER)],
  ['the head of the history of tokens', inColumn('state', 'value', "key = 'sys/tokens-changed'")],
  ['the key of that head', inColumn('state', 'key', "key = 'sys/tokens-changed'")],
  ['the key of a row of that history', inColumn('state', 'key', "key LIKE 'sys/tokens/%'")],
  ['the receipt of an earlier version', inColumn('transactions', 'receipt', 'height = 2 AND position = 0')],
  ['the key of a record', inColumn('state', 'key', ORDER)],
  ['the file of the database', inFile('node.db')],
  ['a redo file', inFile('node.db-redo', 'node.db-redo2')],
])('[HI3] a flipped bit in %s changes no answer', async (kind, flip) => {
  const [{ answers }, random] = [await storedNode(kind === 'a redo file'), new Random(seedOr(7))]
  const right = answers(() => {})
  expect(right.size).toBe(22)
  const wrong: string[] = []
  for (let round = 0; round < times(60, 4); round++) {
    let place = ''
    for (const [name, answer] of answers((folder) => (place = flip(folder, random))))
      if (answer !== right.get(name)) wrong.push(`${place}: ${name}: ${answer.slice(0, 100)} … ${answer.slice(-100)}`)
  }
  expect(wrong).toEqual([])
})

describe('among some thousand ids', () => {
  const [PAGE_BYTES, INTERIOR_OF_INDEX] = [4_096, 2]
  const ids = Array.from({ length: 2_000 }, (_, at) => hash(Buffer.from(`${at}`)))
  function stored(): string {
    const folder = temporaryFolder()
    const store = openSqliteStore({ folder })
    store.apply(
      ids.map((id, index) => ({ kind: 'transaction', id, height: 1 as Height, index, receipt: Buffer.of(1) })),
    )
    store.commit()
    store.close()
    return join(folder, 'node.db')
  }

  test.each(['a leaf', 'an interior page'])(
    '[HI3] a flipped bit of an id in %s makes no transaction absent',
    (page) => {
      const [file, random] = [stored(), new Random(seedOr(7))]
      const bytes = readFileSync(file)
      const isInterior = (at: number) => bytes[at - (at % PAGE_BYTES)] === INTERIOR_OF_INDEX
      const places = ids.flatMap((id) => placesOf(bytes, id)).filter((at) => isInterior(at) === (page !== 'a leaf'))
      let refusals = 0
      for (let round = 0; round < times(300, 12); round++) {
        // Only a bit of the first two bytes changes the order.
        const at = random.pick(places) + random.integer(round % 3 === 0 ? 32 : 2)
        writeFileSync(file, flipped(bytes, at, random.integer(8)))
        using database = new DatabaseSync(file)
        const { transaction, checkAbsent } = chainTables(database)
        const answers = ids.map((id) => unlessRefused(() => transaction(id)?.index ?? checkAbsent!(id)))
        expect(
          answers.filter((answer, index) => answer !== index && answer !== REFUSED),
          `byte ${at}`,
        ).toEqual([])
        if (answers.includes(REFUSED)) refusals += 1
      }
      expect(refusals).toBeGreaterThan(0)
    },
  )

  test('[HI3] an id that differs from a stored one in one digit is absent, and no damage', () => {
    using database = new DatabaseSync(stored())
    const { transaction, checkAbsent } = chainTables(database)
    const near = ids.map((id, at) => id.slice(0, at % 64) + (id[at % 64] === '0' ? '1' : '0') + id.slice((at % 64) + 1))
    expect(near.filter((id) => transaction(id as Hash) ?? checkAbsent!(id as Hash))).toEqual([])
  })
})

test.each<readonly [string, Flip, number]>([
  ['nothing in a whole state', () => '', 0],
  ['a changed value', inColumn('state', 'value', ORDER), 1],
  ['a changed key', inColumn('state', 'key', ORDER), 1],
  ['a changed entry of the chain', inColumn('state', 'value', "key = 'sys/votes'"), 1],
  ['a changed bucket', inColumn('buckets', 'leaves'), 1],
])('[HI3] a pass of the scan finds %s', async (_, flip, found) => {
  useLimits({ scanSliceMs: 60_000 })
  const { folder, origin } = await storedNode()
  flip(folder, new Random(seedOr(7)))
  const [store, failed] = [openSqliteStore({ folder }), vi.fn()]
  const chain = loadChain(hash, origin, store)
  scanState({ store, state: () => ({ chain }), job: (_: unknown, pass: () => void) => pass() } as never, failed)
  store.close()
  expect(failed.mock.calls.map(([error]) => error.code)).toEqual(Array(found).fill('STORAGE_DAMAGED'))
})

test('[HI3] the scan goes on after a page that cannot be read, and finds damage behind it', async () => {
  useLimits({ scanSliceMs: 60_000 })
  const { folder, origin } = await storedNode()
  inColumn('state', 'value', "key = 'sys/votes'")(folder, new Random(seedOr(7)))
  const [store, failed, log] = [openSqliteStore({ folder }), vi.fn(), { warn: vi.fn() }]
  const chain = loadChain(hash, origin, store)
  const statesBetween: SqliteStore['statesBetween'] = (after, ...rest) => {
    if (after === '') throw new Error('the first page is unreadable')
    return store.statesBetween(after, ...rest)
  }
  const job = (_: unknown, pass: () => void) => [pass(), pass()]
  scanState(
    {
      store: Object.create(store, { statesBetween: { value: statesBetween } }),
      state: () => ({ chain }),
      log,
      job,
    } as never,
    failed,
  )
  store.close()
  expect(failed.mock.calls.map(([error]) => error.code)).toEqual([undefined, 'STORAGE_DAMAGED'])
  expect(log.warn.mock.calls).toEqual([[{ event: 'scan-failed' }, expect.stringContaining('unreadable')]])
})
