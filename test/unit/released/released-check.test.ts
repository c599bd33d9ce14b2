/** The present `baton control-plane check` against the Worker of the last release, on real workerd. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { checkDeployed } from '../../../node-runtime/src/operator/control-plane/check-deployed.ts'
import { readControlPlane } from '../../../node-runtime/src/operator/control-plane/folder.ts'
import { miniflareOptions } from '../../../node-runtime/src/operator/control-plane/miniflare-options.ts'
import { startWorkerd } from '../../../node-runtime/src/operator/control-plane/workerd.ts'
import { VERSION } from '../../../node-runtime/src/platform/program/version.ts'
import { askRegistry } from '../../support/released/answers.ts'
import { ANSWERED, unpackPart } from '../../support/released/folders.ts'
import { readPacked } from '../../support/released/packed.ts'
import { releasedPath } from '../../support/released/releases.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

test('[CP13] the check gets through to a released control plane, and leaves no event', async () => {
  const [release, home] = [ANSWERED.at(-1)!, temporaryFolder()]
  const network = readControlPlane(unpackPart(release, 'control-plane', home))
  const keys = unpackPart(release, 'keys', home)
  const options = miniflareOptions({
    port: 0,
    script: String(readPacked(releasedPath(release, 'worker.js'))),
    databases: join(unpackPart(release, 'control-plane/data', temporaryFolder()), 'databases'),
    network,
    authorityKeyJwk: readFileSync(join(keys, 'authority.key.json'), 'utf8'),
    onLog() {},
  })
  const workerd = await startWorkerd(options, 60_000)
  onTestFinished(() => workerd.stop())
  const [url, genesis] = [`http://127.0.0.1:${workerd.port}`, JSON.parse(network.genesis)]
  const token = readFileSync(join(keys, 'c1.token'), 'utf8')
  const events = async () => (await askRegistry(`${url}/v1/networks/${genesis.network}`, 'c1', token)).events
  const before = await events()
  const findings = await checkDeployed(url, genesis, VERSION)
  // The round trip depends on how busy this machine is.
  expect(findings.at(-1)?.what).toBe('round trip')
  expect(findings.slice(0, -1).filter(({ ok }) => !ok)).toEqual([])
  expect(await events()).toEqual(before)
})
