import { createServer, type Server } from 'node:net'

/** The last ports that were given out. Their users may not listen yet, or be down for a moment. */
let given: readonly number[] = []
const GIVEN_MAX = 512

/**
 * Finds free ports on the loopback interface. All are bound at the same time, so they differ. Another process may still take one before it is
 * used, which then fails with PORT_TAKEN.
 */
export async function freePorts(count: number): Promise<number[]> {
  const servers: Server[] = []
  try {
    const ports: number[] = []
    while (ports.length < count) {
      const server = await listen()
      servers.push(server)
      const { port } = server.address() as { port: number }
      if (!given.includes(port)) ports.push(port)
    }
    given = [...given, ...ports].slice(-GIVEN_MAX)
    return ports
  } finally {
    await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))))
  }
}

function listen(): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer()
    server.once('error', reject)
    server.listen(0, '127.0.0.1', () => resolve(server))
  })
}
