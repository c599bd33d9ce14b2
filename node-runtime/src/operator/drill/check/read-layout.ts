/** The layout in a folder of `baton network init` or `baton network assemble`. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { successors } from '@baton/shared/core/mastership/succession'
import type { GenesisCluster } from '@baton/shared/formats/genesis/genesis'
import type { Layout, LayoutCluster } from '@baton/shared/insight/layout'
import type { NodeConfig } from '../../../setup/config/types.ts'
import { siteIn } from '../../control-plane/folder.ts'
import { FOUNDING_FILE, readFounding } from '../../network/founding/founding.ts'
import { configsIn } from '../../network/node-configs.ts'

/** @throws BatonError CONFIG_UNREADABLE, CONFIG_INVALID, GENESIS_INVALID */
export async function readLayout(folder: string): Promise<Layout> {
  if (existsSync(join(folder, FOUNDING_FILE))) {
    const { genesis, members, controlPlaneSite } = await readFounding(folder)
    const nodesOf = (name: string) => members.find(({ cluster }) => cluster === name)!.nodes
    return {
      ...genesis,
      controlPlaneSite,
      clusters: genesis.clusters.map((one) => ({ ...one, nodes: nodesOf(one.cluster) })),
    }
  }
  // The keys may have gone to their hosts already.
  const configs = configsIn(folder, 'to-come')
  const { genesis } = configs[0]!
  const clusters = genesis.clusters.map((one) => configured(one, configs, folder))
  const dialers = configs.flatMap(({ node, links: { dialOnly, relays } }) => (dialOnly ? { node, relays } : []))
  const controlPlaneSite = siteIn(join(folder, 'control-plane'))
  return {
    ...genesis,
    clusters,
    dialers,
    controlPlaneSite,
    noControlPlane: configs.every(({ authorityUrl }) => authorityUrl === null),
  }
}

function configured(known: GenesisCluster, all: readonly NodeConfig[], folder: string): LayoutCluster {
  const configs = all.filter(({ cluster }) => cluster === known.cluster)
  const founder = configs.find(({ node }) => node === known.founder)
  if (founder === undefined) {
    throw new BatonError('CONFIG_UNREADABLE', `${folder} lacks ${known.founder}, the founder of ${known.cluster}`, {
      remedy: 'name a folder with the configurations of all nodes, or check the network while it runs',
    })
  }
  const { node, durability, syncReplicas } = masterAtHome(founder, configs)
  const nodes = configs.map(({ node, site, priority, noFailover, advertise }) => {
    return { node, site, priority, noFailover, address: advertise.api }
  })
  return { ...known, founder: node, policy: { ...known.policy, durability, syncReplicas }, nodes }
}

/** EL9. */
function masterAtHome(founder: NodeConfig, configs: readonly NodeConfig[]): NodeConfig {
  const { home, site } = founder
  if (home === null || !('site' in home) || home.site === site) return founder
  return successors(configs, site).find((other) => other.site === home.site && !other.noFailover) ?? founder
}
