/** RG8, RG13 from outside: a registry that was restored to an old state, its directory, and what its nodes show. */

import { evictDurableObject, reset } from 'cloudflare:test'
import type { ClusterId, Credential, Epoch, Generation, Jws } from '@baton/shared/base/ids'
import type { ChainedEvent } from '@baton/shared/core/mastership/registry/event-chain'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import { signStatement, verifyStatement } from '@baton/shared/trust/statements'
import { beforeEach, expect, test, vi } from 'vitest'
import { NO_MEMORY } from '../support/samples/no-memory.ts'
import { eventually } from './eventually.ts'
import { makeToken, nodeSubject, revocationOf, tokenNode } from './identity-fixture.ts'
import { CLUSTERS, keyOf, NETWORK } from './network.ts'
import { act, view } from './operator-client.ts'
import { authorityOf, copyOf, emptied, forgetInDirectory, putBack, restoreBy, showing } from './restoring.ts'
import { stopClock } from './stopped-clock.ts'
import { get, ORIGIN, TestNode, threeNodes } from './test-node.ts'

let clusters: Iterator<ClusterId>
const fresh = (): ClusterId => clusters.next().value
beforeEach(async () => {
  await reset()
  clusters = CLUSTERS[Symbol.iterator]()
})
const REFUSED = { kind: 'refused' } as const

async function lastEvents(cluster: ClusterId): Promise<{ event: string; why: string; who: string; code: string }[]> {
  const page = await (await view(cluster, '/events')).json<{ events: ChainedEvent[] }>()
  return page.events.map(({ event }) => event as never)
}

const toldDirectory = (cluster: ClusterId, epoch: number) =>
  eventually(async () => {
    const table = await (await get(`${ORIGIN}/v1/networks/${NETWORK}/masters`)).json<{ masters: Listed[] }>()
    if (!table.masters.some((each) => each.cluster === cluster && each.epoch === epoch)) throw new Error('not yet')
  })
type Listed = { cluster: string; epoch: number }

/** B is master under epoch 2, with the sync set {B, C}. The copy is from the time when A was master. */
async function switched(cluster: ClusterId) {
  const [a, b, c] = await threeNodes(cluster)
  const copy = await copyOf(cluster)
  a.disconnect()
  await b.take('sessionClosed')
  expect(await b.claim(REFUSED)).toMatchObject({ ok: true })
  await toldDirectory(cluster, 2)
  expect(await b.reshape([b.node, c.node])).toMatchObject({ ok: true })
  await c.seeState((state) => state.syncSet.length === 2 && state.epoch === 2)
  return { copy, nodes: [a, b, c] as const }
}

test('[RG8] a restored registry is frozen by what the directory knows, before any node has connected', async () => {
  const cluster = fresh()
  const { copy } = await switched(cluster)
  await putBack(cluster, copy)
  await eventually(async () => {
    const status = await (await view(cluster)).json<{ state: { epoch: number; frozen: string | null } }>()
    expect(status.state).toMatchObject({
      epoch: 1,
      frozen: 'directory: it has a grant with a higher token than the recorded one',
    })
  })
})

test('[RG8] a restored registry is frozen by what a node shows when the directory has lost its data too', async () => {
  const cluster = fresh()
  const { copy, nodes } = await switched(cluster)
  const [, b] = nodes
  const held = { credential: b.known.credential, reshape: b.known.reshape ?? null }
  await putBack(cluster, copy)
  await forgetInDirectory(cluster)
  await b.connect()
  expect(b.known).toMatchObject({ epoch: 1, frozen: null })
  b.show(held)
  await b.seeState(({ frozen }) => frozen === `${b.node}: it has a grant with a higher token than the recorded one`)
  expect(await b.claim(REFUSED)).toMatchObject({ ok: false, code: 'CLUSTER_FROZEN' })
})

test('[RG8, RG13] a registry that an operator has frozen restores itself from what its nodes show', async () => {
  const cluster = fresh()
  const { copy, nodes } = await switched(cluster)
  const [a, b, c] = nodes
  const held = b.known
  stopClock()
  await putBack(cluster, copy)
  await forgetInDirectory(cluster)
  for (const node of nodes) await node.connect()
  await act(cluster, 'freeze')
  expect(await restoreBy(held, b, a, c)).toMatchObject({ generation: 1, epoch: 2, master: b.node, recovering: false })
  expect(await a.claim(REFUSED, { generation: 1, epoch: 3, version: b.known.version } as never)).toMatchObject({
    code: 'NOT_ELECTABLE',
  })
  expect(await b.claim({ kind: 'own' })).toMatchObject({
    ok: true,
    state: { generation: 1, epoch: 3, master: b.node, syncSet: [b.node, c.node] },
  })
  expect((await lastEvents(cluster)).map(({ event }) => event)).toEqual(
    expect.arrayContaining(['frozen', 'generation-raised', 'restored', 'granted']),
  )
})

test.each([
  ['a freeze by an operator', 0, { frozen: 'ada: a restore' }],
  ['a raised generation', 1, { restore: { shown: [], elsewhere: null } }],
])('[RG13] a registry that 0.6.0 has stored during %s restores itself', async (_, generation, stored) => {
  const nodes = await threeNodes(fresh())
  const { record: __, ...held } = await storeAsReleased(nodes, generation, stored)
  expect(await restoreBy(held, ...nodes)).toMatchObject({ generation: generation + 1, recovering: false })
})

test('[RG13] a restore that 0.6.0 has begun without a node goes on after a fence of that node', async () => {
  const [a, b, c] = await threeNodes(fresh())
  const restore = { shown: [], elsewhere: null, only: [a.node, b.node] }
  const held = await storeAsReleased([a, b], 1, { offer: '1-session', restore })
  expect((await a.report({ token: held })).frozen).toContain(c.node)
  await a.take('wantShown')
  await act(a.cluster, 'fence', { nodes: [c.node] })
  for (const node of [a, b]) await showing(held).promise(node)
  await a.seeState(({ generation, frozen }) => generation === 2 && frozen === null)
})

/** Writes these fields into the row of the registry, and connects the nodes again. Returns their last view. */
async function storeAsReleased(nodes: readonly TestNode[], generation: number, fields: object): Promise<RegistryView> {
  const { cluster, known } = nodes[0]!
  stopClock()
  const copy = await copyOf(cluster)
  const row = copy.cluster![0]!
  const registered = JSON.stringify({ ...JSON.parse(String(row.registered)), ...fields })
  await putBack(cluster, { ...copy, cluster: [{ ...row, generation, registered }] })
  for (const node of nodes) await node.connect()
  return known
}

test('[RG8] what the directory knows also counts as evidence in a restore', async () => {
  const cluster = fresh()
  const { copy, nodes } = await switched(cluster)
  const [a, b] = nodes
  const old = a.known
  stopClock()
  await putBack(cluster, copy)
  for (const node of nodes) await node.connect()
  await a.seeState(({ frozen }) => frozen !== null)
  // All nodes show the first grant, as after their disks were put back.
  expect(await restoreBy(old, ...nodes)).toMatchObject({ epoch: 2, master: b.node })
})

test('[RG8] an invalid statement shows nothing: it is logged, and ends no session', async () => {
  const cluster = fresh()
  const [a, b] = await threeNodes(cluster)
  const other = await TestNode.online(fresh(), 'a')
  const stranger = await keyOf('stranger')
  const { credential, generation, epoch, version } = a.known
  const payload = { network: NETWORK, cluster, generation, epoch, version, node: a.node, syncSet: [a.node] }
  const wrong: readonly [Credential | null, Jws | null][] = [
    [null, a.known.reshape ?? null],
    [other.known.credential, null],
    [{ ...credential, grant: credential.certificate }, null],
    [credential, await signStatement('reshape', payload, stranger.privateKey)],
    [credential, await b.signedReshape([b.node])],
    [credential, await a.signedReshape([a.node], { epoch: 2 as Epoch })],
  ]
  for (const [shown, reshape] of wrong) {
    await b.connect()
    b.show({ credential: shown, reshape })
    expect((await b.report()).version).toBe(b.known.version)
  }
  await b.connect()
  b.show()
  b.show()
  expect(await b.take('refused')).toMatchObject({ code: 'PEER_UNEXPECTED' })
  const refused = (await lastEvents(cluster)).filter(({ event }) => event === 'shown-refused')
  expect(refused.map(({ who, code }) => `${who} ${code}`)).toEqual(wrong.map(() => `${b.node} STATEMENT_INVALID`))
  expect(a.known.frozen).toBeNull()
})

test('[NW2] a directory that has lost a master is told of it at the next poll', async () => {
  const cluster = fresh()
  const a = await TestNode.online(cluster, 'a')
  await toldDirectory(cluster, 1)
  await forgetInDirectory(cluster)
  a.send({ t: 'getMasters' })
  await toldDirectory(cluster, 1)
})

test('[RG13] an empty registry offers when every node has answered, takes no forged promise, and keeps an eviction', async () => {
  const cluster = fresh()
  const [a, b, c] = await threeNodes(cluster)
  await act(cluster, 'evict', { id: 'o-1', node: c.node })
  const { show, enter, promise } = await emptied(await a.seeState(({ bars }) => bars.length > 0))
  await enter(a)
  await enter(b)
  const invented = { network: NETWORK, cluster, generation: 9 as Generation, id: 'invented' }
  expect((await show(b, await signStatement('offer', invented, b.keys.privateKey))).frozen).toContain(
    `It waits for ${c.node}.`,
  )
  expect(a.inbox).not.toContainEqual({ t: 'wantShown', offer: expect.any(String) })
  await enter(c)
  await promise(a)
  await promise(b)
  const { offer } = await c.take('wantShown', (asked) => asked.offer !== null)
  const forged = offer!.replace(/[^.]+$/, c.certificate.split('.')[2]!) as Jws
  expect((await show(c, forged)).frozen).toContain(`restore in progress. It waits for ${c.node}.`)
  // The offer and the promises are on disk.
  await evictDurableObject(authorityOf(cluster))
  expect(await show(c, offer)).not.toHaveProperty('frozen')
  await a.seeState(({ generation }) => generation === 1)
  expect(await a.claim({ kind: 'own' })).toMatchObject({
    ok: true,
    state: { epoch: 2, syncSet: [a.node, b.node], recovering: false, quarantine: [{ node: c.node, evicted: true }] },
  })
})

test.each(['credential', 'hearsay'])(
  '[RG13] an empty registry takes the certificate of a lost master from the grant that a node shows as %s',
  async (form) => {
    const cluster = fresh()
    const [a, b] = await threeNodes(cluster)
    const view = b.known
    await emptied(view)
    await b.connect({ hasGrant: true })
    const show = (promised: Jws | null) => {
      b.state = view
      const memory = { ...NO_MEMORY, promised }
      b.show(
        form === 'hearsay'
          ? { credential: null, reshape: null, memory: { ...memory, hearsay: view.credential } }
          : { memory },
      )
      return b.report()
    }
    expect((await show(null)).frozen).toContain(`It waits for ${a.node}.`)
    await act(cluster, 'fence', { nodes: [a.node] })
    await show((await b.take('wantShown', ({ offer }) => offer !== null)).offer)
    const restored = await b.seeState(({ generation, frozen }) => generation === 1 && frozen === null)
    expect(restored).toMatchObject({ master: a.node, recovering: true })
  },
)

test.each([
  ['the authority has signed', true],
  ['a node has forged', false],
])(
  '[RG13] a bar comes back from one standby only in a record that the authority has signed: %s',
  async (_, isSigned) => {
    const cluster = fresh()
    const [a, b, c] = await threeNodes(cluster)
    const before = a.known
    await act(cluster, 'evict', { id: 'o-1', node: c.node })
    const barred = await b.seeState(({ bars }) => bars.length > 0)
    const read = await verifyStatement('record', barred.record!, [(await keyOf('authority')).publicKey])
    if (!read.ok) throw new Error(read.why)
    const record = isSigned ? barred.record : await signStatement('record', read.payload, b.keys.privateKey)
    const { enter, promise } = await emptied(before)
    for (const node of [a, b, c]) await enter(node)
    for (const node of [a, c]) await promise(node)
    await showing({ ...barred, record }).promise(b)
    const { bars } = await a.seeState(({ generation, frozen }) => generation === 1 && frozen === null)
    expect(bars).toEqual(isSigned ? [c.node] : [])
  },
)

test('[RG13, ID3] a record admits a node with an expired join token to an empty registry, but no other key and no forged record', async () => {
  const cluster = fresh()
  await TestNode.online(cluster, 'a')
  const made = await makeToken(cluster, { uses: 2 })
  const joined = await tokenNode(made, 'n')
  const view = (await joined.connect()).state!
  await emptied(view)
  vi.mocked(Date.now).mockReturnValue(made.token.expiresAt)
  const greet = async (node: TestNode, record: Jws, keys = node.keys) => {
    await node.open()
    const proof = await node.proof((await node.take('challenge')).challenge, { hasGrant: true }, keys)
    node.send({ t: 'hello', certificate: node.certificate, proof, record })
    return node
  }
  const other = await keyOf('another key')
  const forged = view.record!.replace(/[^.]+$/, joined.certificate.split('.')[2]!) as Jws
  for (const refused of [
    await greet(await tokenNode(made, 'n', { key: other.publicKey }), view.record!, other),
    await greet(await tokenNode(made, 'o'), view.record!),
    await greet(joined, forged),
  ])
    expect(await refused.take('refused')).toMatchObject({ code: 'TOKEN_EXPIRED' })
  expect(await (await greet(joined, view.record!)).take('welcome')).toMatchObject({ state: null })
})

test('[RG13, ID3, ID8] an empty registry admits a named node whose join token has expired, and does not wait for a revoked one', async () => {
  const cluster = fresh()
  const [a, b, revoked] = await threeNodes(cluster)
  const made = await makeToken(cluster, { uses: 2 })
  const [joined, unnamed] = [await tokenNode(made, 'n'), await tokenNode(made, 'o')]
  await joined.connect()
  const { enter, promise } = await emptied(await a.seeState(({ members }) => members.length === 4))
  vi.mocked(Date.now).mockReturnValue(made.token.expiresAt)
  const refusalOf = async (node: TestNode) => {
    await node.open()
    await node.hello()
    return (await node.take('refused')).code
  }
  expect(await refusalOf(joined)).toBe('TOKEN_EXPIRED')
  await enter(a, [await revocationOf(cluster, nodeSubject(revoked))])
  expect([await refusalOf(unnamed), await refusalOf(revoked)]).toEqual(['TOKEN_EXPIRED', 'CERTIFICATE_REVOKED'])
  for (const node of [b, joined]) await enter(node)
  for (const node of [a, b, joined]) await promise(node)
  const { members } = await a.seeState(({ generation, frozen }) => generation === 1 && frozen === null)
  expect(members.filter((one) => one.revoked)).toMatchObject([{ node: revoked.node }])
})

test('[RG14] a control plane that refuses a failover and cannot restore fails its health check for a moment, but stays live', async () => {
  const [a, b, c] = await threeNodes(fresh())
  const { enter } = await emptied(b.known)
  // The isolate must have forgotten the refusals of other tests.
  const start = Date.now() + 600_000
  vi.mocked(Date.now).mockReturnValue(start)
  const statusOf = async (path: string) => (await get(`${ORIGIN}${path}`)).status
  const statusAt = (ms: number, { claims = false } = {}) => {
    vi.mocked(Date.now).mockReturnValue(start + ms)
    return Promise.resolve(claims && b.claim(REFUSED)).then(() => statusOf('/healthz'))
  }
  await enter(b)
  expect(await statusAt(0)).toBe(200)
  expect(await statusAt(0, { claims: true })).toBe(503)
  expect(await statusOf('/healthz?live')).toBe(200)
  expect(await statusAt(8_000, { claims: true })).toBe(200)
  expect(await statusAt(30_000, { claims: true })).toBe(503)
  for (const node of [a, b, c]) await enter(node)
  expect(await statusOf('/healthz')).toBe(200)
})
