/** The whole network at once, and what it would do after a loss. For operators of any cluster (ID7). */

import { summaryOf } from '@baton/shared/insight/describe-diagnosis'
import { diagnose } from '@baton/shared/insight/diagnosis'
import { explainLoss } from '@baton/shared/insight/loss'
import type { Overview } from '@baton/shared/insight/overview'
import { createRoute, type OpenAPIHono } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { codedError } from '../error-answer.ts'
import { gatherOverview } from '../objects/gather-overview.ts'
import { networkDirectory } from '../place.ts'
import { asJson } from './as-json.ts'
import type { AppContext } from './context.ts'
import { answered } from './context.ts'
import { askMembers } from './members.ts'
import { type OperatorContext, operatorAccess } from './operator-access.ts'
import { json } from './responses.ts'
import { errorSchema, lossQuery, lossSchema, networkPath, overviewSchema } from './schemas.ts'

const overview = createRoute({
  method: 'get',
  path: '/v1/networks/{network}/overview',
  operationId: 'getOverview',
  summary: 'All clusters with the role and lag of each node, the chain, and what is wrong',
  security: [{ operator: [] }],
  middleware: [operatorAccess('viewer')] as const,
  request: { params: networkPath },
  responses: { 200: json('Overview', overviewSchema), default: json('Error', errorSchema) },
})

const explain = createRoute({
  ...overview,
  path: '/v1/networks/{network}/explain',
  operationId: 'explainNetwork',
  summary: 'What each cluster and the chain would do if sites, nodes, links or the control plane were lost now',
  request: { params: networkPath, query: lossQuery },
  responses: { 200: json('Explanation', lossSchema), default: json('Error', errorSchema) },
})

export function overviewRoutes(app: OpenAPIHono<AppContext>): void {
  const operators = app as unknown as OpenAPIHono<OperatorContext>
  operators.openapi(overview, async (context) => {
    const seen = await overviewOf(context)
    const found = diagnose(seen)
    return context.json(
      asJson({ ...seen, split: seen.split ?? null, problems: found.problems, diagnosis: summaryOf(found) }),
      200,
    )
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
    return context.json(asJson(explainLoss(seen, { sites, nodes, cut, controlPlane: controlPlane === 'lost' })), 200)
  })
}

async function overviewOf(context: Pick<Context<OperatorContext>, 'env' | 'var'>): Promise<Overview> {
  const { network } = context.var.config.genesis
  const lastResults = async () => answered(await networkDirectory(context.env, network).lastResults())
  return gatherOverview(context.env, network, await askMembers(context), lastResults)
}
