/** A network votes for version 4 while one bucket is too full. In the middle of the change of the tree, its state is loaded, taken and verified. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { decodeCanonical, encodeCanonical } from '@baton/shared/base/codec/cbor'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { isBranch } from '@baton/shared/core/chain/state/branch'
import { loadChain } from '@baton/shared/core/chain/state/stored-chain'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import { afterAll, expect, test } from 'vitest'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { adoptStateFile } from '../../../node-runtime/src/daemon/store/state-file.ts'
import { takeBackup } from '../../../node-runtime/src/operator/backup/take-backup.ts'
import { verifyFolder } from '../../../node-runtime/src/operator/backup/verify-folder.ts'
import { CROWD } from '../../support/reference-tree.ts'
import { OUTSIDER } from '../../support/samples/fixed-network.ts'
import { CLUSTERS, ownerOf, signedGenesis } from '../../support/samples/signed-chain.ts'
import { type Alter, takeState } from '../daemon/snapshots/donor.ts'
import { SignedConsortium } from '../members/signed-consortium.ts'

const VERSION_4 = 4
const root = mkdtempSync(join(tmpdir(), 'baton-split-'))
const fresh = () => mkdtempSync(join(root, 'f'))
const genesis = await signedGenesis(3)
const folder = fresh()
const source = new SignedConsortium(genesis, folder)
afterAll(() => {
  source.store.close()
  rmSync(root, { recursive: true })
})

const votes = CLUSTERS.map(async (cluster) =>
  source.transaction(await ownerOf(cluster), { kind: 'put', key: `rules/4/${cluster}`, value: String(VERSION_4) }),
)
const crowd = CROWD.slice(1).map((key) => source.transaction(OUTSIDER, { kind: 'put', key, value: key }))
await source.decide(...(await Promise.all([...votes, ...crowd])))
const branches: boolean[] = []
for (let height = 2; height <= VERSION_4; height++) {
  await source.decide()
  branches.push(isBranch(source.store.bucketLeaves(0)!))
}
await source.put(CROWD[0]!)
await source.decide()
source.store.commit()

const donor = { ...source, folder, trust: new NoticeBook(genesis).trust, changes: [] }
const verify = (checked: string, execute = false) => verifyFolder(checked, { genesis, execute, progress: () => {} })

test('[LE51] the bucket splits at the agreed height, in an empty block, and a restart finds the same tree', () => {
  expect(branches).toEqual([false, false, true])
  const crashed = fresh()
  cpSync(folder, crashed, { recursive: true })
  const store = openSqliteStore({ folder: crashed })
  expect(loadChain(sha256, source.origin, store).tip).toEqual(source.chain.tip)
  store.close()
})

test('[LE20] a state with branches is taken whole', async () => {
  const { own, outcome } = await takeState(donor, fresh())
  expect(outcome).toBe('taken')
  adoptStateFile(own)
  const store = openSqliteStore({ folder: own })
  expect(loadChain(sha256, source.origin, store).tip.parts.state).toBe(source.chain.tip.parts.state)
  store.close()
  expect((await verify(own)).entries).toBeGreaterThan(CROWD.length)
})

type Row = readonly [number, Uint8Array]

test.each<[string, (rows: Row[]) => Row[], RegExp]>([
  ['leaves out a bucket below a branch', (rows) => rows.slice(0, -1), /has left out at least 1 buckets/],
  ['leaves out the branch', (rows) => rows.slice(1), /is not part of the certified state/],
  [
    'sends an empty bucket in place of a full one',
    ([first, ...rest]) => [first!, [1, new Uint8Array(0)], ...rest.slice(1)],
    /bucket 1 is not part of the certified state/,
  ],
])('[LE20] a peer that %s gives no state', async (_, change, why) => {
  const alter: Alter = (page, of) => {
    const decoded = decodeCanonical(page.page)
    if (of.t !== 'wantState' || of.page !== 'leaves' || !decoded.ok) return page
    return { ...page, page: encodeCanonical([change((decoded.value as [Row[]])[0])]) }
  }
  expect((await takeState(donor, fresh(), alter)).outcome).toMatch(why)
})

test('[BK3] a backup with branches verifies, also by execution; a row below a branch cannot be changed, removed or added', async () => {
  const backup = join(fresh(), 'backup')
  await takeBackup(folder, backup, () => {}, false)
  expect(await verify(backup, true)).toMatchObject({ stateProof: { kind: 'execution' } })
  const last = 'WHERE bucket = (SELECT max(bucket) FROM buckets)'
  for (const change of [
    `UPDATE buckets SET leaves = zeroblob(64) ${last}`,
    `UPDATE buckets SET hash = zeroblob(32) ${last}`,
    `DELETE FROM buckets ${last}`,
    `INSERT INTO buckets SELECT bucket + 16, hash, leaves FROM buckets ${last}`,
  ]) {
    const copy = fresh()
    cpSync(backup, copy, { recursive: true })
    {
      using database = new DatabaseSync(join(copy, 'node.db'))
      database.exec(change)
    }
    await expect(verify(copy), change).rejects.toThrow(/buckets? .*of the state tree/)
  }
})
