/** Encodes the signed part of transactions of format 2. The signature follows it, as in format 1. */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import { decodeFields } from '../../../base/codec/decode-fields.ts'
import { type FieldReader, MalformedField } from '../../../base/codec/field-reader.ts'
import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import { publicKeyBytes } from '../../../base/codec/public-key.ts'
import { LIMITS } from '../../../base/limits.ts'
import { failure, type Result } from '../../../base/result.ts'
import { isMemberAction, MEMBER_ACTIONS } from '../../../formats/members/change.ts'
import type { Bundle } from '../transactions/actions.ts'
import { encodeMemberAction, readMemberAction } from './member-action.ts'
import { encodeOwnedAction, readActions, readOwnedAction } from './owned-action.ts'

const DOMAIN = 'baton-tx/2'

/**
 * `["baton-tx/2", network, genesis, sender, nonce, until, actions]`. Throws a `TypeError` on text with a lone surrogate, which would arrive as
 * different text. The decoder checks the limits.
 */
export function encodeBundle(bundle: Bundle): Uint8Array {
  const { network, genesis, sender, nonce, until, actions } = bundle
  const encoded = actions.map((action) =>
    isMemberAction(action) ? encodeMemberAction(action) : encodeOwnedAction(action),
  )
  if (!isWellFormed([nonce, encoded])) throw new TypeError('the transaction contains text that is not valid Unicode')
  return encodeCanonical([DOMAIN, network, hashToBytes(genesis), publicKeyBytes(sender), nonce, until, encoded])
}

/** Decodes bytes from any source and never throws. Fails with `TRANSACTION_MALFORMED`. */
export function decodeBundle(signed: Uint8Array): Result<Bundle> {
  const decoded = decodeFields(signed, readBundle, LIMITS.bundleValues)
  return decoded.ok ? decoded : failure('TRANSACTION_MALFORMED', decoded.why)
}

function readBundle(fields: FieldReader): Bundle {
  fields.oneOf(DOMAIN)
  return {
    network: fields.name(),
    genesis: fields.hash(),
    sender: fields.publicKey(),
    nonce: fields.text(LIMITS.nonceCharacters),
    until: fields.height(),
    actions: readBundleActions(fields),
  }
}

function readBundleActions(fields: FieldReader): Bundle['actions'] {
  const actions = readActions(fields, (item) =>
    item.isOneOf(MEMBER_ACTIONS) ? readMemberAction(item) : readOwnedAction(item),
  )
  if (actions.length > 1 && actions.some(isMemberAction)) {
    throw new MalformedField('an action about members must be the only one of its transaction')
  }
  return actions
}

function isWellFormed(value: unknown): boolean {
  if (typeof value === 'string') return value.isWellFormed()
  return !Array.isArray(value) || value.every(isWellFormed)
}
