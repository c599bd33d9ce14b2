import { text } from 'node:stream/consumers'
import { USER_AGENT } from '../../platform/program/version.ts'

const { get } = process.getBuiltinModule('node:http')

/** One request to a node on this machine. `fetch` would take several times the processor time, which the nodes need. */
export function getText(address: string, path: string, withinMs: number): Promise<{ status: number; body: string }> {
  return new Promise((resolve, reject) => {
    const options = { headers: USER_AGENT, signal: AbortSignal.timeout(withinMs) }
    const request = get(`http://${address}${path}`, options, (response) => {
      text(response).then((body) => resolve({ status: response.statusCode!, body }), reject)
    })
    request.on('error', (error: NodeJS.ErrnoException) => {
      // The node may have closed an idle connection while this process was busy.
      if (request.reusedSocket && error.code === 'ECONNRESET') resolve(getText(address, path, withinMs))
      else reject(error)
    })
  })
}
