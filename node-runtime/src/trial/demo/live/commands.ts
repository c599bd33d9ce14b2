/** The actions behind the keys of the live view and the buttons of its console. Each returns the message to show. */
import { BatonError } from '@baton/shared/base/errors'
import type { DemoNetwork } from '../../local-network/network.ts'
import { askSwitchover } from '../switchover.ts'
import type { Observer } from './observer.ts'

export class Commands {
  readonly #network: DemoNetwork
  readonly #observer: Observer

  constructor(network: DemoNetwork, observer: Observer) {
    this.#network = network
    this.#observer = observer
  }

  async killMaster(cluster: string): Promise<string> {
    const node = await this.#master(cluster)
    this.#observer.struck([cluster])
    await node.kill()
    return `killed ${node.files.node}, the master of ${cluster}`
  }

  async freezeMaster(cluster: string): Promise<string> {
    const node = await this.#master(cluster)
    this.#observer.struck([cluster])
    node.freeze()
    return `froze ${node.files.node}, the master of ${cluster}: its connections stay open, but it does not answer`
  }

  /** Kills the site of the cluster's master. */
  async killSite(cluster: string): Promise<string> {
    const master = await this.#master(cluster)
    const { site } = master.files
    const lost = this.#network.nodes.filter(({ files }) => files.site === site)
    const names = new Set<string>(lost.map(({ files }) => files.node))
    const clusters = (await this.#network.clusters()).filter((view) => view.master !== null && names.has(view.master))
    this.#observer.struck(clusters.map((view) => view.cluster))
    await Promise.all(lost.map((node) => node.kill()))
    return `killed all ${lost.length} nodes of site ${site.toUpperCase()}`
  }

  /** A planned switch, not a fault. The arbiter refuses it if it is not possible now. */
  async switchOver(cluster: string): Promise<string> {
    const node = await this.#master(cluster)
    await askSwitchover(this.#network, cluster)
    return `switching over ${cluster}: ${node.files.node} stays master until its standby has taken over`
  }

  /** Wakes frozen nodes and restarts dead ones. */
  async heal(): Promise<string> {
    const { woken, started } = await this.#network.repair()
    if (woken + started === 0) return 'nothing to repair: all nodes are running'
    return `woke ${woken} and restarted ${started} nodes`
  }

  async #master(cluster: string) {
    const view = (await this.#network.clusters()).find((candidate) => candidate.cluster === cluster)
    const master = this.#network.nodes.find(({ files }) => files.node === view?.master)
    if (master !== undefined) return master
    throw new BatonError('BAD_REQUEST', `${cluster} has no master at the moment`, {
      remedy: 'repair the network, or choose another cluster',
    })
  }
}
