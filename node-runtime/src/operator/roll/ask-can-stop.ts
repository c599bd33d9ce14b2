/** EL13, as a command asks a node. */

import { BatonError } from '@baton/shared/base/errors'
import { listOf } from '@baton/shared/base/json-text'
import * as z from 'zod'
import type { Endpoint } from '../../client/endpoint.ts'

export const canStopSchema = z
  .object({
    node: z.string(),
    role: z.string(),
    linked: z.boolean(),
    canStop: z.boolean(),
    why: z.string().nullable(),
    alerts: listOf(z.string()),
    pendingAlerts: listOf(z.string()),
  })
  .refine(({ canStop, why }) => canStop === (why === null))

export type ToldCanStop = z.output<typeof canStopSchema>

/** @throws BatonError UNREACHABLE, UNAUTHENTICATED … */
export async function askCanStop(endpoint: Endpoint, takesTurn: boolean): Promise<ToldCanStop> {
  const route = takesTurn
    ? ({ method: 'POST', path: '/v1/stop-turn' } as const)
    : ({ method: 'GET', path: '/can-stop' } as const)
  const told = canStopSchema.safeParse(await endpoint.request({ ...route, alsoGood: [503] }))
  if (told.success) return told.data
  throw new BatonError('UNREACHABLE', `${endpoint.url} does not say whether its node can stop`)
}
