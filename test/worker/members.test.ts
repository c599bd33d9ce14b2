import { abortAllDurableObjects, listDurableObjectIds } from 'cloudflare:test'
import { env } from 'cloudflare:workers'
import type { ClusterId, Jws } from '@baton/shared/base/ids'
import type { Overview } from '@baton/shared/insight/overview'
import { peekStatement } from '@baton/shared/trust/statements'
import { expect, test } from 'vitest'
import { CLOSE } from '../../worker/src/objects/authority/sessions/sockets.ts'
import { clusterNamed, ProvenChanges } from '../support/samples/proven-changes.ts'
import { join, makeToken, nodeSubject, post, revocationOf, sendNotice, tokenNode } from './identity-fixture.ts'
import { CLUSTERS, keyOf, NETWORK, POLICY, testGenesis } from './network.ts'
import { bearer, eventsOf, operatorToken } from './operator-client.ts'
import { clusterUrl, get, ORIGIN, TestNode, threeNodes } from './test-node.ts'

const [C1, C2, C3] = CLUSTERS
const NEW = 'n1' as ClusterId
const BASE = `${ORIGIN}/v1/networks/${NETWORK}`
/** The tests of this file continue one series. */
const chain = new ProvenChanges(await testGenesis())

const send = (statement: Jws) => post(`${BASE}/changes`, { statement })
const read = async <Answer>(path: string, init?: RequestInit) => (await (await get(BASE + path, init)).json()) as Answer

async function change(...what: Parameters<ProvenChanges['next']>): Promise<void> {
  expect(await (await send(await chain.next(...what))).json()).toEqual({ added: true })
}

async function standings(): Promise<Record<string, string>> {
  const { clusters } = await read<Overview>('/overview', { headers: bearer(await operatorToken(C1, 'viewer')) })
  return Object.fromEntries(clusters.map(({ cluster, observer }) => [cluster, observer ? 'observer' : 'voter']))
}

async function expectNoSession(node: TestNode, code: string): Promise<void> {
  await node.open()
  await node.hello()
  expect(await node.take('refused')).toMatchObject({ code })
}

test('[MB42, ID4] without a proof there is no newcomer, and no object for it', async () => {
  const member = await clusterNamed(NEW, POLICY)
  const byAuthority = Object.fromEntries(CLUSTERS.map((cluster) => [`owner ${cluster}`, 'authority']))
  for (const deciding of [{ by: CLUSTERS.slice(0, 8) }, { keys: byAuthority }]) {
    const answer = await send((await chain.draft({ kind: 'admit', member }, deciding)).line)
    expect([answer.status, await answer.json()]).toMatchObject([400, { error: 'STATEMENT_INVALID' }])
  }
  expect(await read(`/clusters/${NEW}/health`)).toMatchObject({ error: 'UNKNOWN_CLUSTER' })
  expect(await listDurableObjectIds(env.CLUSTER_AUTHORITY)).toEqual([])
})

test('[MB42] an admitted newcomer gets a registry, its founder is granted, and its owner admits nodes and operators', async () => {
  const other = await TestNode.online(C1, 'a')
  await change({ kind: 'admit', member: await clusterNamed(NEW, POLICY) })
  await expect.poll(() => other.inbox.some((frame) => frame.t === 'masters' && changesIn(frame.table) === 1)).toBe(true)
  const [a, , c] = await threeNodes(NEW)
  expect(a.state).toMatchObject({ master: 'n1-a', epoch: 1 })
  await expect.poll(() => read('/masters')).toMatchObject({ masters: [{ cluster: C1 }, { cluster: NEW }] })
  expect((await join(await tokenNode(await makeToken(NEW), 'd'))).status).toBe(200)
  await sendNotice(await revocationOf(NEW, nodeSubject(c)))
  await expect.poll(() => c.closed?.code).toBe(CLOSE.refused)
  expect(await eventsOf(NEW)).toContainEqual(expect.objectContaining({ event: 'members-changed' }))
  expect(await standings()).toMatchObject({ [C1]: 'voter', [NEW]: 'observer' })
  await abortAllDurableObjects()
  expect((await a.connect()).state).toMatchObject({ master: 'n1-a' })
})

test('[MB42] changes are taken in their order, once, and are served beside the notices', async () => {
  const promotion = { kind: 'promote', cluster: NEW, nodeKeys: [(await keyOf('node n1-a')).publicKey] } as const
  const { line: twice } = await chain.draft(promotion, { by: CLUSTERS.slice(0, 9) })
  const [second, third] = [await chain.next(promotion), await chain.next({ kind: 'activate', cluster: NEW })]
  expect((await send(third)).status).toBe(400)
  const added = []
  for (const line of [second, twice, third, third]) added.push(await (await send(line)).json())
  expect(added).toEqual([true, false, true, false].map((added) => ({ added })))
  expect(await read('/notices?after=1')).toEqual({
    notices: [expect.any(String)],
    changes: [second, third],
    moreChanges: false,
  })
  expect(await standings()).toMatchObject({ [NEW]: 'voter' })
})

test('[MB43] a former member loses its sessions, its operators and its place in the table', async () => {
  const [a, b] = await threeNodes(C2)
  await expect.poll(async () => (await read<{ masters: [] }>('/masters')).masters).toHaveLength(3)
  await change({ kind: 'remove', cluster: C2, reason: 'ejected' })
  expect(await a.take('refused')).toMatchObject({ code: 'FORMER_MEMBER', why: expect.stringContaining('was ejected') })
  await expect.poll(() => b.closed?.code).toBe(CLOSE.refused)
  await abortAllDurableObjects()
  await expectNoSession(a, 'FORMER_MEMBER')
  const headers = bearer(await operatorToken(C2, 'owner'))
  const answers = [
    await b.post('claims', await b.signedClaim({ kind: 'refused' })),
    await join(await tokenNode(await makeToken(C2), 'd')),
    await get(clusterUrl(C2, '/events'), { headers }),
    await get(`${BASE}/overview`, { headers }),
  ]
  for (const answer of answers) expect(await answer.json()).toMatchObject({ error: 'FORMER_MEMBER' })
  expect((await sendNotice(await revocationOf(C2, nodeSubject(b)))).status).toBe(400)
  expect(await read('/masters')).toMatchObject({
    masters: [{ cluster: C1 }, { cluster: NEW }],
    former: [{ cluster: C2 }],
  })
  expect(await standings()).not.toHaveProperty(C2)
})

test('[MB45] after a lost owner key is replaced, only the new key admits nodes and operators', async () => {
  const old = await TestNode.online(C3, 'a')
  const next = await keyOf('new owner c3')
  await change({ kind: 'claim-owner', cluster: C3, key: next.publicKey, windowMs: 0 })
  await change({ kind: 'replace-owner', cluster: C3 }, { time: Date.now() })
  const events = async (signer?: string) =>
    (await get(clusterUrl(C3, '/events'), { headers: bearer(await operatorToken(C3, 'viewer', {}, signer)) })).status
  await expect.poll(() => events('new owner c3')).toBe(200)
  expect(await events()).toBe(401)
  await expectNoSession(old, 'CERTIFICATE_EXPIRED')
  await (await TestNode.make(C3, 'a', {}, next)).connect()
})

function changesIn(table: Jws): number | undefined {
  const read = peekStatement('masterTable', table)
  return read.ok ? read.payload.changes : undefined
}
