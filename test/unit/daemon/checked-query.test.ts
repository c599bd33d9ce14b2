/** How often a query for an earlier version of a record reads the rest of its block from a real store. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash, Instant } from '@baton/shared/base/ids'
import { finish } from '@baton/shared/base/long-work'
import { encodeReceipt } from '@baton/shared/core/chain/codec/receipt'
import { expect, onTestFinished, test } from 'vitest'
import { checkedQuery } from '../../../node-runtime/src/daemon/chain/verification/checked-query.ts'
import { StoredReceipts } from '../../../node-runtime/src/daemon/chain/verification/stored-receipts.ts'
import { OUTSIDER } from '../../support/samples/fixed-network.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'
import { chainIn } from '../copies/stored.ts'

interface Version {
  readonly id: Hash
  readonly key: string
}

async function storedChain() {
  const network = await chainIn(temporaryFolder())
  const { store, origin } = network
  onTestFinished(() => store.close())
  const clock = { ms: 0 }
  let receipts: StoredReceipts | undefined

  /** Writes these records in one block. */
  async function block(...keys: string[]): Promise<Version[]> {
    const signed = await Promise.all(keys.map((key) => network.transaction(OUTSIDER, { kind: 'put', key, value: key })))
    await network.decide(...signed)
    receipts?.executed(store.tip())
    return signed.map(({ id }, at) => ({ id, key: keys[at]! }))
  }

  /** As at the start of a node. The function asks for a version, and returns the other transactions that were read for it. */
  function start(): (version: Version) => Hash[] {
    let read: Hash[] = []
    function transaction(id: Hash) {
      read.push(id)
      return store.transaction(id)
    }
    const reader = Object.create(store, { transaction: { value: transaction } })
    receipts = new StoredReceipts(sha256, reader, () => clock.ms as Instant)
    const query = checkedQuery(sha256, reader, receipts)
    return ({ id, key }) => {
      read = []
      expect(finish(query(network.chain, origin.application, `version/${id}/${key}`)).value).toMatchObject({
        value: key,
      })
      return read.filter((other) => other !== id)
    }
  }

  /** The receipt keeps its id and its place, so only its block shows the change. */
  function changeReceipt({ id }: Version): void {
    const { height, index } = store.transaction(id)!
    const receipt = encodeReceipt({ id, height, index, ok: true, data: { version: 7 } })
    store.replace([{ kind: 'transaction', id, height, index, receipt }])
    store.flush()
  }
  return { block, start, changeReceipt, clock }
}

test('[HI3] repeated queries for versions in one block read its other transactions only once', async () => {
  const { block, start } = await storedChain()
  const [a, b, c] = await block('a', 'b', 'c')
  const othersReadFor = start()
  expect([a!, a!, b!, c!].map(othersReadFor)).toEqual([[b!.id, c!.id], [], [], []])
})

test('[HI3] a query for a version reads the other transactions of a block from before the start, and none of a block executed since', async () => {
  const { block, start } = await storedChain()
  const [earlier, beside] = await block('a', 'b')
  const othersReadFor = start()
  const [later] = await block('c', 'd')
  expect(othersReadFor(later!)).toEqual([])
  expect(othersReadFor(earlier!)).toEqual([beside!.id])
})

test('[HI3] queries that alternate between two blocks check each only once', async () => {
  const { block, start } = await storedChain()
  const [[a, b], [c, d]] = [await block('a', 'b'), await block('c', 'd')]
  expect([a!, c!, a!, c!].map(start())).toEqual([[b!.id], [d!.id], [], []])
})

test.each(['checked', 'executed'])(
  '[HI3] on an idle chain, a changed receipt is STORAGE_DAMAGED 30 s after the node has %s its block, however often it is read',
  async (how) => {
    const { block, start, changeReceipt, clock } = await storedChain()
    const [earlier] = await block('a')
    const ask = start()
    const version = how === 'checked' ? earlier! : (await block('b'))[0]!
    ask(version)
    changeReceipt(version)
    clock.ms = 29_999
    ask(version)
    clock.ms = 30_000
    for (const _ of ['first', 'again'])
      expect(() => ask(version)).toThrow(expect.objectContaining({ code: 'STORAGE_DAMAGED' }))
  },
)
