/** Four members of a CometBFT chain, each a cluster of two nodes, lose masters, engines and a site while clients write. */
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { CometbftChain, killEngine } from '../../../node-runtime/src/local-network/cometbft/chain.ts'
import { SignedPlaces } from '../../../node-runtime/src/local-network/cometbft/signatures.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

const MEMBERS = ['c1', 'c2', 'c3', 'c4'] as const
const WRITE_MS = 100
const FROZEN_MS = 3_000

let network: E2eNetwork
let chain: CometbftChain
let writes: NodeJS.Timeout | undefined

beforeAll(async () => {
  network = await E2eNetwork.start({
    clusters: [2, 2, 2, 2],
    preset: 'metro',
    release: () => chain?.stop(),
    async prepare(files) {
      const nodesOf = (member: string) =>
        files.nodes.filter(({ cluster }) => cluster === member).map(({ node }) => node)
      const validators = Object.fromEntries(MEMBERS.map((member) => [member, nodesOf(member)]))
      chain = await CometbftChain.create(join(files.folder, 'chain'), validators)
      for (const node of files.nodes) chain.giveTo(node)
    },
  })
})
afterAll(async () => {
  clearInterval(writes)
  await network?.stop()
})

/** A node that runs and is not master. */
function standbyOf(member: string, master: string): string {
  return network.nodes.find(({ files }) => files.cluster === member && files.node !== master)!.files.node
}

test('[SG1, SG2, SG4] the chain survives the loss of masters, engines and a site, and no member signs twice', {
  timeout: 600_000,
}, async () => {
  await chain.reaches('c1-n1', 5)
  await chain.allVote('c1-n1')
  let written = 0
  const write = () => {
    written += 1
    void fetch(`${chain.home('c4-n1').rpc}/broadcast_tx_async?tx="key${written}=value"`).catch(() => undefined)
  }
  writes = setInterval(write, WRITE_MS)

  // A master dies, and its engine with it.
  const killed = await network.master('c1')
  await network.node(killed.name).kill()
  killEngine(network.node(killed.name).files.dataFolder)
  await network.master('c1', killed.epoch + 1)
  await chain.allVote(standbyOf('c1', killed.name))
  network.start(killed.name)

  // A frozen master wakes up beside its successor.
  const frozen = await network.master('c2')
  network.node(frozen.name).freeze()
  await network.master('c2', frozen.epoch + 1)
  await new Promise((later) => setTimeout(later, FROZEN_MS))
  network.node(frozen.name).thaw()
  await chain.allVote(standbyOf('c2', frozen.name))
  await network.whole()

  // An engine dies, and is started again.
  const wounded = await network.master('c3')
  killEngine(network.node(wounded.name).files.dataFolder)
  await network.master('c3', wounded.epoch + 1)
  await chain.allVote(standbyOf('c3', wounded.name))
  await network.whole()

  // A site is lost.
  const lost = network.nodes.filter(({ files }) => files.site === 'x')
  await Promise.all(lost.map((node) => node.kill()))
  for (const { files } of lost) killEngine(files.dataFolder)
  for (const member of MEMBERS) await network.master(member)
  const left = network.nodes.find(({ files }) => files.site === 'y')!.files.node
  await chain.allVote(left)
  for (const { files } of lost) network.start(files.node)
  await network.whole()
  await chain.allVote(left)

  const height = await chain.height(left)
  expect(await chain.evidence(left, height)).toEqual([])
  await Promise.all(network.nodes.map((node) => node.kill()))
  for (const member of MEMBERS) {
    const folders = network.nodes.filter(({ files }) => files.cluster === member).map(({ files }) => files.dataFolder)
    const signed = new SignedPlaces(member, folders)
    signed.look()
    expect(signed.twice).toEqual([])
    expect(signed.seen).toBeGreaterThan(10)
  }
})
