/**
 * The first grant of a cluster is lost on its way, and its founder dies. Uses real processes, a real control plane, and
 * a connection between them that fails.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { startLocalAuthority } from '../../node-runtime/src/operator/control-plane/local-authority.ts'
import { addressesOfPorts } from '../../node-runtime/src/operator/network/addresses.ts'
import { createNetwork } from '../../node-runtime/src/operator/network/init.ts'
import { planLayout } from '../../node-runtime/src/operator/network/layouts.ts'
import { Watchdog } from '../../node-runtime/src/platform/program/watchdog.ts'
import { freePorts } from '../../node-runtime/src/trial/local-network/free-ports.ts'
import { NodeProcess } from '../../node-runtime/src/trial/local-network/node-process.ts'
import { readStatus } from '../../node-runtime/src/trial/local-network/node-status.ts'
import { waitFor } from '../../node-runtime/src/trial/local-network/wait.ts'
import { WayToAuthority } from '../support/connections/way-to-authority.ts'

const WITHIN_MS = 60_000

test('[EL5 RG2] a founder that is killed before its first grant reaches it becomes master after a restart, without a recovery', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'baton-first-grant-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const [authorityPort, wayPort, ...ports] = (await freePorts(4)) as [number, number, number, number]
  const files = await createNetwork({
    network: 'first',
    out: join(folder, 'network'),
    clusters: planLayout({ layout: 'custom', clusters: ['c1'], sites: ['x'], nodesPerCluster: 1 }),
    addressOf: addressesOfPorts(ports),
    authorityUrl: `http://127.0.0.1:${wayPort}`,
  })
  const authority = await startLocalAuthority({
    port: authorityPort,
    persistFolder: join(folder, 'authority'),
    genesis: files.genesis,
    authorityKeyJwk: readFileSync(files.authorityKeyFile, 'utf8'),
  })
  onTestFinished(() => authority.stop())
  const way = await WayToAuthority.open(wayPort, authorityPort)
  onTestFinished(() => way.close())
  const watchdog = new Watchdog()
  watchdog.start()
  onTestFinished(() => watchdog.stop())
  const [founder] = files.nodes
  const node = new NodeProcess(founder!, {
    logFile: join(folder, 'node.log'),
    environment: {},
    watchdog,
    onEvent: () => undefined,
    onDeath: () => undefined,
  })
  onTestFinished(() => node.kill())
  const headers = { authorization: `Bearer ${files.context.clusters[0]!.operatorToken}` }
  const recorded = async () => {
    const answer = await fetch(`${authority.url}/v1/networks/first/clusters/c1`, { headers })
    return answer.ok ? ((await answer.json()) as { state: { epoch: number; master: string } | null }).state : null
  }

  way.losesWelcomes = true
  node.start()
  const granted = await waitFor('the first grant', WITHIN_MS, async () => (await recorded()) ?? undefined)
  expect(granted).toMatchObject({ epoch: 1, master: founder!.node })
  expect(await readStatus(founder!)).toMatchObject({ role: 'ordinary', epoch: 0 })
  await node.kill()

  way.losesWelcomes = false
  node.start()
  const status = await waitFor('the founder to be master', WITHIN_MS, async () => {
    const said = await readStatus(founder!)
    return said?.role === 'master' ? said : undefined
  })
  // The grant repeats a challenge of the earlier process, so this one claims the next epoch.
  expect(status).toMatchObject({ epoch: 2, resync: null })
  expect(await recorded()).toMatchObject({ epoch: 2, master: founder!.node, recovering: false })
})
