/** Retention on a real database, judged by `baton verify`. */
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { decidedHeader } from '@baton/shared/core/chain/proofs/decided-header'
import { firstBlock, readHistoryPlace } from '@baton/shared/core/chain/state/first-block'
import { loadChain } from '@baton/shared/core/chain/state/stored-chain'
import { beforeEach, expect, test } from 'vitest'
import { openHeader } from '../../../node-runtime/src/api/open-header.ts'
import { trustWith } from '../../../node-runtime/src/client/proof-file.ts'
import { compactDatabase } from '../../../node-runtime/src/daemon/store/compact-database.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { verifyFolder } from '../../../node-runtime/src/operator/backup/verify-folder.ts'
import { useLimits } from '../../support/limits.ts'
import { OUTSIDER } from '../../support/samples/fixed-network.ts'
import { signedGenesis } from '../../support/samples/signed-chain.ts'
import { fetchHistory } from '../daemon/snapshots/donor.ts'
import { SignedConsortium } from '../members/signed-consortium.ts'
import { afterKill, changingChain, dropSome, freshFolder } from './long-chain.ts'

const SLOWLY = { timeout: 120_000 }
const genesis = await signedGenesis(4)
const verify = (folder: string) => verifyFolder(folder, { genesis, progress() {} })

beforeEach(() => useLimits({ blocksKept: 2, droppedBlocks: 5 }))

test('[RT2] after each step, a killed node has a folder that verifies from genesis', SLOWLY, async () => {
  const { network, folder } = await changingChain(genesis)
  const { store, chain } = network
  for (const excessBytes of [1, 1, 1, 1e9, 1e9, 1e9, 1e9]) {
    expect(dropSome(store, chain, { excessBytes })).toBeGreaterThan(0)
    const lacks = { from: 1, to: firstBlock(store) - 1 }
    expect(await verify(afterKill(folder))).toMatchObject({ height: 25, changes: 7, lacks })
  }
  store.flush()
  expect([firstBlock(store), store.block(21 as Height)]).toEqual([24, null])
  expect(loadChain(sha256, network.origin, store).members).toEqual(chain.members)
  const { trust } = await trustWith(genesis, network.notices)
  expect((await openHeader(trust, decidedHeader(sha256, store, chain.tip.height)!)).hash).toBe(chain.tip.hash)
})

test('[RT5] a fetch undoes no retention, and gets all blocks back without one', SLOWLY, async () => {
  const { network, folder } = await changingChain(genesis)
  const { chain, origin, notices: changes } = network
  const donor = {
    folder,
    store: network.store,
    chain,
    origin,
    changes,
    trust: (await trustWith(genesis, changes)).trust,
  }
  const own = afterKill(folder)
  let store = openSqliteStore({ folder: own })
  while (dropSome(store, chain, { excessBytes: 1e9 }) > 0);
  store.flush()
  await fetchHistory(donor, store, { retention: { keepMs: 1 } })
  expect(readHistoryPlace(store)).toMatchObject({ next: 1, end: 24 })

  // The retention is set again while a part has arrived.
  useLimits({ blockRange: 7 })
  await fetchHistory(donor, store, {}, () => readHistoryPlace(store)!.next > 14)
  while (dropSome(store, chain, { keepMs: 1 }) > 0) expect((await verify(afterKill(own))).lacks?.to).toBe(23)
  store.close()
  expect(await verify(own)).toMatchObject({ blocks: 4, lacks: { from: 1, to: 23 } })

  store = openSqliteStore({ folder: own })
  await fetchHistory(donor, store)
  store.commit()
  store.close()
  expect(await verify(own)).toMatchObject({ blocks: 25, lacks: null })
})

test('[RT1] the file stops growing, and a compaction gives its room back', SLOWLY, async () => {
  const folder = freshFolder()
  const network = new SignedConsortium(genesis, folder)
  async function write(blocks: number, keepMs: number): Promise<number> {
    for (let block = 0; block < blocks; block++) {
      await network.decide(
        await network.transaction(OUTSIDER, { kind: 'put', key: 'report', value: 'x'.repeat(30_000) }),
      )
      dropSome(network.store, network.chain, { keepMs })
    }
    const { usedBytes, reusableBytes } = network.store.space()
    return usedBytes + reusableBytes
  }
  const full = await write(24, 20_000)
  expect(await write(20, 20_000)).toBeLessThan(1.1 * full)
  await write(6, 1)
  await network.decide()
  network.store.commit()
  expect(() => compactDatabase(folder)).toThrow(expect.objectContaining({ code: 'DATA_FOLDER_IN_USE' }))
  network.store.close()
  expect(compactDatabase(folder).after).toBeLessThan(0.5 * full)
  openSqliteStore({ folder }).close()
  expect(await verify(folder)).toMatchObject({ height: 51 })
})
