/** Operations: `POST …/acts/{act}`, each with its required role (ID7). */

import type { UnixMs } from '@baton/shared/base/ids'
import type { OperatorAction } from '@baton/shared/core/mastership/registry/messages'
import { operationIdOf } from '@baton/shared/wire/generated-clients'
import { OPERATIONS, operationStatus } from '@baton/shared/wire/operations'
import { createRoute, type OpenAPIHono } from '@hono/zod-openapi'
import { codedError } from '../error-answer.ts'
import { asJson } from './as-json.ts'
import { type AppContext, authorityOf } from './context.ts'
import { type OperatorContext, operatorAccess } from './operator-access.ts'
import { json } from './responses.ts'
import { clusterPath, operationAnswerSchema, refusalSchema } from './schemas.ts'

export function operationRoutes(app: OpenAPIHono<AppContext>): void {
  const operators = app as unknown as OpenAPIHono<OperatorContext>
  for (const name of Object.keys(OPERATIONS) as OperatorAction['act'][]) {
    const { role, summary, body, action, refusal: refusalOf } = OPERATIONS[name]
    const route = createRoute({
      method: 'post',
      path: `/v1/networks/{network}/clusters/{cluster}/acts/${name}`,
      operationId: operationIdOf(name),
      summary,
      description: `Role: ${role}. Every call is recorded as an event, including refused ones.`,
      security: [{ operator: [] }],
      middleware: [operatorAccess(role)] as const,
      request: {
        params: clusterPath,
        body: { required: true, ...json('The reason, and the parameters of the operation', body) },
      },
      responses: { 200: json('Done', operationAnswerSchema), default: json('Refused', refusalSchema) },
    })
    operators.openapi(route, async (context) => {
      const { cluster, authority } = authorityOf(context, context.req.valid('param'))
      const asked = context.req.valid('json')
      const now = Date.now() as UnixMs
      const late = refusalOf(asked, now)
      if (late !== null) throw codedError('BAD_REQUEST', late)
      const answer = await authority.operate(cluster, {
        operator: context.var.operator,
        authorization: context.var.authorization,
        why: asked.why,
        against: asked.against ?? null,
        dryRun: asked.dryRun,
        action: action(asked, now),
      })
      if (answer.ok) return context.json(asJson({ ...answer, dryRun: asked.dryRun }), 200)
      const { code, why, retryAfterMs, state } = answer
      const refusal = { ...codedError(code, why).toJSON(), retryAfterMs, state }
      return context.json(refusal as never, operationStatus(code) as never)
    })
  }
}
