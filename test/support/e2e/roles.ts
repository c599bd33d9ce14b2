/** Who does what in a cluster, once it has settled. */
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { acknowledgedHeight } from './load.ts'
import type { E2eNetwork } from './network.ts'
import { askArbiter } from './operator.ts'

const SETTLED_MS_MAX = 60_000

export interface Roles {
  readonly epoch: number
  readonly master: string
  readonly standby: string
  readonly ordinary: readonly string[]
}

/** Waits until the master has its lasting standby: it takes the first node that follows, and then replaces it by one at another site. */
export function rolesIn(network: E2eNetwork, cluster: string): Promise<Roles> {
  const nodes = network.files.nodes.filter((node) => node.cluster === cluster).map(({ node }): string => node)
  const siteOf = (node: string) => network.node(node).files.site
  return waitFor(`a standby of ${cluster} at another site`, SETTLED_MS_MAX, async () => {
    const { epoch, master, syncSet } = (await network.clusters()).find((view) => view.cluster === cluster)!
    const standby = syncSet.find((node) => node !== master)
    if (master === null || standby === undefined || syncSet.length > 2 || siteOf(standby) === siteOf(master)) return
    if ((await network.status(standby))?.electable !== true) return
    return { epoch, master, standby, ordinary: nodes.filter((node) => !syncSet.includes(node)) }
  })
}

/** Waits until each of the clusters has a master that acknowledges a write, and does not recover. */
export async function allVote(network: E2eNetwork, clusters: readonly string[]): Promise<void> {
  for (const cluster of clusters) {
    await acknowledgedHeight(network, [(await network.master(cluster)).name])
    await waitFor(`the end of the recovery of ${cluster}`, SETTLED_MS_MAX, () =>
      askArbiter(network, cluster, async (arbiter) => (await arbiter.status(cluster)).state?.recovering === false),
    )
  }
}
