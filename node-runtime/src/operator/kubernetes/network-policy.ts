/** Who may connect to the pods of a cluster. What the pods dial is not limited: the addresses of other members change. */

import type { NodeConfig } from '../../setup/config/types.ts'
import { API_PORT, LABEL, OF_NODES } from './labels.ts'
import { clusterLabels } from './node-manifests.ts'
import { type Manifest, objectName, type Workload } from './workload.ts'

/** @param config of any node of the cluster @param ports of each of its nodes. OVN-Kubernetes takes no names of ports */
export function networkPolicy(
  config: NodeConfig,
  namespace: string,
  ports: readonly Workload['ports'][],
  apiServers: readonly string[],
): Manifest {
  const numbers = (...names: readonly string[]) =>
    [...new Set(ports.flatMap((its) => names.flatMap((name) => its[name] ?? [])))].map((port) => ({ port }))
  const labels = clusterLabels(config)
  const clients = { matchLabels: { [LABEL.client]: 'true' } }
  const ingress = [
    // Peers show their certificates, and a validator's daemon talks to strangers.
    { ports: numbers('peer', 'daemon') },
    {
      ports: numbers(API_PORT),
      from: [
        { podSelector: { matchLabels: OF_NODES } },
        { podSelector: clients },
        { namespaceSelector: clients },
        ...apiServers.map((cidr) => ({ ipBlock: { cidr } })),
      ],
    },
  ]
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: objectName(config.cluster), namespace, labels },
    spec: { podSelector: { matchLabels: labels }, policyTypes: ['Ingress'], ingress },
  }
}
