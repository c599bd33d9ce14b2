/** The whole network at once, and what it would do after a loss. For operators of any cluster (ID7). */
import { explainLoss } from '@baton/shared/insight/loss'
import type { Overview } from '@baton/shared/insight/overview'
import { problemsOf } from '@baton/shared/insight/problems'
import { createRoute, type OpenAPIHono } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { codedError } from '../error-answer.ts'
import { gatherOverview } from '../objects/gather-overview.ts'
import type { AppContext } from './context.ts'
import { askMembers } from './members.ts'
import { type OperatorContext, operatorAccess } from './operator-access.ts'
import { json } from './responses.ts'
import { errorSchema, lossQuery, lossSchema, networkPath, overviewSchema } from './schemas.ts'

const overview = createRoute({
  method: 'get',
  path: '/v1/networks/{network}/overview',
  summary: 'All clusters with the role and lag of each node, the chain, and what is wrong',
  security: [{ operator: [] }],
  middleware: [operatorAccess('viewer')] as const,
  request: { params: networkPath },
  responses: { 200: json('Overview', overviewSchema), default: json('Error', errorSchema) },
})

const explain = createRoute({
  ...overview,
  path: '/v1/networks/{network}/explain',
  summary: 'What each cluster and the chain would do if sites, nodes, links or the control plane were lost now',
  request: { params: networkPath, query: lossQuery },
  responses: { 200: json('Explanation', lossSchema), default: json('Error', errorSchema) },
})

export function overviewRoutes(app: OpenAPIHono<AppContext>): void {
  const operators = app as unknown as OpenAPIHono<OperatorContext>
  operators.openapi(overview, async (context) => {
    const seen = await overviewOf(context)
    return context.json({ ...seen, problems: problemsOf(seen) } as never, 200)
  })
  operators.openapi(explain, async (context) => {
    const { sites = [], nodes = [], cut = [], controlPlane } = context.req.valid('query')
    if (new Set(cut).size === 1) throw codedError('BAD_REQUEST', 'a cut is between at least two sites')
    const seen = await overviewOf(context)
    const all = seen.clusters.flatMap((facts) => facts.nodes)
    const unknown = [
      ...[...sites, ...cut].filter((name) => !all.some(({ site }) => site === name)).map((name) => `site ${name}`),
      ...nodes.filter((name) => !all.some(({ node }) => node === name)).map((name) => `node ${name}`),
    ]
    if (unknown.length > 0) throw codedError('BAD_REQUEST', `network ${seen.network} has no ${unknown[0]}`)
    return context.json(explainLoss(seen, { sites, nodes, cut, controlPlane: controlPlane === 'lost' }) as never, 200)
  })
}

async function overviewOf(context: Pick<Context<OperatorContext>, 'env' | 'var'>): Promise<Overview> {
  return gatherOverview(context.env, context.var.config.genesis.network, await askMembers(context))
}
