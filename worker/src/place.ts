/**
 * The only access to the Durable Objects. The first access to an object fixes its location. Its jurisdiction is part of its id: in another one, the same
 * name is another object.
 */
import { JURISDICTIONS, LOCATION_HINTS } from '@baton/shared/base/cloudflare-places'
import { messageOf } from '@baton/shared/base/errors'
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

/** The other values of JURISDICTION that this platform takes; empty stands for none. workerd takes no other. */
export function otherJurisdictions(env: Env): readonly string[] {
  const others = ['', ...JURISDICTIONS].filter((one) => one !== (env.JURISDICTION ?? ''))
  return others.filter((one) => whyNoJurisdiction({ ...env, JURISDICTION: one }) === null)
}

/** CP8: the directories that the same network has, or would have, with each of those. */
export function otherDirectories(env: Env, network: NetworkId): ReadonlyMap<string, DirectoryApi> {
  const usable = otherJurisdictions(env)
  // A hint may lie outside the jurisdiction.
  return new Map(
    usable.map((one) => [one, networkDirectory({ ...env, JURISDICTION: one, LOCATION_HINT: '' }, network)]),
  )
}

/** CP9: null if both variables can be used. */
export function whyNoPlace(env: Env): string | null {
  const { LOCATION_HINT: given } = env
  if (!given || LOCATION_HINTS.includes(given)) return whyNoJurisdiction(env)
  return `LOCATION_HINT = "${given}" is none of ${LOCATION_HINTS.join(', ')}`
}

function whyNoJurisdiction(env: Env): string | null {
  try {
    within(env, env.NETWORK_DIRECTORY)
    return null
  } catch (error) {
    return `JURISDICTION = "${env.JURISDICTION}" cannot be used: ${messageOf(error)}`
  }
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
