/** Reads `host:port` or `[v6]:port`, with a port from 1 to 65535. Null for anything else. */
export function parseAddress(text: string): Address | null {
  const match = /^(?:\[([0-9A-Fa-f:.]+)\]|([^\s:[\]/]+)):(\d{1,5})$/.exec(text)
  if (match === null) return null
  const port = Number(match[3])
  if (port < 1 || port > 65_535) return null
  return { host: (match[1] ?? match[2])!, port }
}

/** What is wrong with a text that `parseAddress` refuses. */
export function whyNoAddress(text: string): string {
  const form = 'must be "host:port" with a port from 1 to 65535'
  if (/^[a-z]+:\/\//i.test(text)) return `${form}: leave out ${text.slice(0, text.indexOf('://') + 3)}`
  if (text.includes('%')) return `${form}: a zone (%) is not possible`
  if (/^[^[\]]*:[^[\]]*:[^[\]]*$/.test(text))
    return `${form}: an IPv6 address needs brackets, as in "[2001:db8::1]:7100"`
  return form
}

/** The inverse of `parseAddress`. */
export function formatAddress({ host, port }: Address): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}

/** The host of a URL or an option, in which an IPv6 address has brackets. */
export function bareHost(host: string): string {
  return host.replace(/^\[(.*)\]$/, '$1')
}

/** True for an address that listens on every interface. Other hosts cannot connect to it. */
export function isWildcard(host: string): boolean {
  return host === '0.0.0.0' || host === '::'
}

/** True for a host that only this host can reach. An IPv6 address may have its brackets, as in a URL. */
export function isLoopback(host: string): boolean {
  return /^(?:127(?:\.\d{1,3}){3}|\[::1\]|::1|(?:.+\.)?localhost)$/i.test(host)
}

/** A `host:port` pair; `host` without brackets, also for IPv6. */
export interface Address {
  readonly host: string
  readonly port: number
}

export function remoteHost({ remoteAddress }: { readonly remoteAddress?: string | undefined }): string {
  return remoteAddress ?? 'unknown'
}

/** `host:port` of the other side, for logs. */
export function remoteAddress(socket: {
  readonly remoteAddress?: string | undefined
  readonly remotePort?: number | undefined
}): string {
  return `${socket.remoteAddress ?? 'unknown'}:${socket.remotePort ?? 0}`
}
