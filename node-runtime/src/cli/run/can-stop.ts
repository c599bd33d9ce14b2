/** `baton can-stop`. */

import { setTimeout as sleep } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import { apiCredentials } from '../../client/api-credentials.ts'
import { ApiToken } from '../../client/api-token.ts'
import { Endpoint } from '../../client/endpoint.ts'
import { normalizeUrl } from '../../client/node-url.ts'
import { askCanStop, type ToldCanStop } from '../../operator/roll/ask-can-stop.ts'
import { startOf } from '../../operator/status/start.ts'
import { printAside, printJson, printLines } from '../../platform/program/command-io.ts'
import type { Options } from './commands.ts'

const LOOK_MS = 500
const ANSWER_MS = 5_000

/** EL13. @throws BatonError CANNOT_STOP, UNREACHABLE, PROTOCOL_VERSION, BAD_REQUEST */
export async function canStop({ url, wait = 0, look = false, json = false }: Options['canStop']): Promise<void> {
  const { urls } = startOf(url === undefined ? undefined : [url], process.env, undefined, true)
  if (urls.length !== 1) {
    throw new BatonError('BAD_REQUEST', `it is not clear which node is to stop: ${urls.join(', ')}`, {
      remedy: 'name one with --url',
    })
  }
  const credentials = apiCredentials()
  const { tls } = credentials
  const options = { tls, token: new ApiToken(credentials, urls), connections: 1, attemptMs: ANSWER_MS }
  const endpoint = new Endpoint(normalizeUrl(urls[0]!, tls === undefined ? 'http' : 'https'), options)
  const told = await awaitYes(endpoint, !look, wait, json).finally(() => endpoint.close())
  if (json) printJson(told)
  if (!told.canStop) throw new BatonError('CANNOT_STOP', `${told.node} cannot stop now: ${told.why}`)
  if (!json) printLines(`${told.node} can stop now${look ? '' : ', and has the turn for a minute'}`)
}

/** Returns the last answer. A node that is silent now may be starting. */
async function awaitYes(
  endpoint: Endpoint,
  takesTurn: boolean,
  waitMs: number,
  isQuiet: boolean,
): Promise<ToldCanStop> {
  const until = performance.now() + waitMs
  for (let said = ''; ; await sleep(LOOK_MS)) {
    const isLast = performance.now() >= until
    const told = await askCanStop(endpoint, takesTurn).catch((error: unknown) => {
      if (isLast || !(error instanceof BatonError) || !['UNREACHABLE', 'BUSY'].includes(error.code)) throw error
      return error.message
    })
    if (typeof told !== 'string' && (told.canStop || isLast)) return told
    const why = typeof told === 'string' ? told : told.why!
    if (why !== said && !isQuiet) printAside(`waiting, because ${why}`)
    said = why
  }
}
