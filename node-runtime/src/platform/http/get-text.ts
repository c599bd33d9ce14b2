import { text } from 'node:stream/consumers'
import { USER_AGENT } from '../program/version.ts'
import { http } from './node-http.ts'

/** With NODE_USE_ENV_PROXY, `fetch` and the global agent send loopback to the proxy too. */
const agent = new http.Agent({ keepAlive: true, timeout: 5_000 })

/** One request to a process on this machine, never through a proxy. `fetch` would take several times the processor time, which the nodes need. */
export function getText(address: string, path: string, withinMs: number): Promise<{ status: number; body: string }> {
  return new Promise((resolve, reject) => {
    const options = { agent, headers: USER_AGENT, signal: AbortSignal.timeout(withinMs) }
    const request = http.get(`http://${address}${path}`, options, (response) => {
      text(response).then((body) => resolve({ status: response.statusCode!, body }), reject)
    })
    request.on('error', (error: NodeJS.ErrnoException) => {
      // The node may have closed an idle connection while this process was busy.
      if (request.reusedSocket && error.code === 'ECONNRESET') resolve(getText(address, path, withinMs))
      else reject(error)
    })
  })
}
