/** What Prometheus needs to scrape the nodes under the job names that `monitoring/alerts.yml` expects. */

import { join } from 'node:path'
import { parse } from 'yaml'
import { parseAddress } from '../../platform/sockets/address.ts'
import { readText } from '../../platform/text/read-text.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { API_PORT, OF_NODES } from './labels.ts'
import { apiPortOf, nodeLabels } from './node-manifests.ts'
import { type Manifest, objectName } from './workload.ts'

/** The operator makes it, with the keys below. A plain Prometheus has them as files in a folder of this name. */
const SECRET = 'baton-scrape'
const KEYS = { ca: 'api-ca.pem', api: 'api.token', viewer: (cluster: string) => `${cluster}.viewer.token` }

/** A checkout runs the sources; in the package, all bundles are in one folder. */
const RULES_FILE = join(
  import.meta.dirname,
  import.meta.filename.endsWith('.ts') ? '../../..' : '..',
  'monitoring/alerts.yml',
)

/** For the Prometheus Operator. */
export function alertRules(namespace: string): Manifest {
  const metadata = { name: 'baton', namespace, labels: OF_NODES }
  return { apiVersion: 'monitoring.coreos.com/v1', kind: 'PrometheusRule', metadata, spec: parse(readText(RULES_FILE)) }
}

/** For the Prometheus Operator: one for each node, since each has a certificate for its own name. */
export function serviceMonitor(config: NodeConfig, namespace: string): Manifest {
  const { hasTokens, serverName } = accessOf(config)
  const endpoint = {
    port: API_PORT,
    path: '/metrics',
    scheme: 'https',
    tlsConfig: { serverName, ca: { secret: { name: SECRET, key: KEYS.ca } } },
    ...(hasTokens && { authorization: { credentials: { name: SECRET, key: KEYS.api } } }),
    // The address of a pod changes with each start.
    relabelings: [
      { action: 'replace', targetLabel: 'job', replacement: 'baton' },
      { action: 'replace', targetLabel: 'instance', replacement: targetOf(config, namespace) },
    ],
  }
  const labels = nodeLabels(config)
  const metadata = { name: objectName(config.node), namespace, labels }
  const spec = { selector: { matchLabels: labels }, endpoints: [endpoint] }
  return { apiVersion: 'monitoring.coreos.com/v1', kind: 'ServiceMonitor', metadata, spec }
}

/** For the Prometheus Operator: the cluster as its control plane sees it, wherever that runs. Null without a control plane. */
export function clusterScrape(config: NodeConfig, namespace: string): Manifest | null {
  const place = placeAtControlPlane(config)
  if (place === null) return null
  const { cluster } = config
  const spec = {
    scheme: place.scheme.toUpperCase(),
    metricsPath: place.path,
    authorization: { credentials: { name: SECRET, key: KEYS.viewer(cluster) } },
    staticConfigs: [{ targets: [place.host] }],
    relabelings: [{ action: 'replace', targetLabel: 'job', replacement: `baton-clusters-${cluster}` }],
  }
  return {
    apiVersion: 'monitoring.coreos.com/v1alpha1',
    kind: 'ScrapeConfig',
    metadata: { name: objectName(cluster), namespace },
    spec,
  }
}

/** The same for a Prometheus without the operator. @param clusters one node of each */
export function prometheusConfig(
  nodes: readonly NodeConfig[],
  clusters: readonly NodeConfig[],
  namespace: string,
): object {
  const ofNodes = nodes.map((config) => {
    const { hasTokens, serverName } = accessOf(config)
    return {
      job_name: `baton-${config.node}`,
      scheme: 'https',
      tls_config: { server_name: serverName, ca_file: `${SECRET}/${KEYS.ca}` },
      ...(hasTokens && { authorization: { credentials_file: `${SECRET}/${KEYS.api}` } }),
      static_configs: [{ targets: [targetOf(config, namespace)], labels: { job: 'baton' } }],
    }
  })
  const ofClusters = clusters.flatMap((config) => {
    const place = placeAtControlPlane(config)
    if (place === null) return []
    return {
      job_name: `baton-clusters-${config.cluster}`,
      scheme: place.scheme,
      metrics_path: place.path,
      authorization: { credentials_file: `${SECRET}/${KEYS.viewer(config.cluster)}` },
      static_configs: [{ targets: [place.host] }],
    }
  })
  return { scrape_configs: [...ofNodes, ...ofClusters] }
}

function targetOf(config: NodeConfig, namespace: string): string {
  return `${objectName(config.node)}.${namespace}.svc:${apiPortOf(config)}`
}

function accessOf({ api: { files }, advertise }: NodeConfig) {
  return {
    hasTokens: files.tokens !== undefined || files.clientAuthority === undefined,
    serverName: parseAddress(advertise.api)!.host,
  }
}

function placeAtControlPlane({ authorityUrl, genesis, cluster }: NodeConfig) {
  if (authorityUrl === null) return null
  const { protocol, host, pathname } = new URL(authorityUrl)
  const path = `${pathname.replace(/\/$/, '')}/v1/networks/${genesis.network}/clusters/${cluster}/metrics`
  return { scheme: protocol.slice(0, -1), host, path }
}
