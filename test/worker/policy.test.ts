import { abortAllDurableObjects } from 'cloudflare:test'
import type { ClusterId, Jws, UnixMs } from '@baton/shared/base/ids'
import type { ClusterPolicy } from '@baton/shared/formats/genesis/genesis'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, test } from 'vitest'
import { sendNotice } from './identity-fixture.ts'
import { CLUSTERS, keyOf, NETWORK, POLICY } from './network.ts'
import { eventsOf, view } from './operator-client.ts'
import { get, ORIGIN, TestNode, threeNodes } from './test-node.ts'

const [C1, C2, C3, C4] = CLUSTERS

async function policyOf(
  cluster: ClusterId,
  sequence: number,
  values: Partial<ClusterPolicy>,
  owner = cluster,
  more = {},
) {
  const policy = { ...POLICY, ...values }
  const change = { network: NETWORK, cluster, sequence, policy, reason: 'a test', issuedAt: Date.now() as UnixMs }
  return signStatement('policy', { ...change, ...more }, (await keyOf(`owner ${owner}`)).privateKey)
}

async function recorded(cluster: ClusterId): Promise<number> {
  const answer = await view(cluster, '/nodes')
  return ((await answer.json()) as { recordedPolicy: number }).recordedPolicy
}

test('[PO1, RG11] a policy is recorded once, reaches the nodes of all clusters, and outlasts a crash', async () => {
  const [a] = await threeNodes(C1)
  const elsewhere = await TestNode.online(C2, 'a')
  const notice = await policyOf(C1, 1, { syncReplicas: 2 })
  expect(await (await sendNotice(notice)).json()).toEqual({ added: true })
  for (const node of [a, elsewhere]) expect(await node.take('notices')).toEqual({ t: 'notices', notices: [notice] })
  await abortAllDurableObjects()
  expect([await recorded(C1), await recorded(C2)]).toEqual([1, 0])
  const changes = (await eventsOf(C1)).filter(({ event }) => event === 'policy-changed')
  expect(changes).toMatchObject([{ who: 'owner of c1', why: 'policy 1: syncReplicas 1 → 2 (a test)' }])
})

test('[PO1, PO2] a policy of another owner, with a gap or beyond the limits is refused', async () => {
  await threeNodes(C3)
  for (const notice of [policyOf(C3, 1, {}, C1), policyOf(C3, 2, {}), policyOf(C3, 1, { recoverAfterMs: 1 })]) {
    expect(await (await sendNotice(await notice)).json()).toMatchObject({ error: 'STATEMENT_INVALID' })
  }
  expect(await recorded(C3)).toBe(0)
})

test('[PO1] of two policies with one number that are sent at once, one is taken and the other is refused', async () => {
  await threeNodes(C2)
  const both = await Promise.all([policyOf(C2, 1, { syncReplicas: 2 }), policyOf(C2, 1, { settleTimeMs: 300_000 })])
  const answers = await Promise.all(both.map(async (notice) => (await sendNotice(notice)).json()))
  expect(answers).toEqual(
    expect.arrayContaining([{ added: true }, expect.objectContaining({ error: 'STALE_VERSION' })]),
  )
  await expect.poll(() => recorded(C2)).toBe(1)
  expect((await eventsOf(C2)).filter(({ event }) => event === 'policy-changed')).toHaveLength(1)
})

test('[ID8] a policy frees places at the directory and at each authority, and what takes them reaches all nodes', async () => {
  const [a] = await threeNodes(C4)
  const listed = async () =>
    ((await (await get(`${ORIGIN}/v1/networks/${NETWORK}/notices`)).json()) as { notices: Jws[] }).notices
  const others = await listed()
  const replaced = [await policyOf(C4, 1, {}), await policyOf(C4, 2, {})]
  const freeing = await policyOf(C4, 3, {}, C4, { frees: (Date.now() - 1) as UnixMs })
  const next = await policyOf(C4, 4, {})
  for (const notice of [...replaced, freeing, next])
    expect(await (await sendNotice(notice)).json()).toEqual({ added: true })
  await expect.poll(() => recorded(C4)).toBe(4)
  await abortAllDurableObjects()
  expect(await listed()).toEqual([...others, freeing, next])
  await a.connect()
  expect(await a.take('notices', ({ notices }) => notices.length > 1)).toEqual({
    t: 'notices',
    notices: [...others, freeing, next],
  })
})
