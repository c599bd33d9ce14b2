/** Four clusters at the sites x and y, the control plane at z, and a client for each site that writes through the nodes there. */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { TimingPreset } from '@baton/shared/formats/genesis/genesis'
import { signAction } from '../../../node-runtime/src/client/sign.ts'
import { addressesFrom } from '../../../node-runtime/src/operator/network/addresses.ts'
import type { NetworkFiles, NodeFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { planLayout } from '../../../node-runtime/src/operator/network/layouts.ts'
import { check } from '../../../node-runtime/src/trial/local-network/checker/check.ts'
import type { Judgement } from '../../../node-runtime/src/trial/local-network/checker/evidence.ts'
import type { Submit } from '../../../node-runtime/src/trial/local-network/load/load.ts'
import { participants } from '../../../node-runtime/src/trial/local-network/load/participants.ts'
import {
  agreedHeight,
  clusterViews,
  hasLog,
  readStatuses,
} from '../../../node-runtime/src/trial/local-network/node-status.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { type Checkout, loadCheckout } from './checkout.ts'
import type { Namespaces } from './namespaces.ts'
import { addressOf } from './places.ts'

export type Site = 'x' | 'y'

/** How a network differs from the usual one. */
export interface Layout {
  /** The clusters that only dial, each with the place that has all its nodes. */
  readonly closed?: Readonly<Record<string, 'v' | 'w'>>
  /** All nodes use a relay at z. */
  readonly relay?: true
  /** Default: `metro`, as in the demo. On a busy machine, a faster preset would switch without a fault. */
  readonly preset?: TimingPreset
  /** For a measurement with a client of its own: the sites have no clients, and the nodes no journal of their votes. */
  readonly isIdle?: true
  /** Default: 2. A third node is at the site of the first. */
  readonly nodesPerCluster?: number
  /** The folder of the checkout that makes the files, and whose programs and client run. Default: this one. */
  readonly checkout?: string
  /** Changes the files before any process starts. */
  readonly prepare?: ((files: NetworkFiles, checkout: Checkout) => void) | undefined
}

const RELAY = `${addressOf('z')}:7400`
const CONTROL_PLANE = `${addressOf('z')}:8787`
const WRITE_EVERY_MS = 200
const START_MS_MAX = 90_000
/** After a fault or its end. Several times what a free machine needs, and less than the pauses that TCP reaches in a long silence. */
const WITHIN_MS = 20_000
const RETRY_FOR_MS = 120_000

export class SitesNetwork {
  readonly wires: Namespaces
  readonly checkout: Checkout
  /** Writes that have failed, and processes that have ended by themselves. */
  readonly problems: string[] = []
  readonly #files: NetworkFiles
  readonly #processes = new Map<string, ChildProcess>()
  /** When the newest acknowledged write of each site was begun. */
  readonly #written = { x: 0, y: 0 }
  readonly #writes: Promise<void>[] = []
  readonly #submit: Partial<Record<Site, Submit>> = {}
  /** Through the nodes at x, with a key of its own. */
  #submitBurst: Submit | undefined
  readonly #clients: NodeJS.Timeout[] = []

  private constructor(wires: Namespaces, checkout: Checkout, files: NetworkFiles) {
    this.wires = wires
    this.checkout = checkout
    this.#files = files
  }

  /** Resolves when the network is whole, with the masters of c1 and c2 at x and those of c3 and c4 at y. */
  static async start(wires: Namespaces, folder: string, layout: Layout): Promise<SitesNetwork> {
    const { closed = {}, relay, preset = 'metro', isIdle = false, nodesPerCluster = 2 } = layout
    const checkout = await loadCheckout(layout.checkout)
    const clusters = planLayout({ layout: 'two-company', nodesPerCluster }).map(({ cluster, nodes }) => ({
      cluster,
      nodes: nodes.map((node) => ({ ...node, site: closed[cluster] ?? node.site })),
    }))
    const files = await checkout.createNetwork({
      network: 'sites',
      out: folder,
      clusters,
      addressOf: (node, index) => addressesFrom(addressOf(node.site), 7_100, clusters)(node, index),
      authorityUrl: `http://${CONTROL_PLANE}`,
      preset,
      links: { dialOnly: Object.keys(closed), relays: relay ? [RELAY] : [] },
      // The checker reads the chains over plain HTTP, and each client has a key that no member has admitted.
      settings: { voteJournal: !isIdle, isApiClosed: false },
      worker: await checkout.bundledWorker(),
    })
    layout.prepare?.(files, checkout)
    const network = new SitesNetwork(wires, checkout, files)
    const options = ['--authority-key', files.authorityKeyFile, '--listen', CONTROL_PLANE]
    network.#start('control-plane', 'z', ['control-plane', 'run', join(folder, 'control-plane'), ...options])
    const ofRelay = ['--genesis', files.genesisFile, '--data', join(folder, 'relay'), '--listen', RELAY]
    if (relay) network.#start('relay', 'z', ['relay', 'run', ...ofRelay])
    for (const { node } of files.nodes) network.start(node)
    await network.whole(START_MS_MAX)
    if (isIdle) return network
    await Promise.all([network.#startClient('x'), network.#startClient('y')])
    await network.writes('x', 'y')
    return network
  }

  get files(): NetworkFiles {
    return this.#files
  }

  pidOf(name: string): number {
    return this.#processes.get(name)!.pid!
  }

  signal(name: string, signal: NodeJS.Signals): void {
    this.#processes.get(name)!.kill(signal)
  }

  start(name: string): void {
    const { site, configFile } = this.#files.nodes.find(({ node }) => node === name)!
    this.#start(name, site, ['run', '--config', configFile])
  }

  async kill(name: string): Promise<void> {
    const child = this.#processes.get(name)!
    this.#processes.delete(name)
    child.kill('SIGKILL')
    await once(child, 'exit')
  }

  /** Writes a new record at the site. A failure is one of the `problems`. */
  write(site: Site, value: string): Promise<void> {
    return this.#write(site, value, this.#submit[site]!)
  }

  /** One further client at x writes these records at once. */
  writeBurst(records: number, bytes: number): readonly Promise<void>[] {
    return Array.from({ length: records }, () => this.#write('x', 'v'.repeat(bytes), this.#submitBurst!))
  }

  #write(site: Site, value: string, submit: Submit): Promise<void> {
    const begunAt = performance.now()
    const write = submit({ kind: 'put', key: `write-${this.#writes.length}`, value, ifVersion: 0 }).then(
      ({ id, height, index }) => {
        appendFileSync(this.#acknowledgedFile, `${JSON.stringify({ id, height, index })}\n`)
        this.#written[site] = Math.max(this.#written[site], begunAt)
      },
      (error) => void this.problems.push(String(error)),
    )
    this.#writes.push(write)
    return write
  }

  /** Waits until a write that was begun after this call is acknowledged at each of these sites. */
  async writes(...sites: readonly Site[]): Promise<void> {
    const since = performance.now()
    await waitFor(`writes at ${sites.join(' and ')}`, WITHIN_MS, () =>
      sites.every((site) => this.#written[site] > since),
    )
  }

  /** Whether a write that was begun after this time was acknowledged at the site. */
  hasWritten(site: Site, since: number): boolean {
    return this.#written[site] > since
  }

  /** The nodes that call themselves master under the highest epoch of their cluster, in the order of the clusters. */
  async masters(): Promise<readonly (NodeFiles | undefined)[]> {
    const { nodes } = this.#files
    const views = clusterViews(nodes, await readStatuses(nodes))
    return views.map(({ master }) => nodes.find(({ node }) => node === master))
  }

  /** In the order of the clusters. */
  async epochs(): Promise<readonly number[]> {
    const { nodes } = this.#files
    return clusterViews(nodes, await readStatuses(nodes)).map(({ epoch }) => epoch)
  }

  /** Counted at both ends. */
  async relayedLinks(): Promise<number> {
    return [...(await readStatuses(this.#files.nodes)).values()].flatMap((status) => status?.links?.relayed ?? [])
      .length
  }

  logOf(name: string): string {
    return readFileSync(join(this.#files.folder, `${name}.log`), 'utf8')
  }

  /** Waits until every node has all links, its session and the blocks so far, and every cluster has a master and a standby. */
  async whole(boundMs = WITHIN_MS): Promise<void> {
    const { nodes } = this.#files
    const height = Math.max(...[...(await readStatuses(nodes)).values()].map((status) => status?.height ?? 0))
    await waitFor('the network to be whole', boundMs, async () => {
      const statuses = await readStatuses(nodes)
      const isBack = [...statuses.values()].every(
        (one) =>
          one !== null &&
          one.height >= height &&
          hasLog(one) &&
          one.arbiter.inReach &&
          one.links?.relays.every(({ problem }) => problem === null) &&
          one.peers.connected === nodes.length - 1,
      )
      return isBack && clusterViews(nodes, statuses).every(({ master, syncSet }) => master && syncSet.length === 2)
    })
  }

  /** Ends the writing, and compares every acknowledgement with the chain of every node. */
  async judge(): Promise<Judgement & { readonly acknowledged: number }> {
    const { genesis, nodes } = this.#files
    for (const client of this.#clients) clearInterval(client)
    await Promise.all(this.#writes)
    const height = await waitFor('all nodes to agree', WITHIN_MS, async () => agreedHeight(await readStatuses(nodes)))
    const { judgement } = await check({ genesis, nodes, acknowledgedFile: this.#acknowledgedFile, height })
    return { ...judgement, acknowledged: this.#writes.length }
  }

  get #acknowledgedFile(): string {
    return join(this.#files.folder, 'acknowledged.jsonl')
  }

  #start(name: string, place: string, command: readonly string[]): void {
    const child = this.wires.start(
      place,
      [...this.checkout.HEAP_OPTIONS, this.checkout.batonScript(), ...command],
      join(this.#files.folder, `${name}.log`),
    )
    this.#processes.set(name, child)
    child.once('exit', (code, signal) => {
      if (this.#processes.get(name) === child) this.problems.push(`${name} has ended: ${signal ?? code}`)
    })
  }

  async #startClient(site: Site): Promise<void> {
    const urls = this.#files.nodes.filter((node) => node.site === site).map(({ apiAddress }) => apiAddress)
    const client = new this.checkout.BatonClient({ urls, route: 'turn', retryForMs: RETRY_FOR_MS })
    this.#submit[site] = await participants(this.#files.genesis.network, client)
    const signer = { network: this.#files.genesis.network, pair: await generateKeyPair() }
    if (site === 'x')
      this.#submitBurst = async (action) => (await client.submit((await signAction(signer, action)).bytes)).receipt
    this.#clients.push(setInterval(() => void this.write(site, site), WRITE_EVERY_MS))
  }
}
