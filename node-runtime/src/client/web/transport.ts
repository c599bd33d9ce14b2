/** The connections of the client in a Worker or a browser. `fetch` does not tell whether a failed request has left, so none counts as unsent (API32). */

import { messageOf } from '@baton/shared/base/errors'
import type { Transport } from '../connections.ts'
import { type NodeMemory, newMemory } from '../silence-watch.ts'
import { TurnedAway } from '../turned-away.ts'

/** Browsers have six connections to an origin, and a Worker six requests that await their headers. One more is for a probe, and one for a stream. */
const CONNECTIONS = 4
const NODES_MAX = 1_000
const { userAgent, locks } = globalThis.navigator ?? {}
const isWorker = userAgent === 'Cloudflare-Workers'
/** Plain data, because a Worker shares no promise or timer between its requests. */
const memories = new Map<string, NodeMemory>()

export const transport: Transport = {
  // A Worker has 128 MB in all.
  answerBytesMax: 16 * 1024 * 1024,
  connectionsInAll: CONNECTIONS,
  headers: {},
  takesCertificates: false,
  memoryOf(url) {
    if (memories.size >= NODES_MAX) memories.clear()
    return memories.get(url) ?? memories.set(url, newMemory()).get(url)!
  },
  // All tabs share the connections, and also this lock.
  ...(!isWorker && locks && { keepStream }),
  connect() {
    // workerd keeps what `AbortSignal.any` has joined for as long as the longer signal lives.
    const open = new Set<AbortController>()
    let isClosed = false
    return {
      async request({ origin, path, signal: given, ...rest }) {
        given.throwIfAborted()
        if (isClosed) throw new Error('the client is closed')
        const own = new AbortController()
        const { signal } = own
        const end = () => open.delete(own)
        open.add(own)
        given.addEventListener('abort', () => end() && own.abort(given.reason), { once: true })
        // A redirect could lead the token elsewhere. With its cache, a browser would queue equal requests behind a silent one.
        const init = { ...rest, signal, redirect: 'manual', ...(!isWorker && { cache: 'no-store' }) }
        try {
          const { status, headers, body } = await fetch(origin + path, init as RequestInit).catch(failed(signal))
          return { statusCode: status, headers: Object.fromEntries(headers), body: chunksOf(body, signal, end) }
        } catch (error) {
          end()
          throw error
        }
      },
      async close() {
        isClosed = true
        for (const one of open) one.abort()
      },
    }
  },
}

function keepStream(url: string): Promise<(() => void) | null> {
  return new Promise((resolve) => {
    const hold = (lock: unknown) => (lock === null ? resolve(null) : new Promise<void>((release) => resolve(release)))
    locks.request(`baton stream ${new URL(url).origin}`, { ifAvailable: true }, hold).catch(() => resolve(null))
  })
}

/** Safari cannot iterate over a stream. */
async function* chunksOf(body: ReadableStream<Uint8Array> | null, signal: AbortSignal, end: () => void) {
  const reader = body?.getReader()
  try {
    while (reader !== undefined) {
      const read = await reader.read().catch(failed(signal))
      if (read.done) return
      yield read.value
    }
  } finally {
    end()
    reader?.cancel().catch(() => undefined)
  }
}

function failed(signal: AbortSignal) {
  return (error: unknown): never => {
    if (signal.aborted) throw signal.reason
    if (!/too many subrequests/i.test(messageOf(error))) throw new Error(messageOf(error))
    const remedy = 'make fewer calls in one invocation, or raise `subrequests` under [limits] in wrangler.toml'
    throw new TurnedAway('this invocation of the Worker has reached its limit of subrequests', remedy)
  }
}
