/** The address at which a node listens for its peers, and the addresses of a relay. */
import { createServer, type Server } from 'node:net'
import { BatonError } from '@baton/shared/base/errors'
import type { Address } from '../../../platform/sockets/address.ts'

/** For messages: what the port is for, and where its address is set. */
export interface Purpose {
  readonly what: string
  readonly setting: string
}

/** @throws BatonError PORT_TAKEN, CONFIG_INVALID */
export function listenForPeers(server: Server, address: Address): Promise<void> {
  return listenAt(server, address, { what: 'for peers', setting: '[listen] peer' })
}

/** @throws BatonError as above */
export function listenAt(server: Server, address: Address, purpose: Purpose): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', (error) => reject(listenError(error, address, purpose)))
    server.listen(address.port, address.host, resolve)
  })
}

/** Checks that this node could listen there. @throws BatonError as above */
export async function checkPeerAddress(address: Address): Promise<void> {
  const server = createServer()
  await listenForPeers(server, address)
  await new Promise((resolve) => server.close(resolve))
}

function listenError(error: NodeJS.ErrnoException, { host, port }: Address, { what, setting }: Purpose): BatonError {
  const address = host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
  const details = { address, reason: error.code }
  if (error.code === 'EADDRINUSE') {
    return new BatonError('PORT_TAKEN', `cannot listen ${what} on ${address}: the port is in use`, {
      remedy: `stop the process that listens on port ${port}, or set another address under ${setting}`,
      details,
      cause: error,
    })
  }
  return new BatonError('CONFIG_INVALID', `cannot listen ${what} on ${address}: ${error.message}`, {
    remedy: `set ${setting} to an address of this host and a port above 1023`,
    details,
    cause: error,
  })
}
