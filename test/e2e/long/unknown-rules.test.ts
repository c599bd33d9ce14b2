import { KNOWN_RULES } from '@baton/shared/core/chain/execution/rules-votes'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { loadKey, type Signer, signPut } from '../../../node-runtime/src/client/index.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

const PROGRAM_OLD = 'exit status 78'
/** Enough blocks for every node to show its alert before the end. */
const AHEAD = 60

let network: E2eNetwork
beforeAll(async () => {
  network = await E2eNetwork.start({ clusters: [2, 1], preset: 'wan' })
})
afterAll(() => network?.stop())

async function put(client: BatonClient, signer: Signer, key: string, value: string): Promise<void> {
  const { bytes } = await signPut(signer, { key, value })
  expect((await client.submit(bytes)).receipt.ok).toBe(true)
}

test('[LE19] a node says that its program will be too old, ends before the first height with new rules, and stays down', async () => {
  const client = network.client()
  const { height } = await client.status()
  const from = height + AHEAD
  const owners = await Promise.all(
    network.files.owners.map(async ({ cluster, keyFile }) => {
      return { cluster, signer: { network: network.files.genesis.network, pair: await loadKey(keyFile) } }
    }),
  )
  for (const { cluster, signer } of owners)
    await put(client, signer, `rules/${KNOWN_RULES + 1}/${cluster}`, String(from))
  const nodes = network.files.nodes.map(({ node }) => node)
  for (const node of nodes) {
    const health = await waitFor(`the alert of ${node}`, 20_000, async () => {
      const said = await network.client([node]).health()
      return said.warnings?.some(({ code }) => code === 'program-old') ? said : undefined
    })
    expect(health).toMatchObject({ healthy: true })
    expect(health.warnings).toMatchObject([{ why: expect.stringContaining(`from height ${from} on`) }])
  }

  const urls = network.files.nodes.map(({ apiAddress }) => apiAddress)
  const last = new BatonClient({ urls, attemptMs: 2_000, retryForMs: 2_000 })
  const { signer } = owners[0]!
  let blocks = 0
  await expect(
    (async () => {
      for (; blocks <= AHEAD; blocks++) await put(last, signer, 'count', String(blocks))
    })(),
  ).rejects.toMatchObject({ code: expect.stringMatching(/^(UNREACHABLE|NOT_MASTER|NOT_HELD)$/) })
  await last.close()
  for (const node of nodes) expect(await network.ended(node)).toBe(PROGRAM_OLD)
  const end = network.events('c1-n1').findLast(({ event }) => event === 'fail-stop')
  expect(end).toMatchObject({ code: 'RULES_UNKNOWN', msg: expect.stringMatching(/install the newest Baton/) })

  network.start('c1-n1')
  expect(await network.ended('c1-n1')).toBe(PROGRAM_OLD)
  expect(network.logOf('c1-n1').slice(-2_000)).toContain('RULES_UNKNOWN')
})
