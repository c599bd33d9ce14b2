/** A token that travels over plain `http://` can be read and used by anyone on the way. */

import { isLoopback } from '../platform/sockets/address.ts'

/** The warning for an operator token that is sent to `url`; null when nobody else can read it. */
export function plainHttpWarning(url: string): string | null {
  const { protocol, hostname, origin } = new URL(url)
  if (protocol === 'https:' || isLoopback(hostname)) return null
  return `the operator token travels unencrypted to ${origin}, so others on the way can use it: give an https:// address, or a tunnel to that host`
}
