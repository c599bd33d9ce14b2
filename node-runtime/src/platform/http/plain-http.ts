/** API12: a token that travels over plain `http://` can be read and used by anyone on the way. */
import { BatonError } from '@baton/shared/base/errors'
import { isLoopback } from '../sockets/address.ts'

/** Whether a request to this URL leaves the host unencrypted. */
export function isPlainToOtherHost(url: string): boolean {
  const { protocol, hostname } = new URL(url)
  return protocol !== 'https:' && !isLoopback(hostname)
}

/** @throws BatonError BAD_REQUEST */
export function refusePlainToken(url: string): void {
  if (!isPlainToOtherHost(url)) return
  throw new BatonError(
    'BAD_REQUEST',
    `no token is sent to ${new URL(url).origin}, because others on the way could read it`,
    {
      why: 'plain HTTP to another host is not encrypted',
      remedy:
        'give an https:// address, or the loopback address of a tunnel to that host. A node gets TLS from `baton config secure`, and a control plane from --certificate',
    },
  )
}
