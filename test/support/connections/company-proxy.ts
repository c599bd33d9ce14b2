/** The proxy of a company that reaches one host on the Internet, and in truth a port of this machine. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, connect, type Socket } from 'node:net'

export interface CompanyProxy {
  /** For programs that use it. */
  readonly variables: Readonly<Record<string, string>>
  stop(): void
}

/** @param host with its port, as in the request of a client */
export async function companyProxy(host: string, port: number): Promise<CompanyProxy> {
  const tunnels = new Set<Socket>()
  const server = createServer((_, response) => void response.writeHead(403).end())
  server.on('connect', ({ url }, client: Socket) => {
    if (url !== host) return client.end('HTTP/1.1 403 Forbidden\r\n\r\n')
    const onward = connect(port, '127.0.0.1', () => client.write('HTTP/1.1 200 Connection established\r\n\r\n'))
    for (const [socket, other] of [[client, onward] as const, [onward, client] as const]) {
      tunnels.add(socket)
      socket.on('error', () => other.destroy())
      socket.on('close', () => {
        tunnels.delete(socket)
        other.destroy()
      })
      socket.pipe(other)
    }
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return {
    variables: { HTTPS_PROXY: address, https_proxy: address, NO_PROXY: '', no_proxy: '' },
    stop: () => {
      for (const socket of tunnels) socket.destroy()
      server.close()
    },
  }
}
