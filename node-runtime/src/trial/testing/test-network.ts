/** The public face of `DemoNetwork`. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { LIMITS } from '@baton/shared/base/limits'
import * as z from 'zod'
import { AuthorityClient } from '../../client/authority-client.ts'
import {
  BatonClient,
  BatonError,
  type CallOptions,
  generateKeyPair,
  loadKey,
  type Receipt,
} from '../../client/index.ts'
import { exportOf } from '../../daemon/chain/application/load.ts'
import { readModuleFile } from '../../daemon/chain/application/module-file.ts'
import { needWorkerd } from '../../operator/control-plane/workerd.ts'
import { checked } from '../../platform/text/check-input.ts'
import type { ApplicationModule } from '../../setup/application-module.ts'
import { resolveProgram } from '../../setup/config/engine-table.ts'
import { check } from '../local-network/checker/check.ts'
import { DemoNetwork } from '../local-network/network.ts'
import type { NodeProcess } from '../local-network/node-process.ts'
import { readStatus } from '../local-network/node-status.ts'
import { waitFor } from '../local-network/wait.ts'
import {
  installFaultyApplication,
  makeWrong,
  preloadFaultyApplication,
  putRight,
} from '../local-network/wrong-application.ts'
import type { TestNetwork, TestNetworkOptions, TestNode } from './types.ts'

/** A node would look for a relative path in its own folder. */
const COMMAND = z
  .array(z.string())
  .min(1)
  .transform(([program, ...args]) => [resolveProgram(process.cwd(), program!), ...args])
const OPTIONS = z.strictObject({
  members: z.int().min(1).max(LIMITS.clusters).default(1),
  nodesPerCluster: z.int().min(1).max(8).default(2),
  preset: z.enum(['fast', 'lan', 'metro', 'wan']).default('metro'),
  application: z.union([z.string(), z.instanceof(URL)], 'must be the path or URL of the file of a module').optional(),
  engine: z.strictObject({ run: COMMAND, probe: COMMAND.optional() }).optional(),
  allFaults: z.boolean().default(false),
})
/** No test should wait for the pauses that protect a real network from flapping. */
const POLICY = { recoverAfterMs: 10_000, settleTimeMs: 5_000, switchesPerHour: 60 } as const
const FUNDS = { asset: 'c1/coin', amount: 1_000_000 }
const FIRST_BLOCK_MS = 60_000
const ENGINE_MS_MAX = 40_000
const BAR_MS_MAX = 60_000

/** Resolves when every cluster could fail over. @throws BatonError with the last lines of the logs, if the network does not start */
export async function testNetwork(options: TestNetworkOptions = {}): Promise<TestNetwork> {
  const { members, application: named, allFaults, engine, ...layout } = checked(OPTIONS, options, 'options')
  const file = named instanceof URL || named?.startsWith('file:') ? fileURLToPath(named) : named
  needWorkerd()
  await using starting = new AsyncDisposableStack()
  const folder = mkdtempSync(join(tmpdir(), 'baton-test-'))
  starting.defer(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }))
  const deaths: string[] = []
  const network = await DemoNetwork.create({
    ...layout,
    folder,
    isTemporary: true,
    clusters: members,
    policy: POLICY,
    application: file,
    siteLink: allFaults,
    ...(engine && { settings: { engine: { kind: 'guarded', ...engine } } }),
    // A test runner's own options, such as a debugger or a loader, are not for the nodes.
    environment: (node) =>
      allFaults && file !== undefined
        ? preloadFaultyApplication(join(folder, 'network/nodes', node))
        : { NODE_OPTIONS: '' },
    onDeath: (node, why) => deaths.push(`${node} ended by itself (${why})`),
  })
  starting.defer(() => network.stop())
  const { genesis, nodes, owners } = network.files
  if (allFaults && file === undefined) nodes.forEach(installFaultyApplication)
  await network.start().catch((cause: BatonError) => {
    // Its remedy may name a log, which is deleted with the folder.
    if (!cause.remedy?.includes(folder) && !cause.remedy?.includes('workerd.log')) throw cause
    const said = cause.cause instanceof Error ? `: ${cause.cause.message}` : ''
    throw new BatonError(cause.code, cause.message + said, { remedy: 'fix what these lines name' })
  })

  const urls = nodes.map(({ apiAddress }) => `http://${apiAddress}`)
  const application = file !== undefined && { application: (await exportOf(readModuleFile(file))) as ApplicationModule }
  // The seal around a module has replaced `Date` in the process of the test.
  Date.prototype.constructor = Date
  const client = starting.adopt(new RecordingClient({ urls, genesis, ...application }), (one) => one.close())
  const owner = async (cluster: string) => loadKey(oneOf('cluster', cluster, owners, (one) => one.cluster)[0]!.keyFile)
  const account = await generateKeyPair()
  const { asset, amount } = FUNDS
  await client
    .execute(await owner('c1'), [
      { kind: 'asset', asset, limit: Number.MAX_SAFE_INTEGER, decimals: 0 },
      { kind: 'issue', asset, amount, to: account.publicKey },
    ])
    // A module need not have assets.
    .catch((error: BatonError) => (application && error.code === 'TRANSACTION_REJECTED' ? null : Promise.reject(error)))
  client.receipts.clear()

  const faults = faultsOf(network, allFaults)
  if (engine !== undefined) await Promise.all(owners.map(({ cluster }) => faults.master(cluster)))
  const running = starting.move()
  const close = () => running.disposeAsync()
  return {
    ...{ client, account, asset, urls, genesis, folder, owner, ...faults },
    authorityUrl: network.authorityUrl,
    registry: (cluster) => registryOf(network, cluster),
    async check() {
      const acknowledged = [...client.receipts.values()].map(
        ({ id, height, index }) => `${JSON.stringify({ id, height, index })}\n`,
      )
      const acknowledgedFile = join(folder, 'acknowledged.jsonl')
      writeFileSync(acknowledgedFile, acknowledged.join(''))
      await faults.heal()
      // An empty chain proves nothing.
      await waitFor('the first block', FIRST_BLOCK_MS, async () => (await network.agreed()) > 0)
      const { verdict, lost, findings } = (
        await check({ genesis, nodes, acknowledgedFile, height: await network.agreed() })
      ).judgement
      return {
        verdict: deaths.length > 0 ? 'false' : verdict,
        acknowledged: acknowledged.length,
        lost,
        findings: [...deaths, ...findings],
      }
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}

function faultsOf(network: DemoNetwork, allFaults: boolean) {
  const wrong = new Set<NodeProcess>()
  const needAllFaults = (call: string) => {
    if (!allFaults) throw new BatonError('BAD_REQUEST', `${call} needs testNetwork({ allFaults: true })`)
  }
  const processes = (all: readonly NodeProcess[]) => {
    const kill = async () => void (await Promise.all(all.map((node) => node.kill())))
    const start = () => network.restart(all.filter(({ running }) => !running))
    return {
      kill,
      start,
      restart: () => kill().then(start),
      freeze: () => void all.map((node) => node.running && node.freeze()),
      thaw: () => void all.map((node) => node.thaw()),
    }
  }
  const nodes = network.nodes.map((node): TestNode => {
    const { node: name, cluster, site, apiAddress } = node.files
    function computeWrongResults(): void {
      needAllFaults('computeWrongResults')
      if (network.files.owners.length < 4)
        throw new BatonError('BAD_REQUEST', 'computeWrongResults needs four members, so that the others can outvote it')
      wrong.add(node)
      makeWrong(node.files)
    }
    return { name, cluster, site, url: `http://${apiAddress}`, ...processes([node]), computeWrongResults }
  })
  return {
    nodes,
    controlPlane: {
      stop: () => network.stopAuthority(),
      start: async () => (network.authorityPid === undefined ? network.startAuthority() : undefined),
    },
    async master(cluster: string) {
      oneOf('cluster', cluster, nodes, (node) => node.cluster)
      return nodes[network.nodes.indexOf(await workingMaster(network, cluster))]!
    },
    site: (name: string) => processes(oneOf('site', name, network.nodes, ({ files }) => files.site)),
    cutSites() {
      needAllFaults('cutSites')
      network.siteLink!.cut()
    },
    async heal() {
      await network.repair()
      for (const node of wrong) {
        await node.kill()
        putRight(node.files)
        wrong.delete(node)
        await network.restart([node])
        const isCleared = async () => !(await registryOf(network, node.files.cluster)).bars.includes(node.files.node)
        await waitFor(`the quarantine of ${node.files.node} to end`, BAR_MS_MAX, isCleared, 250)
      }
      await network.whole()
      for (const { cluster } of network.files.owners) await workingMaster(network, cluster)
    },
  }
}

async function workingMaster(network: DemoNetwork, cluster: string): Promise<NodeProcess> {
  let problem: string | null | undefined
  const working = async () => {
    const { node } = await network.master(cluster)
    if (network.settings.engine === undefined) return node
    const status = await readStatus(node.files)
    problem = status?.engine?.problem ?? problem
    return status?.voting?.state === 'takes-part' && status.role === 'master' ? node : undefined
  }
  return waitFor(`the engine of ${cluster}`, ENGINE_MS_MAX, working).catch((cause: unknown) => {
    throw problem
      ? new BatonError('NOT_VOTING', `the engine of ${cluster} does not take part: ${problem}`, { cause })
      : cause
  })
}

async function registryOf({ authorityUrl: url, files }: DemoNetwork, cluster: string) {
  const token = files.context.clusters[0]!.operatorToken!
  const authority = new AuthorityClient({ url, network: files.genesis.network, token })
  const { state } = await authority.status(cluster).finally(() => authority.close())
  const { master, epoch, syncSet, bars, errors } = state!
  return { master, epoch, syncSet, bars, errors }
}

/** @returns at least one */
function oneOf<Item>(
  what: string,
  name: string,
  all: readonly Item[],
  nameOf: (item: Item) => string,
): readonly Item[] {
  const found = all.filter((item) => nameOf(item) === name)
  if (found.length > 0) return found
  throw new BatonError('BAD_REQUEST', `there is no ${what} ${name}, only ${[...new Set(all.map(nameOf))].join(', ')}`)
}

/** Notes each acknowledgement for the checker. */
class RecordingClient extends BatonClient {
  readonly receipts = new Map<string, Receipt>()

  override async submit(bytes: Uint8Array, options?: CallOptions) {
    const submitted = await super.submit(bytes, options)
    this.receipts.set(submitted.id, submitted.receipt)
    return submitted
  }

  override async submitBatch(transactions: readonly Uint8Array[], options?: CallOptions) {
    const results = await super.submitBatch(transactions, options)
    for (const result of results) if (result.ok) this.receipts.set(result.value.id, result.value.receipt)
    return results
  }
}
