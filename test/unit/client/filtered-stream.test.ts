import type { Hash } from '@baton/shared/base/ids'
import { afterAll, expect, test } from 'vitest'
import type { Search } from '../../../node-runtime/src/api/node-service.ts'
import { KnownNetwork } from '../../../node-runtime/src/client/known-network.ts'
import { verifyProof } from '../../../node-runtime/src/client/proof.ts'
import { BUYER, HEIR, type Json, provingNode, SELLER, sellInvoice } from './proving-node.ts'

const node = await provingNode()
afterAll(() => node.stop())
const ids = await sellInvoice(node)
const BLOCKS = 6

function firstBlocks(filter: Search | undefined): Promise<Json[]> {
  return node.read(
    async (client) => {
      const blocks = []
      for await (const block of client.subscribe({ from: 1, filter })) if (blocks.push(block) === BLOCKS) break
      return blocks
    },
    { urls: [node.url] },
  )
}

test('[API30] subscribers with different filters each get every block, with what a search finds in it, and its proof', async () => {
  const filters = [
    { account: SELLER.publicKey },
    { account: HEIR.publicKey },
    { sender: BUYER.publicKey },
    { key: 'invoice/10' },
    { writers: 'invoice/1' },
    { event: 'none' },
  ]
  const [whole, ...filtered] = await Promise.all([undefined, ...filters].map(firstBlocks))
  const { trust } = new KnownNetwork(node.genesis, [])
  const shown: Hash[][] = []
  for (const [at, blocks] of filtered.entries()) {
    expect(blocks.map(({ hash }) => hash)).toEqual(whole!.map(({ hash }) => hash))
    expect(blocks.flatMap(Object.keys)).not.toContain('transactions')
    const executed = blocks.flatMap(({ executed, evidence }) => executed.map((one: Json) => ({ ...one, evidence })))
    for (const one of executed) expect((await verifyProof(trust!, one.id, one)).receipt).toEqual(one.receipt)
    const { transactions } = await node.read((client) => client.transactions(filters[at]!))
    shown.push(executed.map(({ id }) => id))
    expect(shown[at]).toEqual(transactions.map(({ id }) => id).toReversed())
  }
  // The approval names only its proposal.
  expect(shown[0]).toContain(ids.approval)
  expect(shown[1]).not.toContain(ids.approval)
  expect(whole!.flatMap(({ executed }) => executed)).toHaveLength(10)
})

test('[API17, API30] two filters, or a mistyped one, are refused', async () => {
  for (const filter of [{ key: 'a', event: 'b' }, { account: 'baton1' }, { key: 'a', limit: 1 }, {}]) {
    await expect(firstBlocks(filter as Search)).rejects.toMatchObject({
      code: 'BAD_REQUEST',
      details: { field: expect.stringContaining('filter') },
    })
  }
  for (const query of ['key=a&event=b', 'account=baton1'])
    expect((await fetch(`http://${node.url}/v1/blocks/stream?${query}`)).status).toBe(400)
})
