/** Where the page is served from, its credentials, and its requests. Tokens are kept in memory only. */

import { fromBase64Url, fromUtf8 } from '@baton/shared/base/crypto/bytes'
import { NAME_PATTERN } from '@baton/shared/base/ids'
import { READ_LIMITS } from '@baton/shared/base/read-limits'
import type { ConsolePlace } from '@baton/shared/insight/console-files'
import { signal } from '@preact/signals'
import { STALE_HEADER, type Stale } from '../../../../api/stale.ts'
import type { Operator } from '../../protocol.ts'
import { t } from '../text/language.ts'
import { stored } from './stored.ts'

const ANSWER_MS = 12_000

export const place = document.documentElement.dataset.place as ConsolePlace
/** The key of `baton console`, which ends with its process, or the token of a node's API. */
export const key = place === 'local' ? stored<string>('sessionStorage', 'key', '') : signal('')
/** On the page of the control plane: one for each cluster. */
export const tokens = signal<readonly (Operator & { readonly text: string })[]>([])
/** Why a token was last signed out without being asked. */
export const tokenEnded = signal<Refusal | null>(null)

/** An error as the API writes it. */
export interface Refusal {
  readonly error: string
  readonly message: string
  readonly remedy?: string
  readonly retryAfterMs?: number
  readonly details?: { readonly state?: string; readonly retryAfterMs?: number }
}

export type Answer<Value> =
  | { readonly value: Value; readonly refusal?: undefined; readonly stale?: Stale | null }
  | { readonly value?: undefined; readonly refusal: Refusal; readonly stale?: undefined }

interface Question {
  /** Whose operator token it needs; default: any. */
  readonly cluster?: string | undefined
  readonly body?: object
  readonly bearer?: string
  readonly withinMs?: number
}

/** Never throws. @param path after `/v1/` */
export async function ask<Value>(
  path: string,
  { cluster, body, bearer, withinMs = ANSWER_MS }: Question = {},
): Promise<Answer<Value>> {
  const token =
    bearer === undefined ? tokens.peek().find((one) => cluster === undefined || one.cluster === cluster) : undefined
  const secret = bearer ?? token?.text ?? key.peek()
  try {
    const response = await fetch(`../v1/${path}`, {
      headers: {
        ...(secret && { authorization: `Bearer ${secret}` }),
        ...(body && { 'content-type': 'application/json' }),
      },
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
      cache: 'no-store',
      signal: AbortSignal.timeout(withinMs),
    })
    const value = await jsonOf(response)
    if (response.ok) return { value, stale: response.headers.get(STALE_HEADER) }
    // Each refusal is an event in the log of the cluster, so the token is not sent again.
    if (response.status === 401 && token !== undefined) {
      tokenEnded.value = value
      signOut(token.cluster)
    }
    if (typeof value.message === 'string') return { refusal: value }
  } catch {
    // No answer, or that of a proxy.
  }
  return { refusal: { error: 'UNREACHABLE', message: t().noAnswer[place] } }
}

/** LM10. @throws when the answer is too long, cut short, or no JSON */
function jsonOf({ body }: Response) {
  let room = READ_LIMITS.ledgerAnswerBytes
  const bounded = new TransformStream<Uint8Array>({
    transform(chunk, next) {
      room -= chunk.length
      if (room < 0) next.error()
      else next.enqueue(chunk)
    },
  })
  return new Response(body?.pipeThrough(bounded)).json()
}

/** Null when the token was accepted. */
export async function signIn(text: string): Promise<Refusal | null> {
  const operator = place === 'node' ? undefined : operatorIn(text)
  if (operator === null || !/^[!-~]+$/.test(text)) return { error: 'UNAUTHENTICATED', message: t().signIn.noToken }
  const { refusal } = await ask(operator ? `networks/${operator.network}/overview` : 'overview', { bearer: text })
  if (refusal) return refusal
  tokenEnded.value = null
  if (operator)
    tokens.value = [...tokens.value.filter(({ cluster }) => cluster !== operator.cluster), { ...operator, text }]
  else key.value = text
  return null
}

export function signOut(cluster: string): void {
  tokens.value = tokens.value.filter((token) => token.cluster !== cluster)
}

/** Not verified: the control plane does that. */
function operatorIn(text: string): Operator | null {
  try {
    const { network, cluster, name, role } = JSON.parse(fromUtf8(fromBase64Url(text.split('.')[1]!)!)!)
    return role !== undefined && NAME_PATTERN.test(network) ? { network, cluster, name, role } : null
  } catch {
    return null
  }
}
