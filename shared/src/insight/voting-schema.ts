/** `Voting` for the descriptions of both HTTP APIs. */
import * as z from 'zod'
import { standingSchema } from '../wire/control-schemas.ts'
import { VOTING_STATES } from './voting.ts'

export const votingSchema = z
  .object({
    state: z.enum(VOTING_STATES),
    why: z.string().nullable(),
    isNew: z.literal(true).optional(),
    chain: standingSchema.extend({ blocks: z.int(), missed: z.int() }).nullable(),
  })
  .describe('Whether the cluster votes in the chain of its foreign engine. Absent without one.')
