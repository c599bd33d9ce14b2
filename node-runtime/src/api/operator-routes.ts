/**
 * MJ1: an arbiter node answers the operators of its cluster, with the same paths and answers as the control plane. Modules with schemas are loaded
 * at the first request, because most nodes never need them.
 */

import type { IncomingMessage } from 'node:http'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import type { OperatorRole, OperatorToken } from '@baton/shared/formats/statements/types'
import type { HttpBindings } from '@hono/node-server'
import type { Context, Hono } from 'hono'
import { answerJson, type ReportRefusal, reply } from './answer.ts'
import type { ApiPorts } from './api-ports.ts'
import { readBody } from './read-body.ts'
import { sourceOf } from './time-slices.ts'

const CLUSTER = '/v1/networks/:network/clusters/:cluster'

/** Gives routes access to the request of Node, beside the web `Request`. */
export interface NodeRequest {
  Bindings: HttpBindings
}

export function operatorRoutes(app: Hono<NodeRequest>, { mainThread, refused }: ApiPorts): void {
  const from = ({ env }: Context<NodeRequest>) => sourceOf(env.incoming)
  function checkArbiter(context: Context<NodeRequest>): Promise<void> {
    const { network, cluster } = context.req.param() as { network: string; cluster: string }
    return mainThread.checkArbiter(from(context), network, cluster)
  }
  /** Reports each refusal, so that attempts with a stolen or guessed token show in the log (RG11). */
  async function admit(context: Context<NodeRequest>, role: OperatorRole): Promise<OperatorToken> {
    try {
      const { bearerToken } = await import('@baton/shared/trust/operator-token')
      const token = bearerToken(context.req.header('authorization') ?? null)
      if (!token.ok) throw new BatonError(token.code, token.why)
      return await mainThread.admit(from(context), token.value, role)
    } catch (error) {
      if (error instanceof BatonError && error.code !== 'BUSY') {
        const { code, message: why } = error
        const source = context.env.incoming.socket.remoteAddress ?? 'unknown'
        refused({ event: 'operator-refused', kind: code, source, code, why: `${context.req.path}: ${why}` })
      }
      throw error
    }
  }
  app.get(CLUSTER, async (context) => {
    await checkArbiter(context)
    await admit(context, 'viewer')
    return json(200, await mainThread.registry(from(context)))
  })
  app.get(`${CLUSTER}/explain`, async (context) => {
    await checkArbiter(context)
    await admit(context, 'viewer')
    return json(200, await mainThread.explain(from(context)))
  })
  app.post(`${CLUSTER}/acts/:act`, async (context) => {
    await checkArbiter(context)
    const { OPERATIONS, operationStatus } = await import('@baton/shared/wire/operations')
    const name = context.req.param('act') as keyof typeof OPERATIONS
    if (!Object.hasOwn(OPERATIONS, name)) {
      throw new BatonError('NOT_FOUND', `there is no operation ${name}`, {
        remedy: `choose from: ${Object.keys(OPERATIONS).join(', ')}`,
      })
    }
    await admit(context, OPERATIONS[name].role)
    const body = await bodyOf(context.env.incoming, refused)
    // ID7: the token may have been revoked while the body arrived.
    const operator = await admit(context, OPERATIONS[name].role)
    const answer = await mainThread.operate(operator, name, body)
    if (answer.ok) return json(200, answer)
    const { code, why, retryAfterMs, state } = answer
    const refusal = { ...new BatonError(code, why).toJSON(), retryAfterMs, state }
    return json(operationStatus(code), refusal)
  })
}

/** Hono's `bodyLimit` fails without a `content-length`: it gives the global `Request` an object of the adapter, which is not a `Request`. */
export async function bodyOf(request: IncomingMessage, refused: ReportRefusal): Promise<string> {
  const body = await readBody(request, LIMITS.controlBodyBytes, refused)
  return Buffer.from(body.buffer, body.byteOffset, body.byteLength).toString()
}

function json(status: number, value: unknown): Response {
  return reply(answerJson(status, value))
}
