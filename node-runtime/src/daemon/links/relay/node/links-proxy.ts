/** RL1: the company's proxy for links, which a node uses only if its configuration says so. */
import { BatonError } from '@baton/shared/base/errors'
import { proxyFor } from '../../../../platform/http/forward-proxy/proxy-for.ts'
import type { LinksConfig } from '../../../../setup/config/types.ts'
import type { ProxyOf } from '../../transport/way.ts'

/** @throws BatonError CONFIG_INVALID */
export function linksProxy({ proxy }: Pick<LinksConfig, 'proxy'>, environment: NodeJS.ProcessEnv): ProxyOf {
  if (!proxy) return () => null
  if (proxyFor(new URL('https://peer.invalid'), { ...environment, no_proxy: '', NO_PROXY: '' }) === null) {
    throw new BatonError('CONFIG_INVALID', 'links.proxy = true, but HTTPS_PROXY does not name an HTTP proxy', {
      remedy: 'set HTTPS_PROXY to http://host:port in the systemd unit or container of the node, or remove links.proxy',
    })
  }
  return (address) => (URL.canParse(`https://${address}`) ? proxyFor(new URL(`https://${address}`), environment) : null)
}
