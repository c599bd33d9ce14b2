/** The whole network at once, and what it would do after a loss. For operators of any cluster (ID7). */
import type { UnixMs } from '@baton/shared/ids'
import { explainLoss } from '@baton/shared/insight/loss'
import { type Overview, unknownCluster } from '@baton/shared/insight/overview'
import { problemsOf } from '@baton/shared/insight/problems'
import { createRoute, type OpenAPIHono } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { codedError } from '../error-answer.ts'
import type { SeenCluster } from '../objects/authority-api.ts'
import { type AppContext, answered, authorityOf } from './context.ts'
import { type OperatorContext, operatorAccess } from './operator-access.ts'
import { json } from './responses.ts'
import { errorSchema, lossQuery, lossSchema, networkPath, overviewSchema } from './schemas.ts'

/** A block may be this late, as for the alert of a node, and its report takes another second. */
const LATE_MS = 6_000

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
  summary: 'What each cluster and the chain would do if sites, nodes or the control plane were lost now',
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
    const { sites = [], nodes = [], controlPlane } = context.req.valid('query')
    const seen = await overviewOf(context)
    const all = seen.clusters.flatMap((facts) => facts.nodes)
    const unknown = [
      ...sites.filter((name) => !all.some(({ site }) => site === name)).map((name) => `site ${name}`),
      ...nodes.filter((name) => !all.some(({ node }) => node === name)).map((name) => `node ${name}`),
    ]
    if (unknown.length > 0) throw codedError('BAD_REQUEST', `network ${seen.network} has no ${unknown[0]}`)
    return context.json(explainLoss(seen, { sites, nodes, controlPlane: controlPlane === 'lost' }) as never, 200)
  })
}

async function overviewOf(context: Pick<Context<OperatorContext>, 'env' | 'var'>): Promise<Overview> {
  const { network, clusters, heartbeatBlockMs } = context.var.config.genesis
  const seen = await Promise.all(
    clusters.map(async (known): Promise<SeenCluster> => {
      const { cluster, authority } = authorityOf(context, { network, cluster: known.cluster })
      try {
        return answered(await authority.facts(cluster))
      } catch (error) {
        // One object that fails must not hide the other clusters.
        console.error(`no facts of ${cluster}`, error)
        return { facts: unknownCluster(known), top: null }
      }
    }),
  )
  const [top] = seen.flatMap((one) => one.top ?? []).sort((a, b) => b.height - a.height || b.forMs - a.forMs)
  const chain = top && { height: top.height, lastBlockMsAgo: top.forMs, stands: top.forMs > heartbeatBlockMs + LATE_MS }
  const facts = seen.map((one) => one.facts)
  return { network, at: Date.now() as UnixMs, node: null, controlPlaneUp: true, chain: chain ?? null, clusters: facts }
}
