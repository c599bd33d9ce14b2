/** The objects of a node, and those that the nodes of a cluster share. */

import { existsSync } from 'node:fs'
import { isIP } from 'node:net'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { DATABASE_FILE } from '../../daemon/store/schema.ts'
import { DAILY_BACKUP } from '../../platform/program/systemd-unit.ts'
import { type Address, isLoopback, parseAddress } from '../../platform/sockets/address.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { CONFIG_FILE } from '../network/node-folder.ts'
import { API_PORT, LABEL, OF_NODES } from './labels.ts'
import { ENGINE_HOME, ENGINE_SEED, nodeFiles } from './node-files.ts'
import {
  CONFIG_FOLDER,
  claimFolder,
  isNameOf,
  type Labels,
  type Manifest,
  namesOf,
  nightlyJob,
  objectName,
  type Placement,
  service,
  type Workload,
  workloadManifests,
} from './workload.ts'

export type NodeSizes = Pick<Workload, 'image' | 'storage' | 'memory' | 'cpu'>

/** How long a pod that is to end waits for the turn to stop (EL13). */
const WAIT_SECONDS = 300
/** What a stop may take after that, with the daemon of a validator. */
const STOP_SECONDS = 40
const BACKUPS = 'backups'

export function clusterLabels({ genesis, cluster }: NodeConfig): Labels {
  return { ...OF_NODES, [LABEL.network]: genesis.network, [LABEL.cluster]: cluster }
}

export function nodeLabels(config: NodeConfig): Labels {
  return { ...clusterLabels(config), [LABEL.node]: config.node }
}

/** @throws BatonError BAD_REQUEST, CONFIG_UNREADABLE */
export function nodeManifests(config: NodeConfig, sizes: NodeSizes, placement: Placement) {
  const { node, cluster, site, listen, advertise, engine, dataFolder, peers, links, api } = config
  const { namespace } = placement
  const name = objectName(node)
  const labels = nodeLabels(config)
  const peer = parseAddress(advertise.peer)!
  const isInside = isNameOf(peer.host, name, namespace)
  if (!isInside) checkOutside(node, peer, name, namespace)
  const names = [name, clientService(config)].flatMap((one) => namesOf(one, namespace))
  const { daemonPort, warnings, ...files } = nodeFiles(config, names)
  const daemon = daemonPort === null ? {} : { daemon: daemonPort }
  // The only node of a cluster would wait in vain.
  const waits = peers.some((one) => one.cluster === cluster) ? [`--stop-wait=${WAIT_SECONDS}s`] : []
  const file = `${CONFIG_FOLDER}/${CONFIG_FILE}`
  const workload: Workload = {
    ...{ name, labels, site, ...sizes, ...files },
    args: ['run', '--config', file, ...waits],
    ports: { peer: listen.peer.port, [API_PORT]: listen.api.port, ...daemon },
    checks: checks(),
    stopSeconds: WAIT_SECONDS + STOP_SECONDS,
    prepare: engine === null ? undefined : ['kubernetes', 'prepare', `${CONFIG_FOLDER}/${ENGINE_SEED}`, ENGINE_HOME],
    apartFrom: clusterLabels(config),
    update: 'OnDelete',
  }
  // A node becomes ready only through its peers. The address outlasts the pod, because CometBFT looks a name up only once.
  const always = { publishNotReadyAddresses: true }
  const ports = { peer: peer.port, [API_PORT]: apiPortOf(config), ...daemon }
  const manifests = [
    ...workloadManifests(workload, placement),
    service({ name, namespace, labels }, labels, ports, always),
    nightlyJob(workload, placement, BACKUPS, [
      'backup',
      '--config',
      file,
      '--out',
      claimFolder(BACKUPS),
      ...DAILY_BACKUP,
    ]),
  ]
  const notes = [
    ...warnings,
    ...[...files.claims, BACKUPS].map(
      (purpose) => `create the PersistentVolumeClaim ${name}-${purpose}, for the ${purpose} of ${node}`,
    ),
  ]
  if (api.files.certificate === undefined || (api.files.tokens ?? api.files.clientAuthority) === undefined)
    notes.push(
      `in its pod, the API of ${node} has TLS and asks for a token: give its clients a context (baton operator create)`,
    )
  if (!isInside && daemonPort !== null) {
    notes.push(
      `port ${daemonPort} of the daemon of ${node} is open only inside Kubernetes, at the Service ${name}. If daemons elsewhere dial it at ${peer.host}, open it to them`,
    )
  }
  if (!isInside && links.dialOnly) {
    notes.push(
      `${node} has links.dialOnly, and gets no load balancer. The nodes of ${cluster} still dial it at ${peer.host}, which must lead them to the Service ${name}`,
    )
  } else if (!isInside) {
    const outer = objectName(`${node}-peers`)
    const annotations = isIP(peer.host) === 0 && {
      annotations: { 'external-dns.alpha.kubernetes.io/hostname': peer.host },
    }
    const balanced = { ...always, type: 'LoadBalancer', externalTrafficPolicy: 'Local' }
    const metadata = { name: outer, namespace, labels: clusterLabels(config), ...annotations }
    manifests.push(service(metadata, labels, { peer: peer.port }, balanced))
    notes.push(
      `other nodes dial ${node} at ${peer.host}, which must lead to the load balancer of the Service ${outer}. It opens port ${peer.port} to all who reach it`,
    )
  }
  if (existsSync(join(dataFolder, DATABASE_FILE))) {
    notes.push(
      `${node} has run with ${dataFolder}, and its volume will be empty. Move one node of ${cluster} at a time, and never start the old one again`,
    )
  }
  return { cluster, ports: workload.ports, manifests, notes }
}

/** @param nodes those of one cluster that are written together */
export function clusterManifests(nodes: readonly NodeConfig[], { namespace, siteLabel, zones }: Placement) {
  const config = nodes[0]!
  const { cluster } = config
  const labels = clusterLabels(config)
  const known = nodes.flatMap(({ peers }) => peers.filter((peer) => peer.cluster === cluster).map(({ node }) => node))
  const absent = [...new Set(known)].filter((name) => !nodes.some(({ node }) => node === name))
  // For `maxUnavailable`, Kubernetes counts only the StatefulSets that have a pod. But nodes that are not given may run elsewhere,
  // and a folder does not know those that have joined: a minimum of 0 would let all of them go.
  const budget = absent.length === 0 && nodes.length > 1 ? { minAvailable: nodes.length - 1 } : { maxUnavailable: 1 }
  const notes = [...Map.groupBy(nodes, ({ site }) => zones.get(site) ?? site)].flatMap(([zone, there]) => {
    if (there.length === 1) return []
    const apart =
      new Set(there.map(({ site }) => site)).size > 1
        ? `. Baton takes them for different sites, but they fail together`
        : ''
    return `${there.map(({ node }) => node).join(', ')} share ${siteLabel}=${zone}, and each needs a host of its own there${apart}`
  })
  if (absent.length > 0) {
    notes.push(
      `the budget of ${cluster} misses a node that has no pod, because the folders of ${absent.join(', ')} are not given. If they run here too, write all together`,
    )
  }
  const manifests: readonly Manifest[] = [
    service({ name: clientService(config), namespace, labels }, labels, { [API_PORT]: apiPortOf(config) }),
    {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata: { name: objectName(config.cluster), namespace, labels },
      spec: { ...budget, selector: { matchLabels: labels } },
    },
  ]
  return { manifests, notes }
}

function clientService({ cluster }: NodeConfig): string {
  return objectName(`${cluster}-api`)
}

export function apiPortOf({ advertise }: NodeConfig): number {
  return parseAddress(advertise.api)!.port
}

function checks(): object {
  const get = (path: string) => ({
    httpGet: { path, port: API_PORT, scheme: 'HTTPS' },
  })
  // A pod that a probe ends has nothing to wait for.
  const live = { ...get('/live'), timeoutSeconds: 5, terminationGracePeriodSeconds: STOP_SECONDS }
  return {
    // After a crash, a node first stores what its redo files have.
    startupProbe: { ...live, periodSeconds: 2, failureThreshold: 900 },
    // A node ends by itself when its disk has hung for two minutes.
    livenessProbe: { ...live, periodSeconds: 10, failureThreshold: 15 },
    // The longest failover must not take all nodes out of their Service. Neither must other members: the budget would then refuse every drain.
    readinessProbe: { ...get('/ready?scope=cluster'), timeoutSeconds: 2, periodSeconds: 2, failureThreshold: 5 },
  }
}

function checkOutside(node: string, { host }: Address, name: string, namespace: string): void {
  if (!isLoopback(host) && !/\.svc(\.|$)/.test(host)) return
  throw new BatonError('BAD_REQUEST', `other nodes dial ${node} at ${host}, where its pod will not be`, {
    remedy: `give the node the host ${name}.${namespace}.svc, as with --host '{node}.${namespace}.svc', or a name that other members reach`,
  })
}
