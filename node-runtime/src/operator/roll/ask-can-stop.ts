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
    alerts: listOf(z.string()).optional(),
    pendingAlerts: listOf(z.string()).optional(),
  })
  .refine(({ canStop, why }) => canStop === (why === null))

export type ToldCanStop = z.output<typeof canStopSchema>

/** Null: the node runs a version before 0.4.0. @throws BatonError UNREACHABLE, UNAUTHENTICATED … */
export async function askCanStop(endpoint: Endpoint, takesTurn: boolean): Promise<ToldCanStop | null> {
  const route = takesTurn
    ? ({ method: 'POST', path: '/v1/stop-turn' } as const)
    : ({ method: 'GET', path: '/can-stop' } as const)
  try {
    const told = canStopSchema.safeParse(await endpoint.request({ ...route, alsoGood: [503] }))
    if (told.success) return told.data
  } catch (error) {
    if (error instanceof BatonError && error.code === 'NOT_FOUND') return null
    throw error
  }
  throw new BatonError('UNREACHABLE', `${endpoint.url} does not say whether its node can stop`)
}
