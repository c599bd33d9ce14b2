import { relative } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { siteThatLeavesOne } from '@baton/shared/insight/going-live'
import { readModuleFile } from '../../daemon/chain/application/module-file.ts'
import { install } from '../../daemon/chain/application/module-folder.ts'
import { applicationIn } from '../../operator/application/trial-genesis.ts'
import { bundledWorker } from '../../operator/control-plane/bundled-worker.ts'
import { addressesFrom } from '../../operator/network/addresses.ts'
import { hostOption } from '../../operator/network/host-option.ts'
import { createNetwork } from '../../operator/network/init.ts'
import { LAYOUTS, planLayout } from '../../operator/network/layouts.ts'
import type { ClusterTerms } from '../../operator/network/new-genesis.ts'
import { nextSteps } from '../../operator/network/next-steps.ts'
import { type ClusterPlan, withMajorities } from '../../operator/network/plan.ts'
import { newAuthorityUrlOf } from '../../platform/http/authority-url.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { isLoopback } from '../../platform/sockets/address.ts'
import type { Options } from './commands.ts'
import { clusterTermsOf, networkTermsOf, oneOf } from './genesis-options.ts'

/** @throws BatonError BAD_REQUEST, CONFIG_INVALID, STORAGE_FAILED */
export async function networkInit(options: Options['network']['init']): Promise<void> {
  const { network, out, nodesPerCluster, host, basePort, controlPlaneSite, location, jurisdiction } = options
  const layout = oneOf('--layout', options.layout, LAYOUTS)
  const planned = planLayout({
    layout,
    nodesPerCluster,
    ...(options.clusters === undefined ? {} : { clusters: options.clusters }),
    ...(options.sites === undefined ? {} : { sites: options.sites }),
  })
  const clusters = withMajorities(planned, options.majority ?? [])
  const addressOf = addressesFrom(host, basePort, clusters)
  const authorityUrl = controlPlaneOf(options, clusters)
  if (authorityUrl === null && (location ?? jurisdiction ?? controlPlaneSite) !== undefined) {
    throw new BatonError('BAD_REQUEST', 'a place of the control plane is named, but the network has none', {
      remedy: 'give --authority-url',
    })
  }
  const module = options.application === undefined ? null : readModuleFile(options.application)
  const files = await createNetwork({
    network,
    out,
    clusters,
    addressOf,
    authorityUrl,
    location,
    jurisdiction,
    links: { dialOnly: options.dialOnly, relays: options.relays },
    worker: await bundledWorker(),
    ...withDurability(clusterTermsOf(options), clusters, isLoopback(hostOption(host, ['{node}', '{site}']))),
    ...networkTermsOf(options),
    ...(module && { application: await applicationIn(module.file) }),
  })
  if (module !== null) for (const { dataFolder } of files.nodes) install(dataFolder, module)
  if (options.json) {
    printJson({
      network,
      folder: files.folder,
      genesis: files.genesisFile,
      authorityKey: files.authorityKeyFile,
      context: files.contextFile,
      owners: files.owners,
      nodes: files.nodes.map(({ node, cluster, site, configFile, peerAddress, apiAddress }) => {
        return { node, cluster, site, config: configFile, peer: peerAddress, api: apiAddress }
      }),
    })
  } else
    print(
      nextSteps(files, {
        folder: relative(process.cwd(), files.folder) || '.',
        authorityUrl,
        controlPlaneSite,
        location,
      }),
    )
}

/**
 * Other members have each acknowledged write on their disks. The only member has it on one disk, unless its master waits for a standby. That wait
 * must not stop the chain when a site is lost, so it is the default only where two nodes remain.
 */
function withDurability(terms: ClusterTerms, clusters: readonly ClusterPlan[], isTrial: boolean): ClusterTerms {
  const [only, other] = clusters
  if (other !== undefined || terms.policy?.durability !== undefined) return terms
  const fragile = siteThatLeavesOne(only!.nodes)
  if (fragile === null && terms.policy?.syncReplicas !== 0)
    return { ...terms, policy: { durability: 'required', ...terms.policy } }
  if (isTrial) return terms
  const why = fragile ? `the loss of site ${fragile} leaves it fewer than two nodes` : 'its policy has no standby'
  throw new BatonError('BAD_REQUEST', `${only!.cluster} is the only member, and ${why}: choose a --durability`, {
    remedy:
      'with "required", the chain then stops until a standby is back. With "preferred", it goes on, and new writes are on one disk only. Three sites with a node each need no choice',
  })
}

/** Null: the network has none. Several members need its directory, whoever their arbiters are. */
function controlPlaneOf(
  { authorityUrl, host }: Options['network']['init'],
  clusters: readonly ClusterPlan[],
): string | null {
  if (authorityUrl !== undefined) return newAuthorityUrlOf(authorityUrl)
  if (clusters.length === 1 && clusters[0]!.arbiter === 'majority') return null
  if (isLoopback(host)) return 'http://127.0.0.1:8787'
  throw new BatonError('BAD_REQUEST', 'nodes on other hosts need the address of their control plane', {
    remedy:
      'give --authority-url. Only a single cluster that is its own arbiter needs none: see docs/network/own-arbiter.md',
  })
}
