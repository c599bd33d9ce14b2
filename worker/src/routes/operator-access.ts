/** ID7: the only check of operator tokens and roles. Refused calls become events of the cluster. */

import type { ClusterId, Jws, UnixMs } from '@baton/shared/base/ids'
import type { Result } from '@baton/shared/base/result'
import { whyUnknown } from '@baton/shared/core/membership/standing'
import type { OperatorRole, OperatorToken } from '@baton/shared/formats/statements/types'
import { bearerToken, verifyOperatorToken, withRole } from '@baton/shared/trust/operator-token'
import { peekStatement } from '@baton/shared/trust/statements'
import type { Context } from 'hono'
import { createMiddleware } from 'hono/factory'
import { codedError } from '../error-answer.ts'
import type { OperatorCall } from '../objects/authority-api.ts'
import { type AppContext, answered, authorityOf, checkNetwork } from './context.ts'
import { findCluster } from './members.ts'

export interface OperatorContext {
  Bindings: AppContext['Bindings']
  Variables: AppContext['Variables'] & { operator: OperatorToken; authorization: Jws }
}

/** Requires an operator token with at least this role for the cluster in the path. Answers 401 or 403 otherwise. */
export function operatorAccess(needed: OperatorRole) {
  return createMiddleware<OperatorContext>(async (context, next) => {
    const { network, cluster } = context.req.param() as { network: string; cluster?: string }
    checkNetwork(context, network)
    const known = cluster === undefined ? null : authorityOf(context, { network, cluster }).cluster
    context.set('operator', await admitOperator(context, needed, known))
    context.set('authorization', answered(authorizationOf(context)))
    return next()
  })
}

/** ID11: requires a token of any member: that of an operator, or one that a node or an owner has signed for the registry. */
export const memberAccess = createMiddleware<AppContext>(async (context, next) => {
  const network = context.req.param('network')!
  checkNetwork(context, network)
  const bearer = answered(authorizationOf(context))
  const read = peekStatement('accessToken', bearer)
  if (read.ok) {
    const cluster = await findCluster(context, read.payload.cluster)
    if (cluster === null) throw codedError('UNAUTHENTICATED', whyUnknown(read.payload.cluster))
    answered(await authorityOf(context, { network, cluster }).authority.admitReader(cluster, bearer))
  } else await admitOperator(context as unknown as Context<OperatorContext>, 'viewer', null)
  return next()
})

/** @param of the cluster whose token is needed; null: any */
async function admitOperator(context: Context<OperatorContext>, needed: OperatorRole, of: ClusterId | null) {
  const { network, cluster } = context.req.param() as { network: string; cluster?: string }
  const token = await tokenOf(context, of)
  const admitted = token.ok ? withRole(token.value, needed) : token
  const heardBy = token.ok ? token.value.cluster : cluster
  if (heardBy !== undefined) {
    const { authority, cluster: known } = authorityOf(context, { network, cluster: heardBy })
    const refusal = admitted.ok ? null : { code: admitted.code, why: admitted.why }
    // Only the authority knows whether a token was revoked.
    answered(await authority.admit(known, { ...callOf(context, token.ok ? token.value : null), refusal }))
  }
  return answered(admitted)
}

/** Describes a call for the event that is recorded when it is refused. */
export function callOf(context: Pick<Context, 'req'>, operator: OperatorToken | null): OperatorCall {
  return { call: `${context.req.method} ${context.req.path}`, operator, refusal: null }
}

async function tokenOf(context: Context<OperatorContext>, cluster: ClusterId | null): Promise<Result<OperatorToken>> {
  const bearer = authorizationOf(context)
  if (!bearer.ok) return bearer
  const token = bearer.value
  const { genesis } = context.var.config
  const read = peekStatement('operatorToken', token)
  const named = cluster ?? (read.ok ? await findCluster(context, read.payload.cluster) : null)
  const { network } = genesis
  // Members and their owner keys may have changed since genesis. Every authority knows all changes (ID1, MB42).
  const owners = named === null ? null : await authorityOf(context, { network, cluster: named }).authority.owners(named)
  if (owners !== null && !owners.ok) return owners
  return verifyOperatorToken(owners?.value ?? genesis, cluster, token, Date.now() as UnixMs)
}

function authorizationOf(context: Pick<Context, 'req'>): Result<Jws> {
  return bearerToken(context.req.header('authorization') ?? null)
}
