/**
 * Claims and reshapes over HTTP, for a node without a session or a peer that carries them (RG12). They are signed and bound to a
 * version, so repeats are harmless.
 */

import { ERROR_CODES } from '@baton/shared/base/errors'
import { signStatement } from '@baton/shared/trust/statements'
import { createRoute, type OpenAPIHono, z } from '@hono/zod-openapi'
import { codedError } from '../error-answer.ts'
import type { StatementKindOverHttp } from '../objects/authority-api.ts'
import { sourceOf } from '../source.ts'
import { asJson } from './as-json.ts'
import { type AppContext, authorityOf } from './context.ts'
import { json } from './responses.ts'
import { clusterPath, refusalSchema, registrySchema, requestBody, signedAnswer } from './schemas.ts'

const PATHS: { readonly [Kind in StatementKindOverHttp]: string } = { claim: 'claims', reshape: 'reshapes' }
const SUMMARIES: { readonly [Kind in StatementKindOverHttp]: string } = {
  claim: 'Claim the next epoch of a cluster (RG2)',
  reshape: 'Change the sync set of a cluster (RG4)',
}

export function requestRoutes(app: OpenAPIHono<AppContext>): void {
  for (const kind of ['claim', 'reshape'] as const) {
    const route = createRoute({
      method: 'post',
      path: `/v1/networks/{network}/clusters/{cluster}/${PATHS[kind]}`,
      operationId: kind,
      summary: SUMMARIES[kind],
      request: { params: clusterPath, body: { required: true, ...json('Signed statement', requestBody) } },
      responses: {
        200: json('Granted', z.object({ ok: z.literal(true), state: registrySchema, ...signedAnswer })),
        default: json('Refused', refusalSchema.extend(signedAnswer)),
      },
    })
    app.openapi(route, async (context) => {
      const { cluster, authority } = authorityOf(context, context.req.valid('param'))
      const { statement, certificate, nonce } = context.req.valid('json')
      const answer = await authority.request(cluster, kind, statement, certificate, sourceOf(context.req.raw))
      // A refusal without a state is not the registry's: a carrier can cause one, for example with a wrong certificate.
      const signed =
        nonce === undefined || answer.state === null
          ? undefined
          : await signStatement(
              'answer',
              { statement, nonce, reply: JSON.stringify({ t: 'reply', request: nonce, ...answer }) },
              context.var.config.authority.privateKey,
            )
      if (answer.ok) return context.json(asJson({ ...answer, state: answer.state!, ...(signed && { signed }) }), 200)
      const { code, why, retryAfterMs, state } = answer
      const body = { ...codedError(code, why).toJSON(), retryAfterMs, state, signed }
      return context.json(body as never, ERROR_CODES[code].status as never)
    })
  }
}
