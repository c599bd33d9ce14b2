/** docs/validator/cometbft.md on a chain of the Cosmos SDK, whose own modules judge the validator. */
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { signalEngine } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { must, OTHERS, SdkChain } from '../../support/engines/sdk-chain.ts'
import { stopCleanly } from '../../support/engines/stop.ts'

const SOON = { timeout: 120_000, interval: 2_000 }
/** For a busy machine. The benchmark has the exact figures. */
const MISSED_MAX = 5
let sdk: SdkChain

beforeEach(() => {
  sdk = new SdkChain()
  return sdk.found()
}, SOON.timeout)
afterEach(({ task }) => sdk.stop(task.result?.state === 'fail'))

test('[SG1, SG3, SG13] a validator is adopted, loses masters, passes an upgrade and is released, and its chain holds nothing against it', async () => {
  const { chain, nodes } = sdk
  const costs = async (what: string, fault: () => unknown, most = MISSED_MAX) => {
    const missed = await sdk.missedBy(fault)
    console.log(`${what}: ${missed} blocks missed`)
    expect.soft(missed, what).toBeLessThanOrEqual(most)
  }
  await sdk.startCluster()
  await expect.poll(async () => (await sdk.types('status')).output, SOON).toMatch(/^NOT ADOPTED/)
  await costs('adopt', () => sdk.adopt())
  expect(chain.runs('c1')).toBe(false)
  await costs('switchover', async () => sdk.switchFrom(await sdk.master()), 1)

  const killed = await sdk.master()
  await costs('kill', () => sdk.lose(killed))
  killed.start()
  const frozen = await sdk.master()
  await costs('freeze', () => [frozen.freeze(), signalEngine(frozen.files.dataFolder, 'SIGSTOP')])
  await costs('thaw', () => [frozen.thaw(), signalEngine(frozen.files.dataFolder, 'SIGCONT')])
  await sdk.master()

  await costs('upgrade', async () => {
    await sdk.ask(`plan ${(await chain.height('v2')) + 8}`)
    await expect.poll(async () => (await sdk.types('status')).output, SOON).toContain('UPGRADE "v2" NEEDED')
    await sdk.install('v2')
    await Promise.all(OTHERS.map((name) => chain.end(name)))
    // Without `v4`, the chain needs this validator.
    for (const name of ['v2', 'v3']) sdk.start(name)
    await chain.reaches('v2', (await chain.reaches('v2', 1)) + 1)
    sdk.start('v4')
  })

  const last = await sdk.master()
  const { folder, configFile } = last.files
  const release = async () => {
    for (const node of [...nodes.filter((one) => one !== last), last]) await stopCleanly(node)
    copyFileSync(
      join(chain.home('c1').folder, 'config/priv_validator_key.json.under-baton'),
      join(folder, 'validator.key.json'),
    )
    const printed = await must(sdk.types('cometbft release', { 'baton.toml': configFile }, '--yes'))
    sdk.start('c1', ...printed.match(/(?<= start )--home \S+/)![0].split(' '))
  }
  await costs('release', release, 40)
  expect(await sdk.ask('verdict c1')).toMatchObject({ jailed: false, tombstoned: false, evidence: 0 })
}, 600_000)

test('the same chain jails a validator with two unguarded signers for good', async () => {
  // The twin prevotes for no block just when the others prevote for the proposal.
  sdk.chain.configure(sdk.chain.home('twin'), { timeout_propose: '100ms' })
  sdk.start('twin')
  await expect.poll(() => sdk.ask('verdict c1'), SOON).toMatchObject({ jailed: true, tombstoned: true, evidence: 1 })
}, 180_000)
