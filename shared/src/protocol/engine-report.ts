/** What a node tells the control plane about its foreign engine. It is for operators: no grant or order depends on it. */
import { z } from 'zod'
import * as id from '../id-schemas.ts'

/** Longer hashes are cut. */
export const RESULT_CHARACTERS = 128

const chainReportSchema = z.object({
  /** The last block that the application of this node has executed, and its hash after it, in hex. */
  height: id.count,
  result: z
    .string()
    .max(RESULT_CHARACTERS)
    .regex(/^[0-9a-f]*$/),
  /** The last height that the cluster has signed, by the log of this node; 0 for none. */
  signed: id.count,
  /** How many of the last blocks the node has read, and how many of them lack the vote of the validator. */
  blocks: id.count,
  missed: id.count,
  /** Proofs against any validator that the node has read since its start, and the last block with one against its own. */
  evidence: id.count,
  accusedAt: id.count.nullable(),
})

export const engineReportSchema = z.object({
  /** Why the engine does not take part, or could not; null when it can. */
  problem: id.why.nullable(),
  /** Null when the engine does not tell. */
  chain: chainReportSchema.nullable(),
})

export type ChainReport = Readonly<z.infer<typeof chainReportSchema>>
export type EngineReport = Readonly<z.infer<typeof engineReportSchema>>
