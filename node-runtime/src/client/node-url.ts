import { BatonError } from '@baton/shared/base/errors'

/** Paths of the API itself, which people copy with an address. What is before them belongs to a proxy. */
const API_PATH = /\/+(?:(?:v1|health|metrics)(?:\/.*)?)?$/

/**
 * `127.0.0.1:7201`, `[::1]:7201`, `http://…`, `https://…`, also with the path of a proxy → a URL without a slash at its end.
 * @param usual for an address without a scheme
 * @throws BatonError BAD_REQUEST
 */
export function normalizeUrl(text: string, usual: 'http' | 'https' = 'http'): string {
  const scheme = /^([a-z][a-z\d+.-]*):\/\//i.exec(text)?.[1]?.toLowerCase()
  const url = scheme === undefined ? `${usual}://${text}` : text
  if ((scheme ?? 'http').replace(/s$/, '') !== 'http' || !URL.canParse(url)) {
    throw new BatonError('BAD_REQUEST', `"${text}" is not the address of a node${hint(text)}`, {
      remedy: 'give host:port, http://host:port or https://host/path',
    })
  }
  const { origin, pathname } = new URL(url)
  return `${origin}${pathname.replace(API_PATH, '')}`
}

function hint(text: string): string {
  return /^[\da-f:]*:[\da-f:]*:[\da-f:.]*$/i.test(text) ? ': an IPv6 address needs brackets, as in [::1]:7101' : ''
}
