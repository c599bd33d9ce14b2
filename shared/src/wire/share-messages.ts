/** Validates the JSON of a `ShareMessage`, which another holder of a key share has sent. */

import * as z from 'zod'
import * as id from '../base/id-schemas.ts'
import { SIGN_STEPS } from '../formats/log/sign-state.ts'
import { type ShardMessage, type ShareMessage, SPLITS_MOST, TEXTS_MOST } from '../formats/share-messages.ts'

const short = z.string().max(256)
const texts = z.array(short).max(TEXTS_MOST)
/** Exact, because a holder stores these in a record of a fixed size. */
const signature = z.string().regex(/^[0-9a-f]{128}$/)
const earlier = z
  .array(signature)
  .max(SIGN_STEPS.length - 1)
  .optional()
const point = z.string().regex(/^[0-9a-f]{64}$/)
const numbered = <Kind extends string>(k: Kind) => z.object({ k: z.literal(k), id: id.count })

export const vouchedSchema = z.object({
  entry: z.object({
    chain: short,
    height: id.count,
    round: id.count,
    step: z.enum(SIGN_STEPS),
    content: id.hash,
    block: id.hash.nullable(),
    token: id.token,
  }),
  by: id.nodeId,
  voucher: signature,
  earlier,
})

const schema: z.ZodType<ShareMessage | ShardMessage> = z.discriminatedUnion('k', [
  z.object({
    k: z.literal('offer'),
    token: id.token.nullable(),
    splits: z.array(z.object({ split: short, commitments: texts.length(TEXTS_MOST).nullable() })).max(SPLITS_MOST),
    last: vouchedSchema.nullable(),
    isContested: z.boolean().optional(),
    tip: z.object({ chain: short, height: id.count }).optional(),
  }),
  numbered('ask').extend({
    split: short,
    token: id.token,
    ask: z.object({ bytes: z.string(), date: short, skipsExtension: z.boolean().optional() }),
    voucher: signature,
    commitments: z.record(id.nodeId, texts),
    earlier,
  }),
  numbered('parts').extend({ parts: texts, voucher: signature }),
  numbered('refusal').extend({ why: id.why }),
  numbered('echo').extend({ vouched: vouchedSchema }),
  numbered('echoed').extend({ last: vouchedSchema.nullable() }),
  z.object({
    k: z.literal('shard'),
    index: id.count,
    publicShare: point,
    voucherKey: point,
    split: short.nullable(),
    isDone: z.boolean(),
  }),
])

/** Parses a message of another holder; null if it is malformed. */
export function readShareMessage(text: string): ShareMessage | ShardMessage | null {
  try {
    return schema.parse(JSON.parse(text))
  } catch {
    return null
  }
}
