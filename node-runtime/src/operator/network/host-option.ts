/** `--host`, as people type it. It is checked before anything is written or sent, because a join token may be valid only once. */

import { isIPv4, isIPv6 } from 'node:net'
import { BatonError } from '@baton/shared/base/errors'
import { bareHost, isWildcard } from '../../platform/sockets/address.ts'

const NAME = /^(?=.{1,253}$)[\p{L}\p{N}_-]+(?:\.[\p{L}\p{N}_-]+)*\.?$/u

/**
 * A name, a template of names, an IPv4 address, or an IPv6 address with or without brackets. Returns it without brackets.
 * @param places that the template may have, such as `{node}`
 * @throws BatonError BAD_REQUEST
 */
export function hostOption(text: string, places: readonly string[] = []): string {
  const host = bareHost(text.trim())
  const name = places.reduce((rest, place) => rest.replaceAll(place, 'x'), host)
  if (isWildcard(host)) throw refused(text, 'listens on every interface, and no other host can connect to it')
  if (isHost(name)) return host
  throw refused(text, whyNot(name, places))
}

/** Whether another host can connect to this name or address. An IPv6 address has no brackets. */
export function isHost(host: string): boolean {
  if (isWildcard(host)) return false
  if (isIPv6(host)) return !host.includes('%')
  // A name of digits and dots only would be taken for an address.
  return /^[\d.]+$/.test(host) ? isIPv4(host) : NAME.test(host)
}

function whyNot(name: string, places: readonly string[]): string {
  if (/^[a-z]+:\/\//i.test(name)) return 'is a URL: leave out everything but the name'
  if (isIPv6(name)) return 'has a zone (%), which only this host knows'
  if (/^(?:[^:]*|\[.*\]):\d*$/.test(name)) return 'has a port: give that as --base-port'
  if (/[{}]/.test(name))
    return `has an unknown place in braces${places.length > 0 ? `, not ${places.join(' or ')}` : ''}`
  return 'is neither a host name nor an IP address'
}

function refused(text: string, why: string): BatonError {
  return new BatonError('BAD_REQUEST', `--host "${text}" ${why}`, {
    remedy:
      'give the name or address at which other hosts reach this one, such as n1.example.org, 10.0.0.1 or 2001:db8::1',
  })
}
