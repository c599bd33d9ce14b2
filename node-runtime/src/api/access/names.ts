/**
 * API11: against web pages that reach a node through the browser of a user in its network. With DNS rebinding, a page makes its own name point to the
 * node, and reads its answers; such a request has the name of the page in `Host`. A page can also post to the node; such a request has its `Origin`.
 */
import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import { hostname } from 'node:os'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { parseAddress } from '../../platform/sockets/address.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { OPEN } from './credentials.ts'

export interface KnownNames {
  /** In lower case. IP addresses need no entry: no page can make one its own name. */
  readonly names: ReadonlySet<string>
  /** Called once for each unknown name that is let through; null: unknown names are refused. */
  readonly tell: ((name: string) => void) | null
}

/** @param tell for a configuration without `api.names` */
export function knownNames(
  { api, listen, advertise }: Pick<NodeConfig, 'api' | 'listen' | 'advertise'>,
  tell: (name: string) => void,
): KnownNames {
  const own = ['localhost', hostname(), listen.api.host, parseAddress(advertise.api)?.host ?? '']
  const names = new Set([...own, ...(api.names ?? [])].map((name) => name.toLowerCase()))
  if (api.names !== null) return { names, tell: null }
  const told = new Set<string>()
  return {
    names,
    tell(name) {
      if (told.has(name) || told.size >= LIMITS.apiNames) return
      told.add(name)
      tell(name)
    },
  }
}

/** Null when the request may go on. */
export function refuseNames(
  { names, tell }: KnownNames,
  { headers, method, url = '' }: IncomingMessage,
): BatonError | null {
  // Load balancers ask under the name of their service.
  if (method !== 'POST' && OPEN.has(url.split('?', 1)[0]!)) return null
  // HTTP/1.0 clients, such as load balancers, send no `Host`. Browsers always do.
  const host = headers.host === undefined ? null : nameIn(headers.host)
  if (host !== null && !names.has(host) && isIP(host) === 0) {
    if (tell === null) return unknownName('a request for', host)
    tell(host)
  }
  if (method !== 'POST' || headers.origin === undefined) return null
  const origin = nameIn(headers.origin.replace(/^https?:\/\//, ''))
  if (origin === host || names.has(origin)) return null
  if (tell === null) return unknownName('a POST by a web page of', origin)
  tell(origin)
  return null
}

/** `Name.example:7101` → `name.example`, `[::1]:7101` → `::1`. */
function nameIn(host: string): string {
  const name = /^\[(.*)\](?::\d*)?$/.exec(host)?.[1] ?? host.replace(/:\d*$/, '').replace(/\.$/, '')
  return name.toLowerCase()
}

function unknownName(what: string, name: string): BatonError {
  return new BatonError('BAD_REQUEST', `this node refuses ${what} "${name}", which is not one of its names`, {
    remedy: 'use its configured address, or add the name to `names` under [api] in its baton.toml and restart the node',
  })
}
