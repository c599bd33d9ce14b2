import { BatonError } from '@baton/shared/base/errors'

/**
 * The address of the control plane without a slash at its end. It may have a path, when a proxy serves the control plane there.
 * @throws BatonError BAD_REQUEST
 */
export function authorityUrlOf(text: string): string {
  const why = text.trim() === '' ? 'is missing' : whyNot(text.trim())
  if (why === null) return new URL(text.trim()).href.replace(/\/+$/, '')
  throw new BatonError('BAD_REQUEST', `the address of the control plane ${text === '' ? '' : `"${text}" `}${why}`, {
    remedy: 'give --authority-url https://…, or set BATON_AUTHORITY_URL where the command reads it',
  })
}

function whyNot(text: string): string | null {
  if (!/^https?:\/\//i.test(text)) return 'does not begin with https:// or http://'
  if (!URL.canParse(text)) return 'is not a URL'
  return /[?#]/.test(text) ? 'must end before ? and #' : null
}
