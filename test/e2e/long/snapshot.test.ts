import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { signPut } from '../../../node-runtime/src/client/sign.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { FAR_AHEAD, lengthen } from '../../support/e2e/longer-chain.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { verifiedFolder } from '../../support/e2e/verified-folder.ts'

const REBUILT = 'c1-n3'
let network: E2eNetwork
let last: SignedTransaction

beforeAll(async () => {
  network = await E2eNetwork.start({ clusters: [3, 1, 1, 1], preset: 'metro' })
  const signer = { network: network.files.genesis.network, pair: await generateKeyPair() }
  await network.client().submit((await signPut(signer, { key: 'first', value: '' })).bytes)
  // The answer comes when the decision is held. The block is in a node's chain only when its status shows the height.
  await waitFor('the first block', 10_000, async () => (await network.status(REBUILT))?.height || undefined)
  for (const { files } of network.nodes) await network.node(files.node).kill()
  last = await lengthen(network.files.genesis, network.files.nodes, { blocks: FAR_AHEAD, records: 4 })
})
afterAll(() => network?.stop())

test('[LE20] a node without data takes the state from a peer, is electable soon, and refuses repeats of transactions that it has never seen', async () => {
  const { dataFolder } = network.node(REBUILT).files
  rmSync(join(dataFolder, 'node.db'))
  for (const { files } of network.nodes) network.start(files.node)
  await network.whole()
  const taken = await waitFor('the state', 30_000, () =>
    network.events(REBUILT).find(({ event }) => event === 'state-taken'),
  )
  expect(taken).toMatchObject({ height: expect.any(Number) })
  const status = await network.status(REBUILT)
  expect(status).toMatchObject({ resync: null, electable: true })
  expect(status!.height).toBeGreaterThan(FAR_AHEAD)
  const client = network.client([REBUILT])
  const { value, height } = await client.query('record/import/2000/3')
  expect(value).toMatchObject({ version: 1 })
  expect(height).toBeGreaterThan(FAR_AHEAD)
  // The master of its cluster knows the result.
  expect(await client.submit(last.bytes)).toMatchObject({ id: last.id, receipt: { ok: true } })
})

test('[LE20] then it fetches the earlier blocks, and can prove them from genesis', async () => {
  await waitFor('the earlier blocks', 60_000, () =>
    network.events(REBUILT).find(({ event }) => event === 'history-complete'),
  )
  const { apiAddress } = network.node(REBUILT).files
  const client = new BatonClient({ urls: [apiAddress], genesis: network.files.genesis })
  try {
    for (const height of [1, 1_000, FAR_AHEAD]) {
      expect(await client.provenBlock(height)).toMatchObject({ height })
    }
    const { evidence, executed } = (await client.block(3)) as { evidence: object; executed: readonly object[] }
    expect(evidence).not.toBeNull()
    expect(executed).toHaveLength(1)
  } finally {
    await client.close()
  }
})

test('[BK3] its folder verifies with all blocks', async () => {
  const { blocks, height } = await verifiedFolder(network, REBUILT)
  expect(blocks).toBe(height)
})
