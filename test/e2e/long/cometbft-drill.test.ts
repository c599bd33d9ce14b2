/** Drills of a cluster that is a validator of a real CometBFT chain. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { exportPrivateJwk } from '@baton/shared/base/crypto/keys'
import { expect, onTestFinished, test } from 'vitest'
import { CometbftChain } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { DrillHost } from '../../support/e2e/drill.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { enginesReady } from '../../support/engines/ready.ts'
import { VERSIONS } from '../../support/engines/versions.ts'
import { sampleKey } from '../../support/samples/drill.ts'

const DRILL = 'baton drill c1 --token c1.token --key ann.key.json --hold 1s'
const KINDS = { planned: '', crash: "--yes --stop './power.sh off' --start './power.sh on'" }

test('[DR2] a validator is drilled by a switchover and by a crash, and votes again', { timeout: 300_000 }, async () => {
  let chain: CometbftChain | undefined
  const network = await E2eNetwork.start({
    clusters: [2],
    preset: 'wan',
    policy: { settleTimeMs: 1_000 },
    release: () => chain?.stop(),
    async prepare({ folder, nodes }) {
      const validators = { c1: ['c1-n1', 'c1-n2'], v2: ['v2'] }
      chain = await CometbftChain.create(join(folder, 'chain'), validators, 500, VERSIONS[0].program)
      for (const node of nodes) chain.giveTo(node)
      chain.start('v2')
    },
  })
  const host = new DrillHost(network)
  onTestFinished(() => host.end().finally(() => network.stop()))
  await host.writeTokens()
  writeFileSync(host.at('ann.key.json'), await exportPrivateJwk(await sampleKey()))
  const typed = async (options: string) => (await host.type(`${DRILL} ${options}`).ended).output
  for (const [out, options] of Object.entries(KINDS)) {
    await enginesReady(network)
    await expect.poll(() => typed('--dry-run'), { timeout: 60_000, interval: 1_000 }).toContain('could begin')
    expect(await typed(`${options} --out ${out}`)).toMatch(/PASSED[\s\S]*c1-n1 > c1-n2 > c1-n1/)
    expect((await host.report(out)).findings.untested).toContainEqual({ code: 'engine', names: ['c1'] })
    expect((await network.status('c1-n1'))?.voting?.state).toBe('votes')
  }
})
