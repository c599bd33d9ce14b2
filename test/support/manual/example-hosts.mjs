// Loaded into every Node process of a test that types the commands of the manual: each host of the examples is an address of the loopback
// interface, and no other name leads anywhere.
import dns from 'node:dns'
import { syncBuiltinESMExports } from 'node:module'

const lookup = dns.lookup

/** c1-n2.y.example.org → 127.0.1.2 */
dns.lookup = (name, ...rest) => {
  const [, cluster, node] = /^c(\d)-n(\d)\.\w+\.example\.org$/.exec(name) ?? []
  if (cluster !== undefined) return lookup(`127.0.${cluster}.${node}`, ...rest)
  if (name === 'localhost' || /^[\d.]+$|:/.test(name)) return lookup(name, ...rest)
  rest.at(-1)(Object.assign(new Error(`getaddrinfo ENOTFOUND ${name}`), { code: 'ENOTFOUND', hostname: name }))
}
syncBuiltinESMExports()
