/** The format of the file that holds one node's share of a validator's key. */
import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import { parseJson } from '@baton/shared/base/json-text'
import * as z from 'zod'

export const SHARE_FORMAT = 'baton-key-share/1'
/**
 * The smallest number of holders. With two, either the loss of one host would stop the validator, or one host could
 * sign alone.
 */
export const HOLDERS_LEAST = 3

const bytes = z.string().regex(/^[0-9a-f]{64}$/)
const schema = z
  .object({
    format: z.literal(SHARE_FORMAT),
    node: id.nodeId,
    createdAt: z.iso.datetime(),
    /**
     * The commitments to the coefficients of the secret polynomial. Their number is the threshold, and the first is the
     * validator's public key.
     */
    commitments: z.array(bytes),
    holders: z.array(z.object({ node: id.nodeId, publicShare: bytes, voucherKey: bytes })).min(HOLDERS_LEAST),
    secret: z.object({ share: bytes, voucherKey: bytes }),
  })
  .refine(({ commitments, holders }) => 2 * commitments.length > holders.length, 'fewer than a majority could sign')

export type ShareFile = z.output<typeof schema>

/** @throws BatonError CONFIG_INVALID */
export function readShareFile(text: string, path: string): ShareFile {
  const read = parseJson(schema, text, 'CONFIG_INVALID', path)
  if (read.ok) return read.value
  throw damagedShare(path)
}

/** The error for an invalid share file. It quotes nothing from the file, because the content is secret. */
export function damagedShare(path: string): BatonError {
  return new BatonError('CONFIG_INVALID', `${path} is no share of a key, or is damaged`, {
    why: 'a node checks its share against the public part of the split',
    remedy: 'use a file that baton cometbft split has written, or split the key again',
  })
}
