import type { Clock } from '@baton/shared/base/clock'
import type { Instant, Jws, Token, UnixMs } from '@baton/shared/base/ids'
import { CONTROL_PROTOCOL } from '@baton/shared/wire/control'
import type { ControlLink, ControlNotice } from '@baton/shared/wire/control-link'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { controlLink } from '../../../../node-runtime/src/daemon/mastership/control-link/control-link.ts'
import { systemClock } from '../../../../node-runtime/src/platform/clock.ts'
import { C1, C1A, C2, NETWORK, NODE, OPAQUE_JWS } from '../../../support/samples/fixed-network.ts'
import { untilTrue } from '../../../support/until-true.ts'
import { STATE, startAuthority, type TestAuthority } from './authority-server.ts'

const TOKEN = { generation: 0, epoch: 3 } as Token
const CLAIM = 'a.claim.jws' as Jws
const TIMED_OUT = { ok: false, code: 'UNREACHABLE', why: expect.stringContaining('no answer within 2000 ms') }
const report = (number: number): ControlNotice => ({
  t: 'report',
  report: number,
  token: TOKEN,
  role: 'follower',
  stalled: false,
  durableIndex: 5 as never,
  height: 2,
  heardMasterMs: 10,
  heardSyncSetMs: null,
  policy: 0,
})

function startLink(
  authority: Pick<TestAuthority, 'url'>,
  silentAfterMs = 3_000,
  onChallenge: (challenge: string) => Promise<void> = async () => undefined,
  clock: Clock = systemClock,
): { link: ControlLink; events: unknown[][] } {
  const events: unknown[][] = []
  const link = controlLink({
    authorityUrl: authority.url,
    identity: {
      certificate: OPAQUE_JWS,
      privateKey: NODE.privateKey,
      proof: {
        network: NETWORK,
        cluster: C1,
        node: C1A,
        peerAddress: '127.0.0.1:7001',
        apiAddress: '127.0.0.1:8001',
        priority: 0,
        noFailover: false,
      },
    },
    clock,
    silentAfterMs,
    handler: {
      onChallenge,
      onUp: (welcome) => void events.push(['up', welcome]),
      onDown: (why) => void events.push(['down', why]),
      onState: (state) => void events.push(['state', state.version]),
      onMasters: (table) => void events.push(['masters', table]),
      onAsk: (ask) => void events.push(['ask', ask.request]),
      onForeignSilence: ({ silentForMs }) => void events.push(['foreignSilence', silentForMs]),
      onNotices: (notices) => void events.push(['notices', ...notices]),
      onSessionClosed: (node) => void events.push(['sessionClosed', node]),
      onWantReport: () => void events.push(['wantReport']),
      onHeard: (heard) => void events.push(['heard', heard.report, systemClock.now() - heard.sentAt]),
      onRefused: (code, why) => void events.push(['refused', code, why]),
    },
  })
  link.start()
  onTestFinished(() => link.stop())
  return { link, events }
}

describe('the link to the authority', () => {
  test('[ID5] answers the challenge with a signed proof and is up with the welcome', async () => {
    const { link, events } = startLink(await startAuthority())
    expect(link.connected).toBe(false)
    await untilTrue('up', () => link.connected)
    const welcome = { state: STATE, masters: OPAQUE_JWS, graceMs: 0, protocol: CONTROL_PROTOCOL.max }
    expect(events).toEqual([['up', welcome]])
  })

  test('[EL5] answers a challenge only after the node has it on disk', async () => {
    const remembered = Promise.withResolvers<void>()
    const challenges: string[] = []
    const authority = await startAuthority()
    const { link } = startLink(authority, 3_000, (challenge) => {
      challenges.push(challenge)
      return remembered.promise
    })
    await untilTrue('challenged', () => challenges.length === 1)
    const other = startLink(authority)
    // This session began later and is open. By now, an answer of the first link would have arrived.
    await untilTrue('the other one is up', () => other.link.connected)
    expect([link.connected, challenges]).toEqual([false, ['challenge-1']])
    await other.link.stop()
    await link.stop()
    remembered.resolve()
  })

  test('[PV1] uses the highest version that both sides support, and says which side to upgrade when there is none', async () => {
    const authority = await startAuthority()
    const { min, max } = CONTROL_PROTOCOL
    for (const [theirs, agreed] of [
      [{ min, max }, max],
      [{ min: 1, max: max + 5 }, max],
      [{ min: max, max: max + 1 }, max],
    ] as const) {
      authority.protocol = theirs
      const { link, events } = startLink(authority)
      await untilTrue('up', () => link.connected)
      expect(events[0]).toEqual(['up', expect.objectContaining({ protocol: agreed })])
      await link.stop()
    }
    for (const [theirs, behind] of [
      [{ min: max + 1, max: max + 1 }, 'this node'],
      [{ min: 1, max: min - 1 }, 'the authority'],
    ] as const) {
      authority.protocol = theirs
      const { events } = startLink(authority)
      await untilTrue('refused', () => events.length === 2)
      expect(events[0]).toEqual(['refused', 'PROTOCOL_VERSION', expect.stringMatching(`: upgrade ${behind}\\.`)])
    }
  })

  test("passes on the authority's messages in order, and measures reports from the time they were sent", async () => {
    const authority = await startAuthority()
    const { link, events } = startLink(authority)
    await untilTrue('up', () => link.connected)
    expect(link.send(report(1))).toBe(true)
    await untilTrue('heard', () => events.length === 2)
    expect(events[1]).toEqual(['heard', 1, expect.any(Number)])
    expect(events[1]![2]).toBeGreaterThanOrEqual(0)
    authority.send({ t: 'state', state: { ...STATE, version: 8 as never } })
    authority.send({ t: 'masters', table: OPAQUE_JWS })
    authority.send({ t: 'sessionClosed', node: C1A })
    authority.send({ t: 'heard', report: 99, version: STATE.version })
    authority.send({ t: 'state', state: { ...STATE, version: 9 as never } })
    await untilTrue('all', () => events.length === 6)
    expect(events.slice(2)).toEqual([
      ['state', 8],
      ['masters', OPAQUE_JWS],
      ['sessionClosed', C1A],
      ['state', 9],
    ])
  })

  test('[RG1] matches replies to requests in any order, and passes on refusals with their state', async () => {
    const authority = await startAuthority()
    const { link } = startLink(authority)
    await untilTrue('up', () => link.connected)
    const asked: number[] = []
    authority.onMessage = (message, send) => {
      if (!('request' in message)) return
      asked.push(message.request)
      if (asked.length < 3) return
      send({ t: 'reply', request: asked[2]!, ok: true, state: STATE })
      const state = { ...STATE, version: 9 as never }
      send({ t: 'reply', request: asked[0]!, ok: false, code: 'MASTER_ALIVE', why: 'heard', retryAfterMs: 400, state })
      send({ t: 'reply', request: asked[1]!, ok: false, code: 'NEWER_CODE', why: 'x', retryAfterMs: null, state: null })
    }
    const replies = await Promise.all([
      link.request({ t: 'claim', claim: CLAIM }),
      link.request({ t: 'confirm', token: TOKEN }),
      link.request({ t: 'reshape', reshape: CLAIM }),
    ])
    expect(replies).toEqual([
      { ok: false, code: 'MASTER_ALIVE', why: 'heard', retryAfterMs: 400, state: { ...STATE, version: 9 } },
      { ok: false, code: 'INTERNAL', why: 'NEWER_CODE: x', retryAfterMs: null, state: null },
      { ok: true, state: STATE },
    ])
  })

  test('[RG4] a request without an answer is UNREACHABLE after 2 s, or as soon as its session ends', async () => {
    const authority = await startAuthority()
    authority.mute = true
    const { link } = startLink(authority, 10_000)
    await untilTrue('up', () => link.connected)
    const started = performance.now()
    expect(await link.request({ t: 'confirm', token: TOKEN })).toMatchObject(TIMED_OUT)
    expect(performance.now() - started).toBeGreaterThan(1_900)
    const cut = link.request({ t: 'claim', claim: CLAIM })
    await untilTrue('sent', () => authority.received.length === 2)
    authority.dropAll()
    expect(await cut).toMatchObject({ ok: false, code: 'UNREACHABLE', state: null })
    // Requests are not repeated automatically: the next session sends nothing.
    await untilTrue('again', () => authority.sessions() === 2 && link.connected)
    expect(authority.received).toHaveLength(2)
    expect(authority.posts).toHaveLength(0)
  })

  test('a lost session is opened again, after a random delay and with a new challenge', async () => {
    const authority = await startAuthority()
    const { link, events } = startLink(authority)
    for (let round = 1; round <= 4; round++) {
      await untilTrue('up', () => authority.sessions() === round && link.connected)
      authority.dropAll()
      await untilTrue('down', () => !link.connected)
    }
    expect(events.map(([what]) => what).slice(0, 6)).toEqual(['up', 'down', 'up', 'down', 'up', 'down'])
    expect(link.send(report(1))).toBe(false)
  })

  test('an outage is announced once, and its cause is that of the last attempt', async () => {
    const authority = await startAuthority()
    const { link, events } = startLink(authority)
    await untilTrue('up', () => link.connected)
    expect(link.whyDown).toBeUndefined()
    await authority.stop()
    await untilTrue('refused', () => link.whyDown?.includes('ECONNREFUSED') === true)
    expect(events.slice(1)).toEqual([['down', expect.not.stringContaining('ECONNREFUSED')]])
  })

  test('a silent session is closed: without a pong, or with pongs while a report stays unanswered', async () => {
    const authority = await startAuthority()
    authority.mute = true
    const { link, events } = startLink(authority, 200)
    await untilTrue('pongs keep it open', () => authority.pings() >= 5)
    expect(events.map(([what]) => what)).toEqual(['up'])
    link.send(report(1))
    await untilTrue('down', () => events.length === 2)
    expect(events[1]).toEqual(['down', 'silent for 200 ms'])
    await untilTrue('up again', () => link.connected)
    authority.freeze()
    await untilTrue('down again', () => events.length === 4)
    expect(events[3]).toEqual(['down', 'silent for 200 ms'])
  })

  test('a process does not take its own stall for the silence of the control plane, nor for its distance', async () => {
    const { link, events } = startLink(await startAuthority(), 600)
    await untilTrue('up', () => link.connected)
    for (const number of [1, 2, 3]) {
      expect(link.roundTripMs).toBeNull()
      link.send(report(number))
      if (number === 3) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 900)
      await untilTrue('heard', () => events.length > number)
    }
    expect(events.map(([what]) => what)).toEqual(['up', 'heard', 'heard', 'heard'])
    expect(link.roundTripMs).toBeLessThan(900)
  })

  test('an invalid frame ends the session, but not the process', async () => {
    const authority = await startAuthority()
    const { link, events } = startLink(authority)
    for (const [round, text] of ['{', '[]', '{"t":"state"}', '{"t":"welcome"}'].entries()) {
      await untilTrue('up', () => authority.sessions() === round + 1 && link.connected)
      authority.sendText(text)
      await untilTrue('down', () => events.filter(([what]) => what === 'down').length === round + 1)
    }
  })

  test('a refusal is reported with its code, from a frame or from the answer to the upgrade', async () => {
    const authority = await startAuthority()
    const first = startLink(authority)
    await untilTrue('up', () => first.link.connected)
    authority.send({ t: 'refused', code: 'CERTIFICATE_EXPIRED', why: 'it expired' })
    await untilTrue('refused', () => first.events.length === 3)
    expect(first.events.slice(1)).toEqual([
      ['refused', 'CERTIFICATE_EXPIRED', 'it expired'],
      ['down', 'refused: it expired'],
    ])
    authority.refuseUpgrade = { status: 404, body: { error: 'UNKNOWN_CLUSTER', message: 'no such cluster' } }
    const second = startLink(authority)
    await untilTrue('refused', () => second.events.length === 2)
    expect(second.events).toEqual([
      ['refused', 'UNKNOWN_CLUSTER', 'no such cluster'],
      ['down', 'HTTP status 404: no such cluster'],
    ])
  })

  test('[DG4] a control plane that has refused a node, and then goes down, no longer counts as refusing', async () => {
    const authority = await startAuthority()
    authority.refuseUpgrade = { status: 404, body: { error: 'UNKNOWN_CLUSTER', message: 'no such cluster' } }
    const { link } = startLink(authority)
    await expect.poll(() => link.isRefused).toBe(true)
    await authority.stop()
    await expect.poll(() => link.isRefused).toBe(false)
  })

  test("[CP5] Cloudflare's page for an exceeded free plan is a refusal that names the plan", async () => {
    const authority = await startAuthority()
    authority.refuseUpgrade = { status: 429, body: 'error code: 1027' }
    const { events } = startLink(authority)
    await untilTrue('refused', () => events.length >= 2)
    expect(events[0]).toEqual([
      'refused',
      'UNREACHABLE',
      expect.stringMatching(/free plan .* 00:00 UTC .* Workers Paid$/),
    ])
  })

  test('[CP11] a reset of the authority is no refusal, unless it lasts', async () => {
    const authority = await startAuthority()
    const outage = { status: 503, body: { error: 'UNREACHABLE', message: 'it was reset' } }
    authority.refuseUpgrade = outage
    const { link, events } = startLink(authority)
    await untilTrue('tried', () => authority.upgrades() >= 2)
    authority.refuseUpgrade = null
    await untilTrue('up', () => link.connected)
    expect(events).toEqual([
      ['down', 'HTTP status 503: it was reset'],
      ['up', expect.anything()],
    ])
    authority.refuseUpgrade = outage
    const later = startLink(authority)
    await untilTrue('refused', () => later.events.length === 2)
    expect(later.events[1]).toEqual(['refused', 'UNREACHABLE', 'it was reset'])
    expect(later.link.isRefused).toBe(false)
  })

  test('an unreachable authority is reported once, however often the link retries', async () => {
    const authority = await startAuthority()
    authority.refuseUpgrade = { status: 503, body: {} }
    const busy = startLink(authority)
    await untilTrue('tried', () => authority.upgrades() >= 4)
    expect(busy.events).toEqual([['down', 'HTTP status 503']])
    const absent = startLink({ url: 'http://127.0.0.1:1' })
    await untilTrue('down', () => absent.events.length === 1)
    expect(absent.events).toEqual([['down', expect.stringContaining('ECONNREFUSED')]])
    expect(await absent.link.request({ t: 'claim', claim: CLAIM })).toMatchObject({ code: 'UNREACHABLE' })
  })
})

describe('without a session, over HTTP,', () => {
  /** Upgrades are refused, other requests are not. */
  async function withoutSession(clock?: Clock): Promise<{ authority: TestAuthority; link: ControlLink }> {
    const authority = await startAuthority()
    authority.refuseUpgrade = { status: 503, body: {} }
    const { link, events } = startLink(authority, 3_000, undefined, clock)
    await untilTrue('down', () => events.length === 1)
    return { authority, link }
  }

  test('claims and reshapes are sent once, with the certificate', async () => {
    const { authority, link } = await withoutSession()
    expect(await link.request({ t: 'claim', claim: CLAIM })).toEqual({ ok: true, state: STATE })
    expect(await link.request({ t: 'reshape', reshape: CLAIM })).toEqual({ ok: true, state: STATE })
    expect(authority.posts).toEqual([
      { path: '/v1/networks/receivables/clusters/c1/claims', body: { statement: CLAIM, certificate: OPAQUE_JWS } },
      { path: '/v1/networks/receivables/clusters/c1/reshapes', body: { statement: CLAIM, certificate: OPAQUE_JWS } },
    ])
    expect(await link.request({ t: 'confirm', token: TOKEN })).toMatchObject({ code: 'UNREACHABLE' })
  })

  test('[RG12] a statement of another cluster goes to that cluster’s authority, only during a session', async () => {
    const { authority, link } = await withoutSession()
    const body = { statement: CLAIM, certificate: OPAQUE_JWS, nonce: 7 }
    expect(await link.carry(C2, 'claim', body)).toMatchObject({ code: 'UNREACHABLE' })
    authority.refuseUpgrade = null
    await untilTrue('up', () => link.connected)
    authority.onPost = (response) => void response.destroy()
    expect(await link.carry(C2, 'claim', body)).toMatchObject({ code: 'UNREACHABLE' })
    // That failure does not make the link pause.
    authority.onPost = (response) => void response.end(JSON.stringify({ ok: true, state: STATE, signed: OPAQUE_JWS }))
    expect(await link.carry(C1, 'reshape', body)).toEqual({ ok: true, state: STATE, signed: OPAQUE_JWS })
    expect(authority.posts).toEqual([
      { path: '/v1/networks/receivables/clusters/c2/claims', body },
      { path: '/v1/networks/receivables/clusters/c1/reshapes', body },
    ])
  })

  test('a refusal is returned with its code and state; an invalid answer is UNREACHABLE', async () => {
    const clock = { at: 0, now: () => clock.at as Instant, wallNow: () => clock.at as UnixMs }
    const { authority, link } = await withoutSession(clock)
    const silence = async () => {
      clock.at += 10_000
      expect(await link.request({ t: 'claim', claim: CLAIM })).toMatchObject({ ok: false, code: 'UNREACHABLE' })
    }
    authority.onPost = (response) => {
      const body = { error: 'STALE_VERSION', message: 'version 9', remedy: 'look', retryAfterMs: null, state: STATE }
      response.writeHead(409).end(JSON.stringify(body))
    }
    expect(await link.request({ t: 'claim', claim: CLAIM })).toEqual({
      ok: false,
      code: 'STALE_VERSION',
      why: 'version 9',
      retryAfterMs: null,
      state: STATE,
    })
    for (const [status, text] of [
      [502, '<html>bad gateway</html>'],
      [200, '{"ok":true}'],
      [200, 'x'.repeat(400_000)],
    ] as const) {
      authority.onPost = (response) => void response.writeHead(status).end(text)
      await silence()
    }
    authority.onPost = (response) => void response.destroy()
    await silence()
    expect(authority.posts).toHaveLength(5)
  })

  test('[RG3] an authority that does not answer is not asked for a while, also not by peers; after a session opens it is asked at once', async () => {
    const still: Clock = { now: () => 0 as Instant, wallNow: () => 0 as UnixMs }
    const { authority, link } = await withoutSession(still)
    authority.onPost = (response) => void response.destroy()
    for (let count = 0; count < 5; count += 1) {
      expect(await link.request({ t: 'claim', claim: CLAIM })).toMatchObject({ code: 'UNREACHABLE' })
      expect(await link.carry(C1, 'claim', { statement: CLAIM, certificate: OPAQUE_JWS })).toMatchObject({
        code: 'UNREACHABLE',
      })
    }
    expect(authority.posts).toHaveLength(1)
    authority.refuseUpgrade = null
    await untilTrue('up', () => link.connected)
    authority.refuseUpgrade = { status: 503, body: {} }
    authority.dropAll()
    await untilTrue('down', () => !link.connected)
    await link.request({ t: 'claim', claim: CLAIM })
    expect(authority.posts).toHaveLength(2)
  })

  test('an answer that does not arrive or does not end is UNREACHABLE after 2 s', async () => {
    const { authority, link } = await withoutSession()
    authority.onPost = (response, path) => void (path.endsWith('claims') && response.writeHead(200).write('{'))
    const replies = await Promise.all([
      link.request({ t: 'claim', claim: CLAIM }),
      link.request({ t: 'reshape', reshape: CLAIM }),
    ])
    expect(replies).toMatchObject([TIMED_OUT, TIMED_OUT])
    expect(authority.posts).toHaveLength(2)
  })
})

test('[NW2] polls the master table over the session, or over HTTP without one, and passes on only new content', async () => {
  const authority = await startAuthority()
  const { link, events } = startLink(authority)
  await untilTrue('up', () => link.connected)
  authority.onMessage = (message, send) => {
    if (message.t === 'getMasters') send({ t: 'masters', table: OPAQUE_JWS })
  }
  link.pollMasters()
  await untilTrue('the table', () => events.length === 2)
  expect(events[1]).toEqual(['masters', OPAQUE_JWS])

  const asked: (string | undefined)[] = []
  authority.onGet = (response, request) => {
    asked.push(`${request.url} ${request.headers['if-none-match']}`)
    const same = request.headers['if-none-match'] === '"1"'
    response.writeHead(same ? 304 : 200, { etag: '"1"' }).end(same ? '' : JSON.stringify({ table: OPAQUE_JWS }))
  }
  authority.refuseUpgrade = { status: 503, body: {} }
  authority.dropAll()
  await untilTrue('down', () => !link.connected)
  link.pollMasters()
  await untilTrue('the table', () => events.filter(([what]) => what === 'masters').length === 2)
  link.pollMasters()
  await untilTrue('asked again', () => asked.length === 2)
  const path = '/v1/networks/receivables/masters'
  expect(asked).toEqual([`${path} undefined`, `${path} "1"`])
  for (const [status, body] of [
    [200, '{}'],
    [200, '{'],
    [500, ''],
  ] as const) {
    const before = asked.length
    authority.onGet = (response) => {
      asked.push(body)
      response.writeHead(status).end(body)
    }
    // A useless answer is discarded, so the next poll asks again.
    await untilTrue('asked', () => {
      link.pollMasters()
      return asked.length === before + 2
    })
  }
  expect(events.filter(([what]) => what === 'masters')).toHaveLength(2)
})

test('[RG14] a request gets twice the time of the slowest recent answer, and at most 20 s', async () => {
  let now = 0
  const clock = { ...systemClock, now: () => now as Instant }
  const { link, events } = startLink(await startAuthority(), 60_000, undefined, clock)
  await untilTrue('up', () => link.connected)
  for (const [at, [quietMs, answerMs, limitMs]] of (
    [
      [0, 3_000, 6_000],
      [0, 1, 6_000],
      [0, 15_000, 20_000],
      [90_000, 1, 2_000],
    ] as const
  ).entries()) {
    now += quietMs
    link.send(report(at))
    now += answerMs
    await untilTrue('heard', () => events.length === at + 2)
    vi.useFakeTimers({ toFake: ['setTimeout'] })
    const reply = link.request({ t: 'confirm', token: TOKEN })
    vi.advanceTimersByTime(20_000).useRealTimers()
    expect(await reply).toMatchObject({ why: expect.stringContaining(`no answer within ${limitMs} ms`) })
  }
})

test('[RG14] the wait for a welcome doubles up to 20 s while the control plane takes connections and is late', async () => {
  const timers = vi.spyOn(globalThis, 'setTimeout')
  onTestFinished(() => timers.mockRestore())
  const limits: number[] = []
  const { link } = startLink(await startAuthority(), 3_000, async () => {
    const [expire, ms] = timers.mock.calls.findLast(([run]) => String(run).includes('no welcome'))!
    if (limits.push(ms!) < 4) expire()
  })
  await untilTrue('up', () => link.connected)
  expect(limits).toEqual([5_000, 10_000, 20_000, 20_000])
})

test('[RG14] a session that was given up with an open claim still brings the grant', async () => {
  const authority = await startAuthority()
  const { link, events } = startLink(authority, 60_000)
  await untilTrue('up', () => link.connected)
  authority.refuseUpgrade = { status: 503, body: '' }
  const reply = link.request({ t: 'claim', claim: CLAIM })
  authority.sendText('this ends the session')
  expect(await reply).toMatchObject({ code: 'UNREACHABLE' })
  authority.send({ t: 'wantReport' })
  authority.send({ t: 'state', state: STATE })
  await untilTrue('the state', () => events.some(([kind]) => kind === 'state'))
  expect(events).not.toContainEqual(['wantReport'])
})
