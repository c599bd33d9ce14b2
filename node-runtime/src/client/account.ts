import { parseAccount } from '@baton/shared/base/codec/account'
import { BatonError } from '@baton/shared/base/errors'
import type { PublicKey } from '@baton/shared/base/ids'

/**
 * The public key of an account, from its written form (`baton1…`) or from base64url.
 * @param field what the message calls the text
 * @throws BatonError BAD_REQUEST with the cause, such as a typing error
 */
export function readAccount(text: string, field = 'account'): PublicKey {
  const key = parseAccount(String(text))
  if (key.ok) return key.value
  throw new BatonError(key.code, `${field}: ${key.why}`, { details: { field } })
}
