/** Reports whether the Worker is configured. The only route that works without a valid configuration. */

import { BatonError } from '@baton/shared/base/errors'
import type { NetworkId } from '@baton/shared/base/ids'
import { createRoute, type OpenAPIHono, z } from '@hono/zod-openapi'
import { type Env, readConfig } from '../env.ts'
import { isAnyUsed } from '../objects/directory/jurisdiction.ts'
import { networkDirectory, otherDirectories, otherJurisdictions } from '../place.ts'
import { asideFor } from '../standing-aside.ts'
import { VERSION } from '../version.ts'
import type { AppContext } from './context.ts'
import { json } from './responses.ts'
import { errorSchema } from './schemas.ts'

const health = createRoute({
  method: 'get',
  path: '/healthz',
  operationId: 'getHealth',
  summary: 'Health and configuration',
  responses: {
    200: json(
      'Healthy',
      z.object({
        ok: z.literal(true),
        network: z.string(),
        clusters: z.int(),
        genesis: z.string(),
        version: z.string(),
        authorityKey: z.string(),
        now: z.int(),
        location: z
          .string()
          .nullish()
          .openapi({ description: 'LOCATION_HINT, at Cloudflare. Null: a new network still lacks it.' }),
      }),
    ),
    500: json('Not configured', errorSchema),
    503: json('For a moment, so that a proxy tries the other control plane. Never with the query `live`', errorSchema),
  },
})

/** Network and jurisdiction that the directory has confirmed to this isolate. Later probes then cost no call. */
let confirmed: string | undefined

/** CP10: null if the hint is still due. Only the wrangler.toml of a new network has FIRST_JURISDICTION from the start. */
function locationOf(env: Env): string | null | undefined {
  if (otherJurisdictions(env).length === 0) return undefined
  return env.LOCATION_HINT || (env.FIRST_JURISDICTION === undefined ? undefined : null)
}

/** CP8. A directory that does not answer is no fault of the configuration: its own routes report that. */
async function whyMoved(env: Env, network: NetworkId): Promise<BatonError | null> {
  const place = `${network}/${env.JURISDICTION ?? ''}`
  if (place === confirmed || otherJurisdictions(env).length === 0) return null
  // The directory would stay near this caller.
  if (locationOf(env) === null) {
    const isUsed = await isAnyUsed(otherDirectories(env, network))
    if (isUsed === false) confirmed = place
    if (isUsed !== true) return null
  }
  const placed = await networkDirectory(env, network)
    .checkPlace()
    .catch(() => null)
  if (placed?.ok) confirmed = place
  return placed?.ok === false && placed.code === 'CONFIG_INVALID' ? new BatonError(placed.code, placed.why) : null
}

export function healthRoute(app: OpenAPIHono<AppContext>): void {
  app.openapi(health, async (context) => {
    const read = await readConfig(context.env)
    if (!read.ok) return context.json(read.error.toJSON(), 500)
    const { genesis, genesisHash, authority } = read.config
    const moved = await whyMoved(context.env, genesis.network)
    if (moved !== null) return context.json(moved.toJSON(), 500)
    const frozen = context.req.query('live') === undefined ? asideFor(Date.now()) : null
    if (frozen !== null) {
      const why = `the registry of ${frozen} cannot be restored here now, and another control plane may have it`
      return context.json(new BatonError('UNREACHABLE', why, { remedy: `see baton explain ${frozen}` }).toJSON(), 503)
    }
    const location = locationOf(context.env)
    const body = {
      ok: true as const,
      network: genesis.network,
      clusters: genesis.clusters.length,
      genesis: genesisHash,
      version: VERSION,
      authorityKey: authority.publicKey,
      now: Date.now(),
      ...(location !== undefined && { location }),
    }
    return context.json(body, 200)
  })
}
