/** The folder that `baton kubernetes write` makes. Its kustomization leaves out the Secrets, so that it builds from version control. */

import { BatonError } from '@baton/shared/base/errors'
import { stringify } from 'yaml'
import type { FileToWrite } from '../../platform/files/write-files.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { CONTROL_PLANE, type ControlPlaneSource, controlPlaneManifests } from './control-plane-manifests.ts'
import { networkPolicy } from './network-policy.ts'
import { clusterManifests, type NodeSizes, nodeManifests } from './node-manifests.ts'
import { alertRules, clusterScrape, prometheusConfig, serviceMonitor } from './scraping.ts'
import { isNameOf, type Manifest, type Placement } from './workload.ts'

export interface Deployment {
  readonly nodes: readonly NodeConfig[]
  readonly sizes: NodeSizes
  readonly controlPlane: ControlPlaneSource | null
  readonly placement: Placement
  /** The networks from which the API server of Kubernetes reaches pods, in CIDR notation. */
  readonly apiServers?: readonly string[]
}

export const SECRETS = 'secrets.yaml'
const POLICY = 'network-policy.yaml'

/** `notes` are what the operator must still see to. @throws BatonError BAD_REQUEST, and what a folder's files cause */
export function manifestFiles({ nodes, sizes, controlPlane, placement, apiServers = [] }: Deployment): {
  files: FileToWrite[]
  notes: string[]
} {
  const { namespace } = placement
  const clusters = [...new Map(nodes.map((config) => [config.cluster, config])).values()]
  const ofNodes = nodes.map((config) => ({
    path: `node-${config.node}.yaml`,
    ...nodeManifests(config, sizes, placement),
  }))
  const portsOf = ({ cluster }: NodeConfig) => ofNodes.flatMap((one) => (one.cluster === cluster ? [one.ports] : []))
  const ofClusters = [...Map.groupBy(nodes, ({ cluster }) => cluster)].map(([cluster, its]) => ({
    path: `cluster-${cluster}.yaml`,
    ...clusterManifests(its, placement),
  }))
  const parts = [
    ...ofNodes,
    ...ofClusters,
    ...(controlPlane === null
      ? []
      : [{ path: 'control-plane.yaml', manifests: controlPlaneManifests(controlPlane, placement) }]),
  ]
  const all = parts.flatMap(({ manifests }) => manifests)
  checkNames(all)
  const isSecret = ({ kind }: Manifest) => kind === 'Secret'
  const resources = [...parts.map(({ path }) => path), ...(nodes.length === 0 ? [] : [POLICY])]
  const scrapes = [
    ...nodes.map((config) => serviceMonitor(config, namespace)),
    ...clusters.flatMap((config) => clusterScrape(config, namespace) ?? []),
  ]
  const files = [
    {
      path: 'kustomization.yaml',
      content: yamlOf([{ apiVersion: 'kustomize.config.k8s.io/v1beta1', kind: 'Kustomization', resources }]),
    },
    { path: '.gitignore', content: `${SECRETS}\n` },
    { path: SECRETS, content: yamlOf(all.filter(isSecret)), secret: true },
    ...parts.map(({ path, manifests }) => ({ path, content: yamlOf(manifests.filter((one) => !isSecret(one))) })),
    ...(nodes.length === 0
      ? []
      : [
          {
            path: POLICY,
            content: yamlOf(clusters.map((config) => networkPolicy(config, namespace, portsOf(config), apiServers))),
          },
          { path: 'monitoring/operator.yaml', content: yamlOf(scrapes) },
          { path: 'monitoring/rules.yaml', content: yamlOf([alertRules(namespace)]) },
          { path: 'monitoring/prometheus.yml', content: yamlOf([prometheusConfig(nodes, clusters, namespace)]) },
        ]),
  ]
  const urls = new Set(nodes.flatMap(({ authorityUrl }) => authorityUrl ?? []))
  const unreached =
    controlPlane === null ? [] : [...urls].filter((url) => !leadsTo(new URL(url), controlPlane, namespace))
  const ways = unreached.map(
    (url) =>
      `the nodes call the control plane at ${url}, which must lead to port ${CONTROL_PLANE.port} of the Service ${CONTROL_PLANE.name}`,
  )
  const apart =
    controlPlane === null ? [] : ['the control plane needs a host on which no node runs, and waits until there is one']
  const roll =
    nodes.length === 0 || apiServers.length > 0
      ? []
      : [
          `${POLICY} keeps the API server from the nodes, and baton roll asks through it: name its addresses with --api-server`,
        ]
  return { files, notes: [...[...ofNodes, ...ofClusters].flatMap(({ notes }) => notes), ...ways, ...apart, ...roll] }
}

function leadsTo({ hostname, port, protocol }: URL, { tls }: ControlPlaneSource, namespace: string): boolean {
  return (
    isNameOf(hostname, CONTROL_PLANE.name, namespace) &&
    port === `${CONTROL_PLANE.port}` &&
    protocol === (tls === null ? 'http:' : 'https:')
  )
}

function checkNames(manifests: readonly Manifest[]): void {
  const names = manifests.map(({ kind, metadata }) => `${kind} ${metadata.name}`)
  const twice = names.find((name, at) => names.indexOf(name) !== at)
  if (twice === undefined) return
  throw new BatonError('BAD_REQUEST', `the ${twice} would be there twice`, {
    remedy: 'name each folder once, and put nodes whose names collide into different namespaces',
  })
}

/** Kubernetes reads YAML 1.1, where a bare `y` is true, and kustomize reads 1.2. So a text is quoted if either would take it for something else. */
function yamlOf(documents: readonly object[]): string {
  const options = { version: '1.1', compat: 'core', aliasDuplicateObjects: false, lineWidth: 0 } as const
  return documents.map((document) => stringify(document, options)).join('---\n')
}
