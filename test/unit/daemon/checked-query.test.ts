/** How often a query for an earlier version of a record reads the rest of its block from a real store. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash } from '@baton/shared/base/ids'
import { finish } from '@baton/shared/base/long-work'
import { expect, onTestFinished, test } from 'vitest'
import { checkedQuery } from '../../../node-runtime/src/daemon/chain/verification/checked-query.ts'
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

  /** Writes these records in one block. */
  async function block(...keys: string[]): Promise<Version[]> {
    const signed = await Promise.all(keys.map((key) => network.transaction(OUTSIDER, { kind: 'put', key, value: key })))
    await network.decide(...signed)
    return signed.map(({ id }, at) => ({ id, key: keys[at]! }))
  }

  /** As at the start of a node. The function asks for a version, and returns the other transactions that were read for it. */
  function start(): (version: Version) => Hash[] {
    let read: Hash[] = []
    function transaction(id: Hash) {
      read.push(id)
      return store.transaction(id)
    }
    const query = checkedQuery(sha256, Object.create(store, { transaction: { value: transaction } }))
    return ({ id, key }) => {
      read = []
      expect(finish(query(network.chain, origin.application, `version/${id}/${key}`)).value).toMatchObject({
        value: key,
      })
      return read.filter((other) => other !== id)
    }
  }
  return { block, start }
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
