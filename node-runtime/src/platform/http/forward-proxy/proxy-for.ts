/** Decides whether a request goes through the company's proxy: `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`, also in lower case. */

import { BlockList, isIP } from 'node:net'
import { BatonError } from '@baton/shared/base/errors'
import { bareHost, isLoopback } from '../../sockets/address.ts'

export interface ForwardProxy {
  readonly secure: boolean
  readonly host: string
  readonly port: number
  /** Value of the header `Proxy-Authorization`; null without a user name. Never shown. */
  readonly authorization: string | null
}

/**
 * Null for a direct connection.
 * @param url `http:`, `https:`, `ws:` or `wss:`
 * @throws BatonError CONFIG_INVALID for a variable that is not the address of an HTTP proxy
 */
export function proxyFor({ protocol, hostname, port }: URL, environment: NodeJS.ProcessEnv): ForwardProxy | null {
  const secure = protocol === 'https:' || protocol === 'wss:'
  const name = secure ? 'HTTPS_PROXY' : 'HTTP_PROXY'
  const value = (environment[name.toLowerCase()] || environment[name] || '').trim()
  const host = bareHost(hostname)
  // A SOCKS proxy is for other programs on the host. Any proxy would look for a loopback address on its own host.
  if (value === '' || /^socks/i.test(value) || isLoopback(host)) return null
  const direct = (environment.no_proxy || environment.NO_PROXY || '').split(/[\s,]+/).filter((entry) => entry !== '')
  if (direct.some((entry) => covers(entry.toLowerCase(), host, port || (secure ? '443' : '80')))) return null
  return readProxy(name, value)
}

/** For the error of a direct connection: names a proxy that the environment has and Baton cannot use. Empty without one. */
export function unusedProxy(address: string, environment: NodeJS.ProcessEnv = process.env): string {
  const { protocol, hostname } = new URL(address)
  const name = /^(https|wss):/.test(protocol) ? 'HTTPS_PROXY' : 'HTTP_PROXY'
  const isSocks = /^\s*socks/i.test(environment[name.toLowerCase()] || environment[name] || '')
  return isSocks && !isLoopback(bareHost(hostname)) ? ` (${name} is a SOCKS proxy, which Baton does not use)` : ''
}

/** @param entry of `NO_PROXY`: `*`, a domain with all names in it, an address, or a network such as `10.0.0.0/8`; a port may follow */
function covers(entry: string, host: string, port: string): boolean {
  if (entry === '*') return true
  const network = /^(.+)\/(\d+)$/.exec(entry)
  if (network !== null) return isInside(host, network[1]!, Number(network[2]))
  const [, name, only] = /^\[?([^\]]*?)\]?(?::(\d+))?$/.exec(isIP(entry) === 0 ? entry : `[${entry}]`) ?? []
  if (name === undefined || (only !== undefined && only !== port)) return false
  const domain = name.replace(/^\*?\./, '')
  return host === domain || (isIP(host) === 0 && host.endsWith(`.${domain}`))
}

function isInside(host: string, network: string, bits: number): boolean {
  const family = isIP(host) === 6 ? 'ipv6' : 'ipv4'
  if (isIP(host) === 0 || isIP(host) !== isIP(network) || bits > (family === 'ipv6' ? 128 : 32)) return false
  const list = new BlockList()
  list.addSubnet(network, bits, family)
  return list.check(host, family)
}

function readProxy(name: string, value: string): ForwardProxy {
  const text = value.includes('://') ? value : `http://${value}`
  const url = URL.canParse(text) ? new URL(text) : null
  if (url === null || !/^https?:$/.test(url.protocol)) {
    // The value may contain a password.
    throw new BatonError('CONFIG_INVALID', `${name} is not the address of an HTTP proxy`, {
      remedy: `set ${name} to http://host:port, or list the control plane in NO_PROXY`,
    })
  }
  const secure = url.protocol === 'https:'
  const user = `${decoded(url.username)}:${decoded(url.password)}`
  return {
    secure,
    host: bareHost(url.hostname),
    port: Number(url.port || (secure ? 443 : 80)),
    authorization: user === ':' ? null : `Basic ${Buffer.from(user).toString('base64')}`,
  }
}

/** People also write a % that is not the beginning of an escape. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}
