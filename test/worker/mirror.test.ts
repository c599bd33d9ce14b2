/** MJ1 at the control plane: it mirrors a cluster with arbiter nodes, shows it and forwards requests, but decides nothing for it. */
import { abortAllDurableObjects } from 'cloudflare:test'
import { env } from 'cloudflare:workers'
import type { NodeId, UnixMs } from '@baton/shared/base/ids'
import { grantOf } from '@baton/shared/core/mastership/registry/view'
import { verifyCredential } from '@baton/shared/trust/credential'
import { signStatement } from '@baton/shared/trust/statements'
import { writeValue } from '@baton/shared/wire/arbiter/messages'
import type { FromAuthority } from '@baton/shared/wire/control'
import { afterEach, beforeAll, expect, test } from 'vitest'
import { directory } from './audited.ts'
import { eventually } from './eventually.ts'
import { sendNotice } from './identity-fixture.ts'
import { ArbiterNodes, TWO } from './majority-fixture.ts'
import { ARBITER_NODES, keyOf, NETWORK, OWN_ARBITER, testGenesis } from './network.ts'
import { act, eventsOf, operatorToken, view } from './operator-client.ts'
import { clusterUrl, get, TestNode } from './test-node.ts'

const [A, B, C] = ARBITER_NODES as [NodeId, NodeId, NodeId]
const GENESIS = await testGenesis()

let nodes: ArbiterNodes
let online: TestNode[] = []
beforeAll(async () => {
  nodes = new ArbiterNodes()
  await nodes.found()
})
afterEach(() => {
  for (const node of online) node.disconnect()
  online = []
})

async function connected(letter: string): Promise<TestNode> {
  const node = await TestNode.make(OWN_ARBITER, letter)
  await node.connect()
  online.push(node)
  return node
}

async function status() {
  return (await (await view(OWN_ARBITER, '')).json()) as {
    state: null | { epoch: number; version: number; master: string; credential: { grant: string; certificate: string } }
  }
}

const shown = (fits: (state: NonNullable<Awaited<ReturnType<typeof status>>['state']>) => boolean) =>
  eventually(async () => {
    const { state } = await status()
    if (state === null || !fits(state)) throw new Error(`shown is ${JSON.stringify(state)}`)
    return state
  })

const is = (epoch: number) => shown((state) => state.epoch === epoch)

test('[MJ1, RG2] the control plane grants nothing, neither to the founder that comes first nor to any claim', async () => {
  const founder = await connected('a')
  expect(founder.state).toBeNull()
  expect((await status()).state).toBeNull()
  const claim = { network: NETWORK, cluster: OWN_ARBITER, generation: 0, epoch: 1, version: 0, node: A, nonce: 'n' }
  const evidence = { kind: 'refused' }
  const statement = await signStatement(
    'claim',
    { ...claim, evidence, durableIndex: 0, coming: null } as never,
    founder.keys.privateKey,
  )
  const refused = { ok: false, code: 'PEER_UNEXPECTED', why: expect.stringContaining('MJ1'), state: null }
  expect(await founder.sendClaim(statement)).toMatchObject(refused)
  expect(await founder.ask({ t: 'confirm', token: { generation: 0, epoch: 1 } as never })).toMatchObject(refused)
  expect((await status()).state).toBeNull()
})

test('[MJ1] an invalid value is not mirrored: too few signers, another grant, the authority’s own, another master, no arbiter node', async () => {
  const [a] = [await connected('a')]
  const { registry } = nodes
  const authority = await keyOf('authority')
  const forged = [
    await nodes.value(await nodes.proof([A])),
    await nodes.value(await nodes.proof(TWO, { node: B })),
    await nodes.value(await signStatement('grant', grantOf(registry, registry.lastGrant), authority.privateKey)),
    writeValue({ registry: { ...registry, master: B }, proof: await nodes.proof() }),
    writeValue({
      registry: { ...registry, lastGrant: { ...registry.lastGrant, syncSet: [A, B] } },
      proof: await nodes.proof(),
    }),
    writeValue({ registry: { ...registry, cluster: 'c1' as never }, proof: await nodes.proof() }),
    writeValue({ registry, proof: null }),
    'no value at all',
  ]
  for (const value of forged) {
    a.send({ t: 'mirror', value, events: [] })
    await a.take('refused')
  }
  expect((await status()).state).toBeNull()
  const refusals = (await eventsOf(OWN_ARBITER)).filter(({ event }) => event === 'frame-refused')
  expect(refusals.length).toBeGreaterThanOrEqual(forged.length)
  const other = await TestNode.online('c12' as never, 'a')
  online.push(other)
  other.send({ t: 'mirror', value: await nodes.value(), events: [] })
  expect(await other.take('refused')).toMatchObject({ code: 'PEER_UNEXPECTED' })
})

test('[MJ1, NW2] a value signed by a majority is mirrored with its events, and the master table shows it with the signatures', async () => {
  const b = await connected('b')
  const events = nodes.decide({
    kind: 'order',
    id: 'o1',
    node: C,
    cause: 'threshold',
    why: 'wrong results',
  })
  b.send({ t: 'mirror', value: await nodes.value(), events })
  const state = await is(1)
  expect(state).toMatchObject({ master: A, version: nodes.registry.version })
  expect(await verifyCredential(GENESIS, state.credential as never)).toMatchObject({ ok: true, value: { node: A } })
  expect((await eventsOf(OWN_ARBITER)).at(-1)).toMatchObject({ event: 'ordered', who: C, why: 'wrong results' })
  await eventually(async () => {
    const table = await directory().table()
    if (!table.ok) throw new Error(table.why)
    const listed = table.value.masters.find(({ cluster }) => cluster === OWN_ARBITER)
    if (listed?.node !== A) throw new Error('not listed')
  })
  const again = await connected('c')
  expect(again.state).toMatchObject({ epoch: 1, master: A, recorded: null })
})

test('[MJ1] only a newer value replaces the mirrored one, which survives a restart', async () => {
  const a = await connected('a')
  const old = await nodes.value()
  nodes.switchTo(B)
  a.send({ t: 'mirror', value: await nodes.value(), events: [] })
  await is(2)
  a.send({ t: 'mirror', value: old, events: [] })
  await a.report()
  expect((await status()).state).toMatchObject({ epoch: 2, master: B })
  await abortAllDurableObjects()
  expect((await status()).state).toMatchObject({ epoch: 2, master: B })
})

/** Answers a request of the control plane, as an arbiter node would. */
async function answering(node: TestNode, answer: (ask: Extract<FromAuthority, { t: 'ask' }>) => void): Promise<void> {
  answer(await node.take('ask'))
}

test('[MJ1, ID7] an operation goes to the master’s session first, and the answer is that of the arbiter nodes', async () => {
  const [a, b] = [await connected('a'), await connected('b')]
  const authorization = await operatorToken(OWN_ARBITER, 'owner')
  const done = act(OWN_ARBITER, 'pause', { forMs: 60_000 })
  await answering(b, ({ request, ask }) => {
    expect(ask).toMatchObject({
      kind: 'operator',
      authorization,
      why: 'a test',
      action: { act: 'pause' },
    })
    b.send({ t: 'asked', request, outcome: { ok: true }, events: [] })
  })
  const answer = await done
  expect([answer.status, await answer.json()]).toMatchObject([200, { ok: true, state: { master: B, epoch: 2 } }])
  expect(a.inbox.filter(({ t }) => t === 'ask')).toEqual([])
  const refused = act(OWN_ARBITER, 'clear', { node: A })
  await answering(b, ({ request }) => {
    const outcome = { ok: false, code: 'UNKNOWN_NODE', why: 'not quarantined', retryAfterMs: null } as const
    b.send({ t: 'asked', request, outcome, events: [] })
  })
  expect([(await refused).status, await (await refused).json()]).toMatchObject([404, { error: 'UNKNOWN_NODE' }])
})

test('[MJ1, ID7] if the asked arbiter node disconnects, another one is asked; if none is connected, the answer says so', async () => {
  const [b, c] = [await connected('b'), await connected('c')]
  const done = act(OWN_ARBITER, 'resume')
  await b.take('ask')
  b.disconnect()
  await answering(c, ({ request }) => c.send({ t: 'asked', request, outcome: { ok: true }, events: [] }))
  expect((await done).status).toBe(200)
  c.disconnect()
  await eventually(async () => {
    const answer = await act(OWN_ARBITER, 'resume')
    const body = (await answer.json()) as { error?: string; message?: string }
    if (body.error !== 'UNREACHABLE') throw new Error(JSON.stringify(body))
    expect(body.message).toContain(`no arbiter node of ${OWN_ARBITER} has answered`)
  })
})

test('[MJ1] an answer from a session that was not asked is ignored', async () => {
  const [a, b] = [await connected('a'), await connected('b')]
  const done = act(OWN_ARBITER, 'resume')
  const { request } = await a.take('ask')
  b.send({ t: 'asked', request, outcome: { ok: false, code: 'PAUSED', why: 'no', retryAfterMs: null }, events: [] })
  await b.report()
  a.send({ t: 'asked', request, outcome: { ok: true }, events: [] })
  expect((await done).status).toBe(200)
})

test('[MJ1, RG8] the registry is never frozen, and a dry run is judged by the mirrored state', async () => {
  const answer = await act(OWN_ARBITER, 'freeze')
  expect([answer.status, await answer.json()]).toMatchObject([
    400,
    { message: expect.stringContaining('cannot be restored') },
  ])
  const dry = await act(OWN_ARBITER, 'order', { id: 'o7', node: A, dryRun: true })
  expect([dry.status, await dry.json()]).toMatchObject([
    200,
    { dryRun: true, events: [{ event: 'ordered', who: 'ann the owner' }] },
  ])
  expect((await status()).state).toMatchObject({ epoch: 2 })
})

test('[MJ1, RG9, NW5] an order of the directory is forwarded, and accepted when the arbiter nodes have recorded it', async () => {
  const b = await connected('b')
  const order = { id: 'o2', node: B, cause: 'threshold', why: 'wrong results' } as const
  const stub = env.CLUSTER_AUTHORITY.getByName(`${NETWORK}/${OWN_ARBITER}`)
  const answer = stub.order(OWN_ARBITER, order, true)
  const { request, ask } = await b.take('ask')
  expect(ask).toEqual({ kind: 'order', order, bars: true })
  const events = nodes.decide({ kind: 'order', ...order })
  b.send({ t: 'mirror', value: await nodes.value(), events })
  b.send({ t: 'asked', request, outcome: { ok: true }, events: [] })
  expect(await answer).toMatchObject({ ok: true, value: { taken: true, stands: true } })
})

test('[MJ1, RG6] what the directory hears about votes in other clusters goes to every arbiter node', async () => {
  const [a, b] = [await connected('a'), await connected('b')]
  const stub = env.CLUSTER_AUTHORITY.getByName(`${NETWORK}/${OWN_ARBITER}`)
  await stub.foreignSilence(OWN_ARBITER, {
    cluster: OWN_ARBITER,
    reporters: 3,
    clusters: 13,
    silentForMs: 900,
  } as never)
  for (const registered of [a, b]) {
    const told = { t: 'foreignSilence', reporters: 3, clusters: 13, silentForMs: 900 }
    expect(await registered.take('foreignSilence')).toEqual(told)
  }
})

test('[MJ1] an arbiter node is accepted with a new key from its owner, and grants are verified with it; the old key is refused', async () => {
  const next = await keyOf('another key of b')
  const told = { network: NETWORK, cluster: OWN_ARBITER, node: B, sequence: 1, reason: 'its disk is lost' }
  const before = await TestNode.make(OWN_ARBITER, 'b')
  const change = { ...told, from: before.keys.publicKey, to: next.publicKey, issuedAt: Date.now() as UnixMs }
  const after = await TestNode.make(OWN_ARBITER, 'b', { key: next.publicKey, issuedAt: 9 as UnixMs })
  const comes = async (node: TestNode, signer = node.keys) => {
    await node.open()
    await node.hello({}, signer)
    online.push(node)
    return eventually(() => {
      for (const said of node.inbox) {
        if (said.t === 'welcome') return [said.t]
        if (said.t === 'refused') return [said.code, said.why]
      }
      throw new Error('it is not answered')
    })
  }
  expect(await comes(after, next)).toEqual(['UNKNOWN_NODE', expect.stringContaining('baton node replace-key')])
  const a = await connected('a')
  nodes.switchTo(A)
  const signed = await nodes.proof([A, B], {}, new Map([[B, next]]))
  a.send({ t: 'mirror', value: await nodes.value(signed), events: [] })
  expect(await a.take('refused')).toMatchObject({ code: 'STATEMENT_INVALID', why: expect.stringContaining(B) })
  const statement = await signStatement('memberKey', change, (await keyOf(`owner ${OWN_ARBITER}`)).privateKey)
  expect((await sendNotice(statement)).status).toBe(200)
  expect(await a.take('notices')).toEqual({ t: 'notices', notices: [statement] })
  expect(await eventsOf(OWN_ARBITER)).toContainEqual(
    expect.objectContaining({
      event: 'notice',
      who: `owner of ${OWN_ARBITER}`,
      why: expect.stringContaining('its disk is lost'),
    }),
  )
  expect(await comes(before)).toEqual(['UNKNOWN_NODE', expect.stringContaining('baton node replace-key')])
  expect(await comes(after, next)).toEqual(['welcome'])
  a.send({ t: 'mirror', value: await nodes.value(signed), events: [] })
  await is(nodes.registry.epoch)
  // Asked again after the object has restarted: the key is on its disk.
  await abortAllDurableObjects()
  expect(await comes(after, next)).toEqual(['welcome'])
})

test('[MJ1, ID3] no node can join the arbiter nodes, neither under a new name nor under a known one with another key', async () => {
  const fresh = await TestNode.make(OWN_ARBITER, 'x')
  await fresh.open()
  await fresh.hello()
  expect(await fresh.take('refused')).toMatchObject({
    code: 'UNKNOWN_NODE',
    why: expect.stringContaining('genesis fixes the nodes'),
  })
  const { keys } = fresh
  const said = { network: NETWORK, cluster: OWN_ARBITER, node: A, key: keys.publicKey, site: 'x' as never }
  const owner = await keyOf(`owner ${OWN_ARBITER}`)
  const times = { issuedAt: 9 as UnixMs, expiresAt: 4_102_444_800_000 as UnixMs }
  const certificate = await signStatement('certificate', { ...said, ...times }, owner.privateKey)
  const request = { network: NETWORK, cluster: OWN_ARBITER, node: A, certificate, at: Date.now() as UnixMs }
  const body = JSON.stringify({ request: await signStatement('joinRequest', request, keys.privateKey) })
  const headers = { 'content-type': 'application/json' }
  const answer = await get(clusterUrl(OWN_ARBITER, '/joins'), { method: 'POST', headers, body })
  expect([answer.status, await answer.json()]).toMatchObject([403, { error: 'UNKNOWN_NODE' }])
})
