/**
 * Records every request of the demo's clients and its outcome, from the diagnostics channels of their HTTP library. A client hides failures from
 * its caller by retrying, so its own count is not used.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'

/** Diagnostics channels of undici. */
const CHANNELS = {
  headers: 'undici:request:headers',
  /** The answer is complete. */
  trailers: 'undici:request:trailers',
  error: 'undici:request:error',
} as const
const SUBMISSIONS = '/v1/transactions'

export interface EndedRequest {
  readonly atMs: number
  /** Null for a complete answer with status 200. */
  readonly failure: string | null
}

interface Told {
  readonly request: { readonly method: string; readonly path: string; readonly origin?: unknown }
  readonly response?: { readonly statusCode: number }
  readonly error?: Error
}

/** All submissions that this process sends between `start` and `stop`, in the order in which they ended. */
export class ClientRequests {
  readonly ended: EndedRequest[] = []
  readonly #now: () => number
  readonly #statuses = new WeakMap<object, number | 'ended'>()
  readonly #onHeaders = (message: unknown) => {
    const { request, response } = message as Told
    if (response !== undefined && isSubmission(request)) this.#statuses.set(request, response.statusCode)
  }
  readonly #onTrailers = (message: unknown) => {
    const { request } = message as Told
    const status = this.#statuses.get(request)
    if (isSubmission(request)) this.#end(request, status === 200 ? null : `HTTP ${status} from ${request.origin}`)
  }
  readonly #onError = (message: unknown) => {
    const { request, error } = message as Told
    if (isSubmission(request)) this.#end(request, `${error?.message ?? 'an error'} from ${request.origin}`)
  }

  constructor(now: () => number) {
    this.#now = now
  }

  start(): void {
    subscribe(CHANNELS.headers, this.#onHeaders)
    subscribe(CHANNELS.trailers, this.#onTrailers)
    subscribe(CHANNELS.error, this.#onError)
  }

  stop(): void {
    unsubscribe(CHANNELS.headers, this.#onHeaders)
    unsubscribe(CHANNELS.trailers, this.#onTrailers)
    unsubscribe(CHANNELS.error, this.#onError)
  }

  #end(request: object, failure: string | null): void {
    if (this.#statuses.get(request) === 'ended') return
    this.#statuses.set(request, 'ended')
    this.ended.push({ atMs: this.#now(), failure })
  }
}

function isSubmission({ method, path }: Told['request']): boolean {
  return method === 'POST' && path.startsWith(SUBMISSIONS)
}
