/** The lines of a progress file: a header, then entries. */
import { existsSync } from 'node:fs'
import { fromBase64Url } from '@baton/shared/base/crypto/bytes'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { decodeBundle } from '@baton/shared/core/chain/codec/bundle'
import * as z from 'zod'
import { HEIGHTS_AHEAD } from '../../client/chain-facts.ts'
import { jsonIn } from '../../platform/text/json-in.ts'
import { wholeLines } from './flushed-file.ts'
import { DIGEST_PATTERN } from './line-digest.ts'

export const FORMAT = 'baton-progress/2'
/** Of versions 0.1.0 and 0.2.0, which knew a line by its number. */
export const EARLIER_FORMAT = 'baton-progress/1'

const DAY_MS = 86_400_000

const headerSchema = z.object({
  format: z.enum([FORMAT, EARLIER_FORMAT]),
  /** Names the submission: all runs that continue each other. */
  run: z.string(),
  /** Null: all lines are signed already. Version 0.1.0 did not name it. */
  signer: z.string().nullish(),
  network: z.string().optional(),
  genesis: z.string().nullish(),
  /** Earlier format: the version of the ledger rules at the first run. */
  rules: z.int().optional(),
})
export type Header = z.infer<typeof headerSchema>

const digests = z.array(z.string().regex(DIGEST_PATTERN)).readonly()
const entrySchema = z.union([
  /** The transaction is about to be sent. `unsigned` is its signed part in base64url: whoever reads the file cannot submit it. */
  z.object({
    sent: z.string(),
    lines: digests,
    pays: z.boolean(),
    unsigned: z.string(),
    at: z.int().optional(),
    /** It was done, in a block that may be given up. So its lines no longer count as executed. */
    again: z.literal(true).optional(),
  }),
  /**
   * These lines were executed in the transaction. Its id is empty if it is not one of this file, and `at` is then the time of its block. `after` is the time of the newest continuation that was
   * known (RC5). Versions before 0.5.0 have noted neither that nor the height.
   */
  z.object({
    done: z.string(),
    lines: digests,
    height: z.int().optional(),
    at: z.int().optional(),
    after: z.int().optional(),
  }),
  /** The transaction has changed nothing, and never will. With `lines`, it came signed or was not one of this file, and is to be sent again like one with `again`. */
  z.object({ dropped: z.string(), lines: digests.optional() }),
  /** The payments from here on come from a table that is read with this mapping and these options. */
  z.object({ reading: z.string() }),
  /** The list of the run that has just ended: the hash of the digests of its lines, and their number. */
  z.object({ list: z.string(), length: z.int() }),
  /** A run has sealed all records, so later ones must too. */
  z.object({ sealed: z.literal(true) }),
  /** Whether the last run has ended with every line executed. */
  z.object({ complete: z.boolean() }),
])
export type Entry = z.infer<typeof entrySchema>
export type List = Extract<Entry, { list: string }>
export type Sent = Extract<Entry, { sent: string }>

/** Whether the ledger still refuses a reference that it has executed at that time. Versions before 0.5.0 have noted no time. */
export function keepsReference({ at }: { readonly at?: number | undefined }): boolean {
  return at !== undefined && Date.now() - at < (LIMITS.referenceDays - 1) * DAY_MS
}

/** Null: there is no file, or a crash has left it without a whole header. @throws BatonError CONFIG_INVALID */
export function readHeader(file: string): Header | null {
  const [text] = existsSync(file) ? wholeLines(file) : []
  if (text === undefined) return null
  const header = headerSchema.safeParse(jsonIn(text))
  if (header.success) return header.data
  throw new BatonError('CONFIG_INVALID', `${file} is not a progress file of baton submit`, {
    remedy: 'name another file with --resume',
  })
}

/** Null: the text is no entry. */
export function readEntry(text: string): Entry | null {
  return entrySchema.safeParse(jsonIn(text)).data ?? null
}

export function asLine(entry: Header | Entry): string {
  return `${JSON.stringify(entry)}\n`
}

/** Its actions, and the heights at which it can have been executed. A transaction of format 1 has no last height. */
export function contentOf(sent: Sent) {
  const bundle = decodeBundle(fromBase64Url(sent.unsigned)!)
  if (!bundle.ok) return { actions: [], first: 1, until: Number.POSITIVE_INFINITY }
  const { actions, until } = bundle.value
  return { actions, first: Math.max(1, until - HEIGHTS_AHEAD), until }
}
