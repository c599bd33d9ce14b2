/** What operators and chains set otherwise than the defaults, with each supported version of CometBFT. */
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, describe, expect, test } from 'vitest'
import { homeAt, signedInFile } from '../../../node-runtime/src/daemon/engines/cometbft/home.ts'
import { type ChainHome, CometbftChain } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { baton } from '../../support/e2e/command.ts'
import { E2eNetwork, type E2eOptions } from '../../support/e2e/network.ts'
import { TestApplication } from '../../support/engines/application.ts'
import { enginesReady } from '../../support/engines/ready.ts'
import { VERSIONS } from '../../support/engines/versions.ts'

const SOON = { timeout: 120_000, interval: 200 }

let network: E2eNetwork
let chain: CometbftChain
const applications: TestApplication[] = []

async function start(prepare: NonNullable<E2eOptions['prepare']>, environmentOf = () => ({})): Promise<void> {
  network = await E2eNetwork.start({
    clusters: [1],
    preset: 'metro',
    prepare,
    environmentOf,
    release: () => chain?.stop(),
  })
}

async function giveApplication(home: ChainHome): Promise<TestApplication> {
  const [port] = await freePorts(1)
  applications.push(new TestApplication(port!))
  chain.configure(home, { proxy_app: `tcp://127.0.0.1:${port}` })
  return applications.at(-1)!
}

const count = (name: string) => network.events('c1-n1').filter(({ event }) => event === name).length

afterEach(async () => {
  await network?.stop()
  for (const application of applications.splice(0)) application.stop()
})

describe.each(VERSIONS)('CometBFT $version', ({ program }) => {
  test('[SG3] a validator with files of its own and a check for double signing comes under Baton in its folder, and leaves', async () => {
    let signed = 0
    const home = () => homeAt(chain.home('c1-n1').folder)
    await start(
      async ({ folder, nodes: [node] }) => {
        chain = await CometbftChain.create(join(folder, 'chain'), { c1: ['c1-n1'], v2: ['v2'] }, undefined, program)
        chain.giveTo(node!)
        rmSync(join(node!.folder, 'validator.key.json'))
        const before = home()
        const [keyFile, stateFile] = [join(folder, 'secrets/key.json'), 'data/signed.json']
        const files = { priv_validator_key_file: keyFile, priv_validator_state_file: stateFile, db_dir: 'blocks' }
        chain.configure(chain.home('c1-n1'), { ...files, double_sign_check_height: 10 })
        mkdirSync(join(folder, 'secrets'))
        for (const file of ['keyFile', 'stateFile'] as const) renameSync(before[file], home()[file])
        for (const { name } of chain.homes) chain.start(name)
        await chain.reaches('v2', 3)
        const adopt = () => baton('cometbft', 'adopt', before.folder, '--config', node!.configFile, '--yes')
        expect((await adopt()).errors).toContain('runs in')
        await chain.end('c1-n1')
        signed = signedInFile(home())!.height
        expect(await adopt()).toMatchObject({ status: 0, output: expect.stringContaining(`of height ${signed}.`) })
      },
      () => ({ CMTHOME: '/nonexistent' }),
    )
    // Nothing is decided without this validator.
    await chain.reaches('v2', signed + 5)
    expect([signedInFile(home())?.height, count('engine-ended')]).toEqual([signed, 0])

    await network.node('c1-n1').kill()
    const { output } = await baton('cometbft', 'release', '--config', network.node('c1-n1').files.configFile, '--yes')
    expect(signedInFile(home())!.height).toBeGreaterThanOrEqual(signed + 5)
    const [named, ...words] = /^Next: (.*)$/m.exec(output)![1]!.split(' ')
    expect([named, ...words.slice(0, 3)]).toEqual([program, 'start', '--home', home().folder])
    chain.start('c1-n1', ...words.slice(3))
    await chain.reaches('c1-n1', signed + 4)
  })

  test('[SG1] votes with an extension of a megabyte count', async () => {
    await start(async ({ folder, nodes: [node] }) => {
      chain = await CometbftChain.create(join(folder, 'chain'), { c1: ['c1-n1'], v2: ['v2'] }, undefined, program)
      for (const home of chain.homes) {
        const application = await giveApplication(home)
        // With its vote, an extension must fit into a message of 1 MiB between the nodes.
        if (home.validator === 'c1') application.extensionBytes = 2 ** 20 - 1_024
        const file = homeAt(home.folder).genesisFile
        const extended = readFileSync(file, 'utf8').replace(/(?<=vote_extensions_enable_height":")0/, '1')
        expect(extended).toContain('vote_extensions_enable_height":"1"')
        writeFileSync(file, extended)
      }
      chain.giveTo(node!)
      chain.start('v2')
    })
    await chain.allVote('v2')
    expect(count('engine-signer')).toBe(0)
  })

  test('[SG4] a new node whose validator has half of the power gets its blocks by block sync, and is not ready before', async () => {
    let height = 0
    await start(async ({ folder, nodes: [node] }) => {
      chain = await CometbftChain.create(join(folder, 'chain'), { c1: ['old', 'c1-n1'], v2: ['v2'] }, 1, program)
      for (const name of ['old', 'v2']) {
        chain.configure(chain.home(name), { peer_gossip_sleep_duration: '5ms' })
        chain.start(name)
      }
      await expect.poll(() => chain.height('v2').catch(() => 0), SOON).toBeGreaterThan(200)
      for (const name of ['old', 'v2']) await chain.end(name)
      for (const name of ['old', 'v2']) {
        chain.configure(chain.home(name), { timeout_commit: '1s', peer_gossip_sleep_duration: '100ms' })
        chain.start(name)
      }
      height = await chain.reaches('v2', 200)
      chain.giveTo(node!)
    })
    await enginesReady(network)
    expect(await chain.height('c1-n1')).toBeGreaterThanOrEqual(height)
    expect([count('engine-restarted'), count('engine-started')]).toEqual([1, 2])
    const { configFile, apiAddress } = network.node('c1-n1').files
    // In consensus, it would have asked for a vote at each height.
    const metrics = await (await fetch(`http://${apiAddress}/metrics`)).text()
    expect(Number(/^baton_signatures_total.*refused.* (\d+)$/m.exec(metrics)![1])).toBeLessThan(height / 2)
    // Its consensus has the true key.
    const adopted = await baton('cometbft', 'adopt', chain.home('old').folder, '--config', configFile, '--yes')
    expect(adopted).toMatchObject({ status: 0 })
    await chain.allVote('v2')
  })
})

test('[SG4] an engine that answers at its RPC, but does not ask its signer, is not ready', async () => {
  await start(async ({ folder, nodes: [node] }) => {
    chain = await CometbftChain.create(join(folder, 'chain'), { c1: ['old', 'c1-n1'] })
    const program = join(folder, 'without-signer.sh')
    writeFileSync(program, `#!/bin/sh\nexec ${VERSIONS[0].program} "$1" "$2" "$3"\n`, { mode: 0o755 })
    chain.giveTo(node!, { program })
    chain.start('old')
  })
  await chain.reaches('c1-n1', 3)
  const { apiAddress } = network.node('c1-n1').files
  const health = async () => (await fetch(`http://${apiAddress}/health`)).text()
  await expect.poll(health, SOON).toContain('no process asks for signatures')
  expect(count('engine-ready')).toBe(0)
})
