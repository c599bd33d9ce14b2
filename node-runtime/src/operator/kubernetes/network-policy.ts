/** Who may connect to the pods of a cluster. What the pods dial is not limited: the addresses of other members change. */

import type { NodeConfig } from '../../setup/config/types.ts'
import { API_PORT, LABEL, OF_NODES } from './labels.ts'
import { clusterLabels } from './node-manifests.ts'
import { type Manifest, objectName } from './workload.ts'

/** @param config of any node of the cluster */
export function networkPolicy(config: NodeConfig, namespace: string): Manifest {
  const labels = clusterLabels(config)
  const clients = { matchLabels: { [LABEL.client]: 'true' } }
  const ingress = [
    // Peers show their certificates, and a validator's daemon talks to strangers.
    { ports: [{ port: 'peer' }, { port: 'daemon' }] },
    {
      ports: [{ port: API_PORT }],
      from: [{ podSelector: { matchLabels: OF_NODES } }, { podSelector: clients }, { namespaceSelector: clients }],
    },
  ]
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: objectName(config.cluster), namespace, labels },
    spec: { podSelector: { matchLabels: labels }, policyTypes: ['Ingress'], ingress },
  }
}
