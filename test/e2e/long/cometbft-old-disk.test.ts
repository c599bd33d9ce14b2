/** The only validator of its chain: whatever an engine gets signed is a block, and no other validator corrects it. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { type ChainHome, CometbftChain } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { SignedPlaces } from '../../../node-runtime/src/trial/local-network/cometbft/signatures.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { SCENES } from '../../support/e2e/old-disk.ts'
import { Wiring } from '../../support/e2e/wiring.ts'
import { enginesReady } from '../../support/engines/ready.ts'

/** Long, so that a cut right after a block falls between two blocks. The only validator cannot finish a block that it has lost. */
const PAUSE_MS = 700

const [wiring, engineWiring] = [new Wiring(), new Wiring()]
let network: E2eNetwork
let chain: CometbftChain

beforeAll(async () => {
  network = await E2eNetwork.start({
    clusters: [3],
    preset: 'metro',
    async prepare(files) {
      const validators = { c1: files.nodes.map(({ node }) => node) }
      chain = await CometbftChain.create(join(files.folder, 'chain'), validators, PAUSE_MS)
      for (const node of files.nodes) chain.giveTo(node)
      await wiring.betweenNodes(files)
      await wiring.toControlPlane(files)
      await wireEngines()
    },
    release() {
      chain?.stop()
      wiring.close()
      engineWiring.close()
    },
  })
})
afterAll(() => network?.stop())

const configOf = ({ folder }: ChainHome) => join(folder, 'config/config.toml')

function peersOf(home: ChainHome): readonly string[] {
  return /^persistent_peers = "(.*)"$/m.exec(readFileSync(configOf(home), 'utf8'))![1]!.split(',')
}

/**
 * An engine redials a peer that had dialed it only if that peer's own address is in `persistent_peers`, where the address of a wire is now.
 * The other side can give up while it is refused as a duplicate. So the two could stay apart for good.
 */
function redial(): void {
  for (const home of chain.homes)
    fetch(`${home.rpc}/dial_peers?peers=${JSON.stringify(peersOf(home))}`)
      .then((answer) => answer.text())
      .catch(() => undefined)
}

async function wireEngines(): Promise<void> {
  for (const home of chain.homes) {
    // Otherwise the engines tell each other their own addresses.
    chain.configure(home, { pex: false, unsafe: true })
    // Otherwise an engine that is behind gets old blocks no faster than new ones are decided.
    const quickly = { peer_gossip_sleep_duration: '10ms', peer_query_maj23_sleep_duration: '100ms' }
    chain.configure(home, { ...quickly, flush_throttle_timeout: '10ms' })
    const [file, peers] = [configOf(home), peersOf(home)]
    for (const [at, { name }] of chain.homes.filter((other) => other !== home).entries()) {
      await engineWiring.lay([home.name, name], file, peers[at]!.split('@')[1]!)
    }
  }
}

async function signsMore(node: string): Promise<number> {
  return chain.reaches(node, (await chain.reaches(node, 1)) + 2)
}

async function blockAt(node: string, height: number): Promise<unknown> {
  await chain.reaches(node, height)
  const answer = await fetch(`${chain.home(node).rpc}/block?height=${height}`)
  return ((await answer.json()) as { result: { block_id: unknown } }).result.block_id
}

test.each(Object.entries(SCENES))('[RG2, SG1] %s: nothing is signed twice, and the chain goes on', async (_, scene) => {
  const dialing = setInterval(redial, 3_000)
  onTestFinished(() => clearInterval(dialing))
  await enginesReady(network)
  // An engine calls itself ready before it has met its peers.
  const start = await chain.reaches((await network.master('c1')).name, 1)
  await Promise.all(chain.homes.map(({ name }) => chain.reaches(name, start)))
  const dataFolders = network.files.nodes.map(({ dataFolder }) => dataFolder)
  const signed = new SignedPlaces('c1', dataFolders)
  await scene({ network, wiring, engineWiring, promises: (node) => signsMore(node).then(() => signed.look()) })
  signed.look()
  expect(signed.twice).toEqual([])
  await enginesReady(network)
  const height = await signsMore((await network.master('c1')).name)
  const blocks = await Promise.all(chain.homes.map(({ name }) => blockAt(name, height)))
  expect(blocks).toEqual([blocks[0], blocks[0], blocks[0]])
  signed.look()
  expect(signed.twice).toEqual([])
  expect(await chain.evidence('c1-n1', height)).toEqual([])
})
