/** CP14: proves an account with a throwaway network: its control plane at Cloudflare, and one cluster on this machine. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import type { TimingPreset } from '@baton/shared/formats/genesis/genesis'
import { OUTSIDE } from '@baton/shared/insight/control-plane-site'
import { BatonClient } from '../../client/baton-client.ts'
import { bundledWorker } from '../../operator/control-plane/bundled-worker.ts'
import { checkDeployed } from '../../operator/control-plane/check-deployed.ts'
import { asked, type Finding } from '../../operator/control-plane/finding.ts'
import { controlPlaneFiles } from '../../operator/control-plane/folder.ts'
import { SITE_FILE } from '../../operator/control-plane/worker-modules.ts'
import { SECRETS_FILE, secretsText, type Whereabouts } from '../../operator/control-plane/wrangler-config.ts'
import { writeNewFiles } from '../../platform/files/write-files.ts'
import { printAside } from '../../platform/program/command-io.ts'
import { VERSION } from '../../platform/program/version.ts'
import { readText } from '../../platform/text/read-text.ts'
import { whenAskedToEnd } from '../demo/stop-signals.ts'
import { Load } from '../local-network/load/load.ts'
import { participants } from '../local-network/load/participants.ts'
import { DemoNetwork } from '../local-network/network.ts'
import { readStatuses, STATUS_POLL_MS } from '../local-network/node-status.ts'
import { nowMs } from '../local-network/now.ts'
import { waitFor } from '../local-network/wait.ts'
import { ThrowawayWorker } from './throwaway-worker.ts'

export interface DeploymentTrial extends Whereabouts {
  /** Of the Worker. No other one may have it. */
  readonly name: string
  readonly preset: TimingPreset
}

/** A deploy takes a while to reach all of Cloudflare's locations. */
const SPREAD_MS_MAX = 120_000
const CHECK_EVERY_MS = 2_000
const WRITES_MS_MAX = 30_000
/** So many acknowledgements show that the cluster works. */
const WRITES = 20

/** A step that fails is a finding, and ends the trial. */
export async function tryDeployment({ name, preset, ...where }: DeploymentTrial): Promise<readonly Finding[]> {
  const folder = mkdtempSync(join(tmpdir(), 'baton-trial-'))
  const ending = whenAskedToEnd()
  const findings: Finding[] = []
  const worker = new ThrowawayWorker(name, join(folder, 'control-plane'))
  let network: DemoNetwork | undefined
  let writes: Writes | undefined
  const step = async (what: string, work: () => Promise<string>) => {
    if (findings.some(({ ok }) => !ok)) return
    printAside(`trying: ${what}`)
    const done = await asked(Promise.race([work(), ending.rejection]))
    findings.push({ what, ok: typeof done === 'string', detail: typeof done === 'string' ? done : done.message })
  }
  try {
    const onDeath = (node: string, why: string) => printAside(`${node} ended unexpectedly (${why})`)
    const made = await DemoNetwork.create({ folder, clusters: 1, nodesPerCluster: 3, preset, onDeath })
    const { genesis, genesisFile, authorityKeyFile, nodes } = made.files
    const plane = { ...where, isTrial: true, network: genesis.network, authorityUrl: `https://${name}.any.workers.dev` }
    writeNewFiles(join(folder, 'control-plane'), [
      ...controlPlaneFiles({ ...plane, genesisText: readText(genesisFile), worker: await bundledWorker() }),
      { path: SECRETS_FILE, content: secretsText(readText(authorityKeyFile)), secret: true },
    ])
    network = made
    let url = ''
    await step('deploy', async () => {
      url = await worker.deploy()
      return url
    })
    if (url !== '') findings.push(...(await Promise.race([onceSpread(url, made), ending.rejection])))
    await step('cluster', async () => {
      for (const { configFile } of nodes)
        writeFileSync(configFile, readText(configFile).replace(made.authorityUrl, url))
      await made.start({ ownAuthority: false })
      writes = await startWrites(made, folder)
      await writes.longestGapMs(nowMs())
      return `${nodes.length} nodes on this host take writes, with the preset ${preset}`
    })
    await step('failover', () => killMaster(made, writes!))
    await step('deploy again', () => deployAgain(made, writes!, worker, join(folder, 'control-plane', SITE_FILE)))
  } finally {
    // Also after a failed deploy, which may have made the Worker. First, because an interrupted step may still start nodes meanwhile.
    if (network !== undefined) findings.push(await removed(worker, name))
    await writes?.stop()
    await network?.stop()
    const keepsLogs =
      network !== undefined && findings.some(({ ok }) => !ok) && readdirSync(network.logsFolder).length > 0
    if (keepsLogs) printAside(`logs of the nodes: ${network!.logsFolder}`)
    const parts = readdirSync(folder).flatMap((part) => (part === 'logs' ? [] : join(folder, part)))
    for (const path of keepsLogs ? parts : [folder]) rmSync(path, { recursive: true, force: true })
    ending.done()
  }
  return findings
}

/** The findings of the ordinary check. Waiting does not shorten a round trip. */
async function onceSpread(url: string, { files }: DemoNetwork): Promise<readonly Finding[]> {
  const end = nowMs() + SPREAD_MS_MAX
  const settled = async () => {
    const findings = await checkDeployed(url, files.genesis, VERSION)
    return (findings.every(({ what, ok }) => ok || what === 'round trip') || nowMs() > end) && findings
  }
  return waitFor('the control plane', Number.POSITIVE_INFINITY, settled, CHECK_EVERY_MS)
}

async function killMaster(network: DemoNetwork, writes: Writes): Promise<string> {
  const { cluster } = network.files.nodes[0]!
  const { node, epoch } = await network.master(cluster)
  const killedAtMs = nowMs()
  await node.kill()
  await network.promoted([{ cluster, epoch }])
  return `after kill -9 of the master, writes waited ${await writes.longestGapMs(killedAtMs)} ms`
}

/** Only the second deploy names its site, so a node that knows the site has a session with the new registry. */
async function deployAgain(network: DemoNetwork, writes: Writes, worker: ThrowawayWorker, siteFile: string) {
  const living = network.nodes.filter(({ running }) => running).map(({ files }) => files)
  const beganMs = nowMs()
  writeFileSync(siteFile, OUTSIDE)
  await worker.deploy()
  const areBack = async () =>
    [...(await readStatuses(living)).values()].every(
      (one) => one?.authority.connected && one.authority.site === OUTSIDE,
    )
  await waitFor('sessions with the new deploy', SPREAD_MS_MAX, areBack, STATUS_POLL_MS)
  const gapMs = await writes.longestGapMs(beganMs)
  if (network.timeline.promotions(beganMs).length > 0)
    throw new BatonError('UNREACHABLE', `the cluster has switched during the deploy, and writes waited ${gapMs} ms`)
  return `the nodes have new sessions, the master has stayed, and writes waited at most ${gapMs} ms`
}

async function removed(worker: ThrowawayWorker, name: string): Promise<Finding> {
  const failed = await asked(worker.delete())
  if (failed === undefined) return { what: 'removed', ok: true, detail: `the Worker ${name}, with its registries` }
  const detail = `${failed.message}. If the Worker was made, run: npx wrangler delete --name ${name}`
  // After Ctrl-C, no finding is printed.
  printAside(detail)
  return { what: 'removed', ok: false, detail }
}

type Writes = Awaited<ReturnType<typeof startWrites>>

/** Each write expects the version that the one before has left, so it fails if an acknowledged write was lost. */
async function startWrites({ files }: DemoNetwork, folder: string) {
  const client = new BatonClient({ urls: files.nodes.map(({ apiAddress }) => apiAddress), retryForMs: WRITES_MS_MAX })
  async function* actions() {
    for (let ifVersion = 0; ; ifVersion++) yield { kind: 'put', key: 'trial', value: '', ifVersion } as const
  }
  const options = { inFlightMax: 1, journalFile: join(folder, 'acknowledged.jsonl') }
  const submit = await participants(files.genesis.network, client)
  const load = new Load({ count: Number.POSITIVE_INFINITY, actions }, submit, options)
  load.setPace({ perSecond: 50, reserve: 0 })
  const running = load.run()
  return {
    /** Waits for further writes first. @throws BatonError if one has failed */
    async longestGapMs(sinceMs: number): Promise<number> {
      const { acknowledged, failures } = load
      const enough = acknowledged.length + WRITES
      await waitFor('writes', WRITES_MS_MAX, () => acknowledged.length >= enough || failures.length > 0)
      if (failures[0] !== undefined) throw new BatonError('UNREACHABLE', `a write has failed: ${failures[0].why}`)
      const times = [sinceMs, ...acknowledged.map(({ atMs }) => atMs).filter((atMs) => atMs > sinceMs)]
      return Math.round(Math.max(...times.slice(1).map((atMs, at) => atMs - times[at]!)))
    },
    async stop(): Promise<void> {
      load.stop()
      await Promise.all([client.close(), running])
    },
  }
}
