/** One bit flips in the folder of a stopped node. Each answer is then the same as before, or a refusal. */

import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { sha256 as hash } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import { finish } from '@baton/shared/base/long-work'
import { answerYielding } from '@baton/shared/core/chain/proofs/queries'
import { loadChain } from '@baton/shared/core/chain/state/stored-chain'
import { expect, test, vi } from 'vitest'
import { chainService } from '../../../../node-runtime/src/daemon/chain/api-thread/chain-service.ts'
import { scanState } from '../../../../node-runtime/src/daemon/chain/snapshots/state-scan.ts'
import { checkedAdmission } from '../../../../node-runtime/src/daemon/chain/transactions/checked-admission.ts'
import { openSqliteStore, type SqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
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
    const admit = checkedAdmission({
      hash,
      reader,
      application,
      state: () => ({ chain, results: { damage: null } }) as never,
    })
    asked('log', () => entries.slice(0, 2))
    for (const path of paths) asked(path, () => finish(answerYielding(chain, path, { hash, reader, application })))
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
    const typed = typeof value === 'number' ? value ^ bytes[0]! ^ changed[0]! : changed
    database
      .prepare(`UPDATE OR IGNORE ${table} SET ${column} = ? WHERE rowid = ?`)
      .run(typeof value === 'string' ? String(changed) : typed, row!)
    return `row ${row}, byte ${at}`
  }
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

const COLUMNS = {
  state: ['key', 'value'],
  buckets: ['bucket', 'hash', 'leaves'],
  transactions: ['id', 'height', 'position', 'receipt'],
  blocks: ['height', 'hash', 'result', 'certificate', 'bytes'],
  log: ['position', 'epoch', 'hash', 'body'],
}

/** What no hash shows: a transaction whose id has changed seems not to exist, and so does a row of the history of tokens, which the evidence needs. */
const [LOST_ID, LOST_TOKENS] = [/^null$|"kind":"new"|"path":"version\/[^}]*"value":null/, /"evidence":null/]
const UNCHECKED: Record<string, readonly RegExp[]> = {
  'transactions.id': [LOST_ID],
  'state.key': [LOST_TOKENS],
  'the file of the database': [LOST_ID, LOST_TOKENS],
}

test.each<[string, Flip]>([
  ...Object.entries(COLUMNS).flatMap(([table, columns]) =>
    columns.map((column): [string, Flip] => [`${table}.${column}`, inColumn(table, column)]),
  ),
  ['a record', inColumn('state', 'value', ORDER)],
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
      if (answer !== right.get(name) && !UNCHECKED[kind]?.some((limit) => limit.test(answer)))
        wrong.push(`${place}: ${name}: ${answer.slice(0, 100)} … ${answer.slice(-100)}`)
  }
  expect(wrong).toEqual([])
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
