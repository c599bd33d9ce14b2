/** The routes that the console reads. */
import { runInDurableObject } from 'cloudflare:test'
import { env } from 'cloudflare:workers'
import { LIMITS } from '@baton/shared/base/limits'
import type { LossExplanation } from '@baton/shared/insight/loss'
import type { Overview } from '@baton/shared/insight/overview'
import type { Switch } from '@baton/shared/insight/switches'
import { expect, test } from 'vitest'
import type { FoundEvents } from '../../worker/src/adapters/event-search.ts'
import { CLUSTERS, NETWORK } from './network.ts'
import { act, bearer, operatorToken, view } from './operator-client.ts'
import { get, ORIGIN, threeNodes } from './test-node.ts'

const [C1, C2, C3, C4, C5, C6] = CLUSTERS
const BASE = `${ORIGIN}/v1/networks/${NETWORK}`
const ofNetwork = async (path: string) => get(`${BASE}/${path}`, { headers: bearer(await operatorToken(C5, 'viewer')) })
const objectOf = (cluster: string) => env.CLUSTER_AUTHORITY.getByName(`${NETWORK}/${cluster}`)

test('an overview calls each object once, that of the token twice more, and writes nothing', async () => {
  const used = async () => {
    const counts = await Promise.all([C4, C5].map((cluster) => objectOf(cluster).usage(cluster)))
    return counts.flatMap((one) => (one.ok ? [one.value.requests, one.value.rowsWritten] : []))
  }
  const cost = async () => {
    const before = await used()
    await (await ofNetwork('overview')).json()
    return (await used()).map((count, index) => count - before[index]!)
  }
  // Asking for the usage is a call too.
  await expect.poll(cost).toEqual([1 + 1, 0, 3 + 1, 0])
})

test.each(['overview', 'explain', 'events/newest', 'clusters/c4/events/newest', 'clusters/c4/switches'])(
  '[ID7] %s needs a token',
  async (path) => {
    expect((await get(`${BASE}/${path}`)).status).toBe(401)
  },
)

test('the overview has the lag of each node, and a loss is explained with codes', async () => {
  const [a, b, c] = await threeNodes(C1)
  const afterReports = async <Answer>(path: string) => {
    for (const node of [a, b, c]) await node.report({ height: node === c ? 30 : 100 })
    return (await ofNetwork(path)).json<Answer>()
  }
  await expect
    .poll(async () =>
      (await afterReports<Overview>('overview')).clusters[0]!.nodes.map(({ role, lag }) => `${role} ${lag}`),
    )
    .toEqual(['master 0', 'standby 0', 'ordinary 70'])
  const without = (query: string) => async () => (await afterReports<LossExplanation>(`explain?${query}`)).clusters[0]
  await expect.poll(without(`nodes=${a.node}`)).toMatchObject({ outcome: 'fails-over', master: b.node })
  await expect.poll(without(`nodes=${a.node}&controlPlane=lost`)).toMatchObject({ reasons: ['no-control-plane'] })
  await b.report({ engine: { problem: 'it has ended', chain: null } })
  expect((await (await ofNetwork('overview')).json<Overview>()).clusters[0]!.nodes[1]!.obstacles).toEqual([
    'unelectable',
  ])
  for (const wrong of ['sites=nowhere', 'nodes=c1-z', 'site=x', 'cut=x', 'cut=x,nowhere'])
    expect((await ofNetwork(`explain?${wrong}`)).status).toBe(400)
})

test('[RG12] a standby without a session is up while its master hears it, and can take over', async () => {
  const [a, b, c] = await threeNodes(C6)
  await b.report({})
  b.disconnect()
  await c.take('sessionClosed')
  const without = async (heardSyncSetMs: number) => {
    await Promise.all([a.report({ heardSyncSetMs }), c.report({})])
    return (await (await ofNetwork(`explain?nodes=${a.node}`)).json<LossExplanation>()).clusters[5]
  }
  await expect.poll(() => without(10)).toMatchObject({ outcome: 'fails-over', master: b.node })
  await expect.poll(() => without(60_000)).toMatchObject({ reasons: ['recovery-needs-chain'] })
})

test('[RG11] a switch names its cause, and the operator with the reason', async () => {
  const [a, b] = await threeNodes(C2)
  await act(C2, 'order', { id: 'o-1', node: a.node, why: 'disk errors' })
  await b.seeState(({ orders }) => orders.length === 1)
  await b.claim({ kind: 'ordered', order: 'o-1' })
  expect((await (await view(C2, '/switches')).json<{ switches: Switch[] }>()).switches).toMatchObject([
    { from: a.node, to: b.node, cause: 'ordered', by: 'ann the owner', why: 'disk errors' },
    { from: null, to: a.node, cause: 'founded', outageMs: null },
  ])
})

test('[RG11] events come newest first, by kind and time, and one request looks through a limited number', async () => {
  await threeNodes(C3)
  const page = async (query: string) => (await view(C3, `/events/newest?${query}`)).json<FoundEvents>()
  const { events, previous } = await page('kind=member-added&limit=2')
  expect(events).toMatchObject([{ event: { who: 'c3-c' } }, { event: { who: 'c3-b' } }])
  expect(await page(`kind=member-added&before=${previous}`)).toMatchObject({
    events: [{ event: { who: 'c3-a' } }],
    previous: null,
  })
  expect((await page('until=1')).events).toEqual([])
  await runInDurableObject(objectOf(C3), (_, { storage }) => {
    storage.sql.exec("INSERT INTO events VALUES (?, 1, '{}', '', '')", LIMITS.eventsSearched + 100)
  })
  expect(await page('kind=created')).toEqual({ events: [], previous: 101 })
  expect(await page('kind=created&before=101')).toMatchObject({ events: [{ seq: 1 }], previous: null })
})
