/**
 * Requests that wait for new events in the log of a cluster: any recorded event answers them, and their permission is
 * checked each time (RG11, ID7).
 */

import { env } from 'cloudflare:workers'
import type { ClusterId, UnixMs } from '@baton/shared/base/ids'
import { signStatement } from '@baton/shared/trust/statements'
import { describe, expect, test } from 'vitest'
import { OPAQUE_JWS } from '../support/samples/fixed-network.ts'
import { join, makeToken, nodeSubject, post, revocationOf, sendNotice, tokenNode } from './identity-fixture.ts'
import { CLUSTERS, keyOf, NETWORK } from './network.ts'
import { act, bearer, eventsOf, type LoggedEvent, operatorToken, view } from './operator-client.ts'
import { clusterUrl, get, TestNode, threeNodes } from './test-node.ts'

const clusters = CLUSTERS[Symbol.iterator]()
const fresh = () => clusters.next().value!
const WAIT_SECONDS = 20
/** Far shorter than the maximum wait, so the request was answered by the event and not by a timeout. */
const AT_ONCE_MS = 8_000
const YEAR = 365 * 24 * 3_600_000

type Page = { readonly events: readonly { readonly event: LoggedEvent }[] }

async function follow(cluster: ClusterId, token: string, waitSeconds = WAIT_SECONDS): Promise<Response> {
  const after = (await eventsOf(cluster)).length
  return get(clusterUrl(cluster, `/events?after=${after}&wait=${waitSeconds}`), { headers: bearer(token) })
}

/** The page that a waiting request gets when `happens` runs. */
async function told(cluster: ClusterId, happens: () => Promise<unknown>): Promise<readonly LoggedEvent[]> {
  const answer = follow(cluster, await operatorToken(cluster, 'viewer'))
  await waiting(cluster)
  const before = performance.now()
  await happens()
  const page = await (await answer).json<Page>()
  expect(performance.now() - before).toBeLessThan(AT_ONCE_MS)
  return page.events.map(({ event }) => event)
}

/** Resolves when the request waits in the object: calls that came after it have been answered. */
async function waiting(cluster: ClusterId): Promise<void> {
  for (let call = 0; call < 3; call += 1) await view(cluster, '/nodes')
}

describe('identity events answer a waiting request', () => {
  test('[RG11, ID3] a join, and a refused join', async () => {
    const cluster = fresh()
    const token = await makeToken(cluster, { uses: 1 })
    const [n, o] = [await tokenNode(token, 'n'), await tokenNode(token, 'o')]
    expect(await told(cluster, () => join(n))).toMatchObject([{ event: 'joined', who: n.node }])
    const refused = await told(cluster, () => join(o))
    expect(refused).toMatchObject([{ event: 'join-refused', who: o.node, code: 'TOKEN_USED_UP' }])
  })

  test('[RG11, ID8] a renewal, and a refused renewal', async () => {
    const cluster = fresh()
    const soon = (Date.now() + 60_000) as UnixMs
    const node = await TestNode.make(cluster, 'a', { expiresAt: soon, renewUntil: (Date.now() + 2 * YEAR) as UnixMs })
    await node.connect()
    const renew = async (expiresAt: number) => {
      const { certificate } = node
      const payload = { network: NETWORK, cluster, node: node.node, certificate, issuedAt: Date.now(), expiresAt }
      const renewal = await signStatement('renewal', payload as never, node.keys.privateKey)
      return post(clusterUrl(cluster, '/renewals'), { renewal })
    }
    const events = await told(cluster, () => renew(Date.now() + YEAR))
    expect(events[0]).toMatchObject({ event: 'certificate-renewed', who: node.node })
    const refused = await told(cluster, () => renew(Date.now() + 3 * YEAR))
    expect(refused).toMatchObject([{ event: 'renewal-refused', who: node.node, code: 'RENEWAL_REFUSED' }])
  })

  test('[RG11, ID8] an owner’s notice and its effects, and a refused session', async () => {
    const [, , c] = await threeNodes(fresh())
    const notice = await revocationOf(c.cluster, nodeSubject(c))
    const events = await told(c.cluster, () => sendNotice(notice))
    expect(events[0]).toMatchObject({ event: 'notice', who: `owner of ${c.cluster}`, why: 'its host was stolen' })
    const refused = await told(c.cluster, async () => {
      await c.open()
      await c.hello()
    })
    expect(refused).toMatchObject([{ event: 'session-refused', who: c.node, code: 'CERTIFICATE_REVOKED' }])
  })

  test('[RG11, ID1] a change of the authority’s keys', async () => {
    const [a] = await threeNodes(fresh())
    const { cluster } = a
    const keys = [(await keyOf('authority')).publicKey, (await keyOf('the next authority')).publicKey]
    const change = { network: NETWORK, cluster, sequence: 1, keys, retired: [] }
    const notice = await signStatement('authorityKeys', change, (await keyOf(`owner ${cluster}`)).privateKey)
    const events = await told(cluster, () => sendNotice(notice))
    expect(events).toMatchObject([{ event: 'notice', who: `owner of ${cluster}`, why: 'authority keys, change 1' }])
  })
})

describe('a waiting operator whose token becomes invalid', () => {
  test('[ID7, ID8] is told at once and gets no more events, and other operators see that', async () => {
    const [a] = await threeNodes(fresh())
    const { cluster } = a
    const lost = await operatorToken(cluster, 'viewer', { id: 'lost', name: 'Ann' })
    const answer = follow(cluster, lost)
    await waiting(cluster)
    const events = await told(cluster, async () =>
      sendNotice(await revocationOf(cluster, { kind: 'operator', operator: 'lost' })),
    )
    expect(events[0]).toMatchObject({ event: 'notice', why: 'its host was stolen' })
    const refused = await answer
    expect([refused.status, await refused.json()]).toMatchObject([
      401,
      { error: 'UNAUTHENTICATED', message: 'the operator token of Ann was revoked: its host was stolen' },
    ])
    const path = clusterUrl(cluster, '/events').slice(new URL(clusterUrl(cluster)).origin.length)
    await expect
      .poll(async () => (await eventsOf(cluster)).at(-1))
      .toMatchObject({ event: 'operator-refused', who: 'Ann', evidence: { call: `GET ${path}`, token: 'lost' } })
  })

  test('[ID7] is told at once when the token expires', async () => {
    const cluster = fresh()
    await TestNode.online(cluster, 'a')
    const short = await operatorToken(cluster, 'viewer', { name: 'Ben', expiresAt: (Date.now() + 1_500) as UnixMs })
    const refused = await follow(cluster, short, 3)
    expect([refused.status, await refused.json()]).toMatchObject([
      401,
      { message: 'the operator token of Ben has expired' },
    ])
  })

  test('[ID7, ID8] can no longer act, although it was admitted before the revocation', async () => {
    const [a] = await threeNodes(fresh())
    const { cluster } = a
    const operator = {
      network: NETWORK,
      cluster,
      name: 'Cid',
      role: 'operator',
      id: 'late',
      issuedAt: 0,
      expiresAt: 9e15,
    }
    const authority = env.CLUSTER_AUTHORITY.getByName(`${NETWORK}/${cluster}`)
    const pause = { act: 'pause', until: (Date.now() + 60_000) as UnixMs } as const
    const operate = (dryRun: boolean) =>
      authority.operate(cluster, {
        operator: operator as never,
        authorization: OPAQUE_JWS,
        why: 'a test',
        against: null,
        dryRun,
        action: pause,
      })
    expect(await operate(true)).toMatchObject({ ok: true })
    await sendNotice(await revocationOf(cluster, { kind: 'operator', operator: 'late' }))
    // The directory tells the authority. A dry run changes nothing meanwhile.
    await expect.poll(() => operate(true)).toMatchObject({ ok: false, code: 'UNAUTHENTICATED' })
    expect(await operate(false)).toMatchObject({ ok: false, code: 'UNAUTHENTICATED' })
    expect((await eventsOf(cluster)).at(-1)).toMatchObject({ event: 'operator-refused', who: 'Cid' })
    expect((await act(cluster, 'resume', { dryRun: true })).status).not.toBe(401)
    expect((await eventsOf(cluster)).some(({ event }) => event === 'paused')).toBe(false)
  })
})
