/** How other nodes reach a node: what it says in its address statement (MB40). */
import * as z from 'zod'
import * as id from '../../base/id-schemas.ts'
import { LIMITS } from '../../base/limits.ts'

export interface Reach {
  /** `host:port`. */
  readonly address: string
  /** RL1: it accepts no connections of other members. */
  readonly dialOnly?: true | undefined
  /** RL2: `host:port` of its relays. */
  readonly relays?: readonly string[] | undefined
}

/** @internal */
export const REACH_FIELDS = {
  address: id.address,
  dialOnly: z.literal(true).optional(),
  relays: z.array(id.address).max(LIMITS.relays).optional(),
}
