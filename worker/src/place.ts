/**
 * The only access to the Durable Objects: the first access to an object fixes its location and jurisdiction, so every one
 * must pass the same values.
 */
import type { ClusterId, NetworkId } from '@baton/shared/base/ids'
import type { Env } from './env.ts'
import type { AuthorityApi } from './objects/authority-api.ts'
import type { DirectoryApi } from './objects/directory-api.ts'

/** The authority of a cluster: its methods, and the WebSockets of its nodes. */
export interface ClusterObject extends AuthorityApi {
  fetch(request: Request): Promise<Response>
}

/** The object's name contains the cluster name, which is never reused (RG8). */
export function clusterAuthority(env: Env, network: NetworkId, cluster: ClusterId): ClusterObject {
  const namespace = within(env, env.CLUSTER_AUTHORITY)
  return namespace.getByName(`${network}/${cluster}`, hint(env)) as unknown as ClusterObject
}

export function networkDirectory(env: Env, network: NetworkId): DirectoryApi {
  return within(env, env.NETWORK_DIRECTORY).getByName(network, hint(env)) as unknown as DirectoryApi
}

function within<T extends Rpc.DurableObjectBranded>(
  env: Env,
  namespace: DurableObjectNamespace<T>,
): DurableObjectNamespace<T> {
  const { JURISDICTION: jurisdiction } = env
  return jurisdiction ? namespace.jurisdiction(jurisdiction as DurableObjectJurisdiction) : namespace
}

function hint(env: Env): DurableObjectNamespaceGetDurableObjectOptions {
  return env.LOCATION_HINT ? { locationHint: env.LOCATION_HINT as DurableObjectLocationHint } : {}
}
