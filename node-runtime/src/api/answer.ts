/** Answers of the HTTP API: JSON bodies and coded errors. */
import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import { BatonError, ERROR_CODES, type ErrorCode } from '@baton/shared/base/errors'
import type { Log } from '@baton/shared/base/log'
import type { MasterAddress } from './node-service.ts'

export interface Answer {
  readonly status: number
  readonly body: string
  readonly headers: Readonly<Record<string, string>>
}

/** Called with errors that no client has caused. An `AssertionFailure` must stop the process; other errors are logged. */
export type ReportError = (error: unknown, request: string) => void

export function reportTo(log: Pick<Log, 'error'>): ReportError {
  return (error) => log.error({ event: 'api-error', error: String(error) }, 'an API request failed')
}

/** A request that is refused before it reaches the node (API2), or because the operator may not make it (ID7). */
export interface RefusedRequest {
  readonly event: 'request-refused' | 'operator-refused'
  readonly kind: 'oversized' | 'slow' | 'malformed' | ErrorCode
  /** Address of the client. */
  readonly source: string
  readonly code: ErrorCode
  readonly why: string
}

/** Called for each refusal. The receiver must bound what it keeps or logs. */
export type ReportRefusal = (refused: RefusedRequest) => void

export interface ApiReports {
  readonly report: ReportError
  readonly refused: ReportRefusal
}

const JSON_TYPE = { 'content-type': 'application/json' }

export function answerJson(status: number, value: unknown, headers: Readonly<Record<string, string>> = {}): Answer {
  return { status, body: stringify(value), headers: { ...JSON_TYPE, ...headers } }
}

export function reply({ status, body, headers }: Answer): Response {
  return new Response(body, { status, headers })
}

/** Status 200 with a text that is JSON already. */
export function answerText(body: string): Answer {
  return { status: 200, body, headers: JSON_TYPE }
}

/** The body is the JSON form of the error. A 503 also has `retry-after` (API3). */
export function answerError(error: unknown, request: string, report: ReportError): Answer {
  const coded = toBatonError(error, request, report)
  const { status } = ERROR_CODES[coded.code]
  return answerJson(status, coded.toJSON(), status === 503 ? { 'retry-after': '1' } : {})
}

/** An error without a code is a bug in Baton: it is reported, and the client gets INTERNAL without details (API3). */
export function toBatonError(error: unknown, request: string, report: ReportError): BatonError {
  if (error instanceof BatonError) return error
  report(error, request)
  return new BatonError('INTERNAL', 'the node failed to process this request; its log has the reason', {
    remedy: 'retry; a transaction may be sent again with the same bytes, because it executes only once',
  })
}

/** `x-baton-master: c1-n2` and, if known, `x-baton-master-address: host:port`. */
export function masterHeaders(master: MasterAddress | null): Record<string, string> {
  if (master === null) return {}
  return {
    'x-baton-master': master.node,
    ...(master.apiAddress === null ? {} : { 'x-baton-master-address': master.apiAddress }),
  }
}

/** Like `JSON.stringify`, with bytes as unpadded base64url. */
export function stringify(value: unknown): string {
  return JSON.stringify(value, bytesAsText)
}

function bytesAsText(this: unknown, key: string, value: unknown): unknown {
  // `value` is already the result of `Buffer.toJSON`, so the original is read from `this`.
  const original = (this as Record<string, unknown>)[key]
  return original instanceof Uint8Array ? toBase64Url(original) : value
}
