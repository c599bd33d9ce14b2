/** API12: which clients may use the API, by their token or certificate. */

import { timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { BatonError } from '@baton/shared/base/errors'
import { isForConsole } from '@baton/shared/insight/console-files'
import { type ApiSecrets, digestOf } from '../../setup/config/api-secrets.ts'
import type { Answer } from '../answer.ts'
import { hasValidCertificate } from './client-certificate.ts'
import type { SignedTokens } from './signed-tokens.ts'

/** Load balancers have no credentials, and these answers only say whether the node works and as what. */
export const OPEN = new Set(['/health', '/live', '/ready', '/can-stop', '/master', '/standby'])
const VERDICTS = ['node', 'role', 'live', 'ready', 'healthy', 'canStop', 'cutOff']
/** These routes check the token of an operator, in the same header. The pattern is strict, so that no other route matches in another spelling. */
const OF_OPERATORS = /^\/v1\/networks\/[a-z0-9-]+\/clusters\/[a-z0-9-]+(?:\/explain|\/acts\/[a-z-]+)?$/

/** What a request must show, if the node asks its clients for credentials. */
export function credentialFor(method: string | undefined, path: string, accept: string | undefined) {
  if (OF_OPERATORS.test(path)) return 'operator'
  // The files of the console say nothing about the network, and its page asks for the token.
  return OPEN.has(path) || isForConsole(method, path, accept) ? 'none' : 'client'
}

/** Null when the request may go on. */
export function refuseStranger(secrets: ApiSecrets, request: IncomingMessage, signed?: Signed): BatonError | null {
  const { authorities, tokens } = secrets
  if (isClient(secrets, request, signed)) return null
  if (credentialFor(request.method, pathOf(request), request.headers.accept) !== 'client') return null
  return unauthenticated(tokens !== null, authorities !== null, bearerOf(request) !== undefined)
}

type Signed = Pick<SignedTokens, 'has'>

/** A token or a certificate is enough if the node accepts both. A node that asks for neither takes everybody for a client. */
export function isClient({ authorities, tokens }: ApiSecrets, request: IncomingMessage, signed?: Signed): boolean {
  if (tokens === null && authorities === null) return true
  if (authorities !== null && hasValidCertificate(request.socket)) return true
  const token = bearerOf(request)
  return tokens !== null && token !== undefined && (signed?.has(token) || isAccepted(tokens, token))
}

export function pathOf({ url = '' }: IncomingMessage): string {
  return url.split('?', 1)[0]!
}

/** The answer of an open route for a stranger. Its reasons name nodes, addresses and what operators have written. */
export function withoutReasons({ body, ...answer }: Answer): Answer {
  return { ...answer, body: JSON.stringify(JSON.parse(body), VERDICTS) }
}

export function bearerOf({ headers }: IncomingMessage): string | undefined {
  return /^bearer +(\S+)$/i.exec(headers.authorization ?? '')?.[1]
}

/** Compares with every token, so that the time says nothing about them. */
function isAccepted(tokens: readonly Buffer[], token: string): boolean {
  const digest = digestOf(token)
  return tokens.reduce((found, accepted) => timingSafeEqual(accepted, digest) || found, false)
}

function unauthenticated(byToken: boolean, byCertificate: boolean, hasToken: boolean): BatonError {
  const wanted = [byToken ? 'a token' : [], byCertificate ? 'a client certificate' : []].flat()
  const message =
    byToken && hasToken
      ? 'the token is not one that this node accepts'
      : `this node answers only clients with ${wanted.join(' or ')} that it accepts`
  const ways = [
    byToken
      ? 'send `Authorization: Bearer TOKEN` (baton commands: BATON_CONTEXT=FILE from `baton operator create`, or BATON_API_TOKEN_FILE=FILE with this node as --url)'
      : [],
    byCertificate ? 'show a client certificate (baton commands: BATON_API_CERTIFICATE=FILE, BATON_API_KEY=FILE)' : [],
  ].flat()
  return new BatonError('UNAUTHENTICATED', message, { remedy: `${ways.join(', or ')}; its operator issues them` })
}
