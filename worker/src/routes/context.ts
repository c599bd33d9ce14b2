/** Common to all routes but /healthz: a valid configuration, and access to the objects of the network's clusters. */

import type { ClusterId } from '@baton/shared/base/ids'
import type { Result } from '@baton/shared/base/result'
import { memberIn } from '@baton/shared/formats/members/member-list'
import { createMiddleware } from 'hono/factory'
import { type Config, type Env, readConfig } from '../env.ts'
import { answerOf, codedError } from '../error-answer.ts'
import type { DirectoryApi } from '../objects/directory-api.ts'
import { type ClusterObject, clusterAuthority, networkDirectory } from '../place.ts'
import { type Configured, findCluster, knownMembers } from './members.ts'

export interface AppContext {
  Bindings: Env
  Variables: { config: Config }
}

/** Answers CONFIG_INVALID on every route while the configuration is missing or invalid. */
export const requireConfig = createMiddleware<AppContext>(async (context, next) => {
  const read = await readConfig(context.env)
  if (!read.ok) return answerOf(read.error)
  context.set('config', read.config)
  return next()
})

/** For paths with a cluster: a newcomer must be known before `authorityOf` looks for it. Must run after `requireConfig`. */
export const learnNewcomer = createMiddleware<AppContext>(async (context, next) => {
  const { network, cluster } = context.req.param() as { network: string; cluster: string }
  if (network === context.var.config.genesis.network) await findCluster(context, cluster)
  return next()
})

export function checkNetwork(context: Configured, network: string): void {
  const { genesis } = context.var.config
  if (network !== genesis.network)
    throw codedError('UNKNOWN_CLUSTER', `this control plane serves network ${genesis.network}, not ${network}`)
}

export function directoryOf(context: Configured, network: string): DirectoryApi {
  checkNetwork(context, network)
  return networkDirectory(context.env, context.var.config.genesis.network)
}

/** The cluster in a path, and its authority. A call to a Durable Object creates it, so only names of members may get here. */
export function authorityOf(
  context: Configured,
  { network, cluster }: { readonly network: string; readonly cluster: string },
): { readonly cluster: ClusterId; readonly authority: ClusterObject } {
  checkNetwork(context, network)
  const { genesis } = context.var.config
  const found = memberIn(knownMembers(context), cluster as ClusterId)
  if (found === null) throw codedError('UNKNOWN_CLUSTER', `network ${network} has no cluster ${cluster}`)
  return { cluster: found.cluster, authority: clusterAuthority(context.env, genesis.network, found.cluster) }
}

/** Unwraps an object's answer. @throws BatonError with the code and its remedy */
export function answered<T>(answer: Result<T>): T {
  if (!answer.ok) throw codedError(answer.code, answer.why)
  return answer.value
}
