/** A subscriber gets the chain exactly, whatever happens to the real nodes that it reads from. */
import { appendFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { SteadyLoad } from '../../support/e2e/load.ts'
import { FAR_AHEAD, type Longer, lengthen } from '../../support/e2e/longer-chain.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { Wiring } from '../../support/e2e/wiring.ts'

const WITNESS = 'c3-n1'
const wiring = new Wiring()
let network: E2eNetwork

beforeAll(async () => {
  network = await E2eNetwork.start({
    clusters: [2, 2, 1, 1],
    preset: 'metro',
    policy: { settleTimeMs: 1, switchesPerHour: 100 },
    prepare: (files) => wiring.betweenNodes(files),
    release: () => wiring.close(),
  })
})
afterAll(() => network?.stop())

/** Reads from the first of these nodes, as long as that works. */
function follow(nodes: readonly string[], from: number) {
  const urls = nodes.map((node) => network.node(node).files.apiAddress)
  const client = new BatonClient({ urls, attemptMs: 3_000, retryForMs: 60_000 })
  const seen: { height: number; hash: string }[] = []
  const ids: string[] = []
  let failure: unknown = null
  const read = async () => {
    for await (const { height, hash, executed } of client.subscribe({ from })) {
      seen.push({ height, hash })
      ids.push(...executed.map(({ id }) => id))
    }
  }
  const done = read().catch((error: unknown) => (failure = error))
  onTestFinished(async () => void (await Promise.all([client.close(), done])))
  const reaches = (height: number) =>
    waitFor(`block ${height}`, 90_000, () => {
      if (failure !== null) throw failure
      return seen.length > height - from
    })
  return {
    ids,
    /** Waits for a block that does not exist yet. */
    goesOn: async () => reaches((await network.client([WITNESS]).status()).height + 3),
    async hasExactly(to: number) {
      await reaches(to)
      const chain: typeof seen = []
      const witness = network.client([WITNESS])
      for (let next: number | null = from; next !== null;) {
        const page = await witness.blocks({ from: next, to })
        chain.push(...page.blocks.map(({ height, hash }) => ({ height, hash })))
        next = page.next
      }
      expect(seen.slice(0, chain.length)).toEqual(chain)
    },
  }
}

async function roles(cluster: string) {
  await network.whole()
  const { name: master, epoch } = await network.master(cluster)
  return { master, epoch, standby: `${cluster}-${master.endsWith('n1') ? 'n2' : 'n1'}` }
}

const FAULTS = {
  'is killed': { strike: (node: string) => network.node(node).kill(), mend: (node: string) => network.start(node) },
  freezes: { strike: (node: string) => network.node(node).freeze(), mend: (node: string) => network.node(node).thaw() },
  'is cut off and still answers': { strike: (node: string) => wiring.cut(node), mend: () => wiring.mend() },
  'is stopped': {
    async strike(node: string) {
      network.signal(node, 'SIGTERM')
      expect(await network.ended(node)).toBe('exit status 0')
    },
    mend: (node: string) => network.start(node),
  },
}

test.each(Object.entries(FAULTS))('[API24] no block is missed or repeated when the master %s', async (_, fault) => {
  const { master, standby, epoch } = await roles('c1')
  const load = await SteadyLoad.start(network, { perSecond: 20, nodes: [WITNESS] })
  const subscriber = follow([master, standby], 1)
  await subscriber.goesOn()
  await fault.strike(master)
  await network.master('c1', epoch + 1)
  await subscriber.goesOn()
  await load.stop()
  await fault.mend(master)
  await network.whole()
  await subscriber.hasExactly(await network.agreed())
  expect(new Set(subscriber.ids).size).toBe(subscriber.ids.length)
  expect(subscriber.ids).toEqual(expect.arrayContaining(load.acknowledged.map(({ id }) => id)))
})

/** Lengthens the chain while all nodes are stopped. Returns its height. */
async function restartLonger(by: Longer, meanwhile = () => {}): Promise<number> {
  await network.agreed()
  for (const node of network.nodes) await node.kill()
  await lengthen(network.files.genesis, network.files.nodes, by)
  meanwhile()
  for (const { files } of network.nodes) network.start(files.node)
  await network.whole()
  return network.agreed()
}

test('[API19, API24] a block of nearly the largest size arrives whole, after a restart of all nodes', async () => {
  const client = network.client([WITNESS])
  const subscriber = follow(['c1-n1'], (await client.status()).height + 1)
  const pair = await generateKeyPair()
  // In JSON each of these characters takes six.
  const put = (key: string) => ({ kind: 'put', key, value: `${'\u0001'.repeat(32_000)}发票` }) as const
  const more: SignedTransaction[] = []
  for (let at = 0; at < 64; at++) {
    const signed = decodeSigned(sha256, (await client.sign(pair, [put(`a${at}`), put(`b${at}`)])).bytes)
    more.push(signed.ok ? signed.value : expect.fail(signed.why))
  }
  await subscriber.hasExactly(await restartLonger({ blocks: 1, records: 1, more }))
  expect(subscriber.ids.slice(-more.length)).toEqual(more.map(({ id }) => id))
})

test('[API24] a node without earlier blocks serves the later ones, and another node the earlier ones', async () => {
  const { standby: rebuilt } = await roles('c2')
  const { dataFolder, configFile } = network.node(rebuilt).files
  const tip = await restartLonger({ blocks: FAR_AHEAD, records: 1 }, () => {
    rmSync(join(dataFolder, 'node.db'))
    appendFileSync(configFile, '\n[history]\nfetch = false\n')
  })

  await expect(network.client([rebuilt]).subscribe({ from: 1 }).next()).rejects.toMatchObject({ code: 'NOT_HERE' })
  const [whole, later] = [follow([rebuilt, WITNESS], 1), follow([rebuilt], tip + 1)]
  const { height } = await network
    .client([WITNESS])
    .execute(await generateKeyPair(), { kind: 'put', key: 'k', value: '' })
  await whole.hasExactly(height)
  await later.hasExactly(height)
})
