/** The names by which the manifests and a rolling restart find each other. */

import { BatonError } from '@baton/shared/base/errors'

export const LABEL = {
  network: 'baton/network',
  cluster: 'baton/cluster',
  node: 'baton/node',
  /** With the value `true`, on the pods and namespaces that the NetworkPolicy lets use the API. */
  client: 'baton/api-client',
} as const

/** The annotation of a StatefulSet with the version that has written it. Manifests of 0.4.0 lack it. */
export const WRITTEN_BY = 'baton/written-by'

/** Every pod of a node has this label. */
export const OF_NODES = { 'app.kubernetes.io/name': 'baton' } as const

/** The container of a node, and its port with the API. */
export const CONTAINER = 'baton'
export const API_PORT = 'api'
/** The init container of a validator's node, which has the same image. */
export const PREPARE_CONTAINER = 'prepare'

/** @throws BatonError BAD_REQUEST */
export function checkNamespace(text: string): string {
  if (/^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/.test(text)) return text
  throw new BatonError('BAD_REQUEST', `--namespace "${text}" is not the name of a namespace`, {
    remedy: 'give at most 63 lower-case letters, digits and dashes',
  })
}

/** @throws BatonError BAD_REQUEST */
export function checkImage(text: string): string {
  if (/^[A-Za-z0-9][A-Za-z0-9._:/@-]{0,511}$/.test(text)) return text
  throw new BatonError('BAD_REQUEST', `"${text}" is not the name of an image`, {
    remedy: 'give it as your registry has it, such as registry.example.org/baton:0.4.0',
  })
}
