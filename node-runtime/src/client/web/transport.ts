/** The connections of the client in a Worker or a browser. `fetch` does not tell whether a failed request has left, so none counts as unsent (API32). */

import { messageOf } from '@baton/shared/base/errors'
import type { Transport } from '../connections.ts'

export const transport: Transport = {
  // A Worker has 128 MB in all.
  answerBytesMax: 16 * 1024 * 1024,
  headers: {},
  takesCertificates: false,
  connect() {
    const closed = new AbortController()
    return {
      async request({ origin, path, signal, ...rest }) {
        // A redirect could lead the token elsewhere. With its cache, a browser would also queue equal requests behind a silent one.
        const init = {
          ...rest,
          signal: AbortSignal.any([signal, closed.signal]),
          redirect: 'manual',
          cache: 'no-store',
        }
        const { status, headers, body } = await fetch(origin + path, init as RequestInit).catch(failed(signal))
        return { statusCode: status, headers: Object.fromEntries(headers), body: chunksOf(body, signal) }
      },
      close: async () => closed.abort(),
    }
  },
}

/** Safari cannot iterate over a stream. */
async function* chunksOf(body: ReadableStream<Uint8Array> | null, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  const reader = body?.getReader()
  try {
    while (reader !== undefined) {
      const read = await reader.read().catch(failed(signal))
      if (read.done) return
      yield read.value
    }
  } finally {
    reader?.cancel().catch(() => undefined)
  }
}

function failed(signal: AbortSignal) {
  return (error: unknown): never => {
    throw signal.aborted ? signal.reason : new Error(messageOf(error))
  }
}
