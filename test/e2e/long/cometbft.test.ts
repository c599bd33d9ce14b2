/** A CometBFT validator comes under Baton, survives faults there, and leaves again. Three plain validators decide with it. */

import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { adopt } from '../../../node-runtime/src/cli/run/cometbft.ts'
import { homeAt, nodeIdOf } from '../../../node-runtime/src/daemon/engines/cometbft/home.ts'
import type { CometbftConfig } from '../../../node-runtime/src/daemon/engines/cometbft/kind.ts'
import { hasNoOwnPeer } from '../../../node-runtime/src/daemon/engines/cometbft/running-validator.ts'
import { CometbftChain, killEngine } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { batonWithin } from '../../support/e2e/command.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { enginesReady } from '../../support/engines/ready.ts'
import { stopCleanly } from '../../support/engines/stop.ts'
import { page, shellBlocksOf } from '../../tidy/markdown.ts'

const PLAIN = ['v2', 'v3', 'v4'] as const
const WATCH = 'v2'
/** Blocks without a vote of the member that a switch may cost: the round in which it happens, and the next. */
const MISSED_MAX = 3
const COMMAND_MS_MAX = 120_000

let network: E2eNetwork
let chain: CometbftChain

beforeAll(async () => {
  network = await E2eNetwork.start({
    clusters: [2],
    release: () => chain?.stop(),
    async prepare(files) {
      chain = await CometbftChain.create(join(files.folder, 'chain'), {
        c1: ['before', ...files.nodes.map(({ node }) => node)],
        ...Object.fromEntries(PLAIN.map((name) => [name, [name]])),
      })
      for (const node of files.nodes) chain.giveTo(node)
      for (const name of ['before', ...PLAIN]) chain.start(name)
      await chain.reaches(WATCH, 5)
    },
  })
})
afterAll(() => network?.stop())

/** How many blocks lack the vote of the member, from the next one on until it has voted for ten in a row. */
async function missedDuring(change: () => Promise<unknown>): Promise<number> {
  const first = (await chain.height(WATCH)) + 1
  await change()
  let missed = 0
  let inARow = 0
  for (let height = first; inARow < 10; height++) {
    await chain.reaches(WATCH, height + 1)
    const [vote] = await chain.votes(WATCH, height, height)
    const signed = vote!.signed.includes('c1')
    inARow = signed ? inARow + 1 : 0
    if (!signed) missed += 1
    expect(missed, `up to height ${height}`).toBeLessThan(100)
  }
  return missed
}

/** Types a command of docs/validator/cometbft.md, for this node. */
async function types(start: string, configFile: string, words: Readonly<Record<string, string>> = {}): Promise<void> {
  const lines = shellBlocksOf(page('docs/validator/cometbft.md').text).flatMap(({ text }) => text.trim().split('\n'))
  const [program, ...line] = lines.find((each) => each.startsWith(start))!.split(' ')
  const typed = line.map((word) => ({ 'baton.toml': configFile, ...words })[word] ?? word)
  const { status, errors } = await batonWithin(COMMAND_MS_MAX, ...typed, '--yes')
  expect([program, status], `${typed.join(' ')}\n${errors}\n${network.electionOf('c1')}`).toEqual(['baton', 0])
}

test('[SG1, SG3] a validator changes to Baton and back, and votes on through lost masters and engines', {
  timeout: 600_000,
}, async () => {
  await enginesReady(network)
  const master = network.node((await network.master('c1')).name).files
  await waitFor('a refusal', 20_000, () => {
    return network.events(master.node).find(({ event, code }) => event === 'alert-raised' && code === 'signs-nothing')
  })

  const standby = network.nodes.find(({ files }) => files !== master)!.files
  for (const [home, { configFile }, why] of [
    ['before', standby, `${master.node} is master`],
    ['v3', master, 'is not the key in'],
    [master.node, master, 'the folder of'],
  ] as const) {
    await expect(adopt(chain.home(home).folder, { config: configFile, yes: true })).rejects.toThrow(why)
  }
  expect([chain.runs('before'), chain.runs('v3')]).toEqual([true, true])

  // With all other nodes listed as its own cluster, the engine depends on the old validator.
  const engine = { home: chain.home(master.node).folder, remote: null } as CometbftConfig
  const dependsOnOld = (own: readonly string[]) => {
    const ids = own.map((name) => nodeIdOf(homeAt(chain.home(name).folder)))
    chain.configure(chain.home(master.node), { private_peer_ids: ids.join(',') })
    return hasNoOwnPeer(engine, homeAt(chain.home('before').folder))
  }
  await expect.poll(() => dependsOnOld([standby.node, ...PLAIN])).toBe(true)
  expect(await dependsOnOld([standby.node])).toBe(false)

  const missed: Record<string, number> = {}
  missed.adopted = await missedDuring(async () => {
    await types('baton cometbft adopt', master.configFile, { '~/.gaia': chain.home('before').folder })
  })
  expect(chain.runs('before')).toBe(false)
  const first = await network.master('c1')
  missed.killed = await missedDuring(async () => {
    await network.node(first.name).kill()
    await network.master('c1', first.epoch + 1)
  })
  network.start(first.name)
  const second = await network.master('c1', first.epoch + 1)
  await waitFor('an engine in step', 60_000, () => {
    const said = network
      .events(first.name)
      .filter(({ event }) => event === 'engine-started' || event === 'engine-ready')
    return said.length >= 4 && said.at(-1)!.event === 'engine-ready'
  })
  await network.whole()
  missed.engineKilled = await missedDuring(async () => {
    killEngine(network.node(second.name).files.dataFolder)
    await network.master('c1', second.epoch + 1)
  })
  const third = await network.master('c1', second.epoch + 1)

  missed.released = await missedDuring(async () => {
    const other = network.nodes.find(({ files }) => files.node !== third.name)!
    for (const node of [other, network.node(third.name)]) await stopCleanly(node)
    await types('baton cometbft release', network.node(third.name).files.configFile)
    chain.start(third.name)
  })
  console.log('blocks without a vote of the member:', missed)
  expect(missed.adopted).toBeLessThanOrEqual(MISSED_MAX)
  expect(missed.killed).toBeLessThanOrEqual(MISSED_MAX)
  expect(await chain.evidence(WATCH, await chain.height(WATCH))).toEqual([])
})
