import { get } from 'node:https'
import { text } from 'node:stream/consumers'

/** One request over TLS that accepts any certificate, as the probe of a kubelet does. */
export function getUnverified(url: string, withinMs: number, token?: string) {
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` }
  const options = { headers, agent: false, rejectUnauthorized: false, signal: AbortSignal.timeout(withinMs) }
  return new Promise<{ readonly status: number; readonly body: string }>((resolve, reject) => {
    get(url, options, (answer) => {
      text(answer).then((body) => resolve({ status: answer.statusCode!, body }), reject)
    }).on('error', reject)
  })
}
