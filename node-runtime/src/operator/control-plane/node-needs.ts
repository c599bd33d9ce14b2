/** CP13: tries what a node needs of the way to the control plane, without a key and without leaving an event. */
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import type { GenesisCluster } from '@baton/shared/formats/genesis/genesis'
import { parseFromAuthority } from '@baton/shared/wire/control-schemas'
import * as z from 'zod'
import { FAREWELL_MS, HANDSHAKE_MS } from '../../daemon/mastership/control-link/constants.ts'
import { controlSocket } from '../../daemon/mastership/control-link/session.ts'
import { fittingPresets, tooFar } from '../../daemon/status/distance-watch.ts'
import type { AuthorityHttp } from '../../platform/http/authority-http.ts'
import { codedErrorIn, describeAnswer } from '../../platform/http/coded-answer.ts'
import { failureOf, jsonOf } from '../../platform/http/http-exchange.ts'
import { asked, type Finding } from './finding.ts'

/** The fastest one counts, because the first may have to wake the registry. */
const SESSIONS = 5

/** @param path of one cluster @param timed the clusters whose failover needs the control plane, and whose timings are those of genesis */
export async function nodeNeeds(
  url: string,
  http: AuthorityHttp,
  path: string,
  timed: readonly GenesisCluster[],
): Promise<readonly Finding[]> {
  // The Worker refuses an empty claim before it asks the registry.
  const posted = await asked(http.ask(z.never(), `${path}/claims`, { body: {} }))
  const post =
    posted instanceof BatonError && posted.code !== 'BAD_REQUEST'
      ? { what: 'post', ok: false, detail: `${posted.message}: let POST requests through to the control plane` }
      : { what: 'post', ok: true, detail: 'a claim gets through' }
  let fastestMs = Number.POSITIVE_INFINITY
  for (let count = 0; count < SESSIONS; count++) {
    const took = await untilChallenge(`${url.replace(/^http/, 'ws')}${path}/session`)
    if (typeof took === 'string') {
      const detail = `${took}: nodes get no session. Every proxy and firewall on the way must pass WebSockets on`
      return [post, { what: 'session', ok: false, detail }]
    }
    fastestMs = Math.min(fastestMs, took)
  }
  return [post, { what: 'session', ok: true, detail: 'a WebSocket gets its challenge' }, roundTrip(fastestMs, timed)]
}

function roundTrip(controlPlaneMs: number, timed: readonly GenesisCluster[]): Finding {
  const trips = { sites: [], controlPlaneMs }
  const tight = timed.filter(({ policy }) => tooFar(policy, trips).length > 0).map(({ cluster }) => cluster)
  // Only the distance between the sites decides whether `fast` fits.
  const preset = fittingPresets(trips).find((name) => name !== 'fast')
  const fits =
    preset === undefined
      ? 'no preset allows for that'
      : `without the distance between the sites, the preset ${preset} fits`
  const wrong = tight.length === 0 ? '' : `, too long for the timings of ${tight.join(', ')} if their nodes are as far`
  const detail = `${Math.ceil(controlPlaneMs)} ms from this host${wrong}: ${fits}`
  return { what: 'round trip', ok: tight.length === 0, detail }
}

/** The milliseconds from the request, once connection and TLS stand, to the registry's challenge; or why none came. */
async function untilChallenge(url: string): Promise<number | string> {
  const { promise, resolve } = Promise.withResolvers<number | string>()
  let sentAt = performance.now()
  const socket = controlSocket(url, {
    finishRequest: (request) =>
      request.end(() => {
        sentAt = performance.now()
      }),
  })
  const deadline = setTimeout(() => resolve(`no challenge within ${HANDSHAKE_MS} ms`), HANDSHAKE_MS)
  socket.on('error', (error) => resolve(failureOf(error)))
  socket.on('close', (code) => resolve(`closed with ${code} before the challenge`))
  socket.on('unexpected-response', async (_request, response) => {
    const json = await jsonOf(response, LIMITS.controlFrameBytes)
    resolve(codedErrorIn(json)?.message ?? describeAnswer(response.statusCode ?? 0, json))
  })
  socket.once('message', (data) => {
    const tookMs = performance.now() - sentAt
    const frame = parseFromAuthority(String(data))
    resolve(frame.ok && frame.value.t === 'challenge' ? tookMs : 'the first frame is no challenge')
  })
  const result = await promise
  clearTimeout(deadline)
  // The registry records a socket that stays open without an answer.
  socket.close(1_000)
  setTimeout(() => socket.terminate(), FAREWELL_MS).unref()
  return result
}
