/** ID7: the only check of operator tokens and roles. Refused calls become events of the cluster. */

import type { ClusterId, Jws, UnixMs } from '@baton/shared/base/ids'
import type { Result } from '@baton/shared/base/result'
import type { OperatorRole, OperatorToken } from '@baton/shared/formats/statements/types'
import { bearerToken, verifyOperatorToken, withRole } from '@baton/shared/trust/operator-token'
import { peekStatement } from '@baton/shared/trust/statements'
import type { Context } from 'hono'
import { createMiddleware } from 'hono/factory'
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
    const token = await tokenOf(context, known)
    const admitted = token.ok ? withRole(token.value, needed) : token
    const heardBy = known ?? (token.ok ? token.value.cluster : null)
    if (heardBy !== null) {
      const { authority } = authorityOf(context, { network, cluster: heardBy })
      const refusal = admitted.ok ? null : { code: admitted.code, why: admitted.why }
      // Only the authority knows whether a token was revoked.
      answered(await authority.admit(heardBy, { ...callOf(context, token.ok ? token.value : null), refusal }))
    }
    context.set('operator', answered(admitted))
    context.set('authorization', answered(authorizationOf(context)))
    return next()
  })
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
