import { BatonError } from '@baton/shared/base/errors'
import { says } from '@baton/shared/formats/messages'
import { isPlainToOtherHost } from './plain-http.ts'

/**
 * The address of the control plane without a slash at its end. It may have a path, when a proxy serves the control plane there.
 * @throws BatonError BAD_REQUEST
 */
export function authorityUrlOf(text: string): string {
  const why = text.trim() === '' ? 'is missing' : whyNot(text.trim())
  if (why === null) return new URL(text.trim()).href.replace(/\/+$/, '')
  throw new BatonError('BAD_REQUEST', `the address of the control plane ${text === '' ? '' : `"${text}" `}${why}`, {
    remedy:
      'give --authority-url https://…, or set BATON_CONTEXT or BATON_AUTHORITY_URL where the command reads it. Without a control plane, give the API of a running node',
  })
}

/** The same for a new network, whose operators could send no token to a plain address. @throws BatonError BAD_REQUEST */
export function newAuthorityUrlOf(text: string): string {
  const url = authorityUrlOf(text)
  if (!isPlainToOtherHost(url)) return url
  throw new BatonError('BAD_REQUEST', `the control plane at ${url} would get the tokens of operators unencrypted`, {
    remedy:
      'give an https:// address. Cloudflare has one. On a host of your own, give the control plane a certificate, or put a proxy in front',
  })
}

/** MJ1: an arbiter node stands in for the control plane, and lacks the routes of the whole network. These are the words of its refusals. A control plane could send them too, so that address gets no API token. */
export function isFromNode(error: unknown): boolean {
  return error instanceof BatonError && says(error.message, 'of-node')
}

function whyNot(text: string): string | null {
  if (!/^https?:\/\//i.test(text)) return 'does not begin with https:// or http://'
  if (!URL.canParse(text)) return 'is not a URL'
  return /[?#]/.test(text) ? 'must end before ? and #' : null
}
