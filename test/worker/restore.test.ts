/** RG8, RG13 from outside: a registry that was restored to an old state, its directory, and what its nodes show. */

import { abortAllDurableObjects, evictDurableObject, runInDurableObject } from 'cloudflare:test'
import { env } from 'cloudflare:workers'
import type { ClusterId, Credential, Epoch, Generation, Jws } from '@baton/shared/base/ids'
import type { ChainedEvent } from '@baton/shared/core/mastership/registry/event-chain'
import type { OperatorAction } from '@baton/shared/core/mastership/registry/messages'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, test, vi } from 'vitest'
import { OPAQUE_JWS } from '../support/samples/fixed-network.ts'
import { eventually } from './eventually.ts'
import { makeToken, nodeSubject, revocationOf, tokenNode } from './identity-fixture.ts'
import { CLUSTERS, keyOf, NETWORK } from './network.ts'
import { act, view } from './operator-client.ts'
import { stopClock } from './stopped-clock.ts'
import { get, ORIGIN, TestNode, threeNodes } from './test-node.ts'

const clusters = CLUSTERS[Symbol.iterator]()
const fresh = () => clusters.next().value!
const REFUSED = { kind: 'refused' } as const

const authorityOf = (cluster: ClusterId) => env.CLUSTER_AUTHORITY.getByName(`${NETWORK}/${cluster}`)
const directory = () => env.NETWORK_DIRECTORY.getByName(NETWORK)

type Rows = Record<string, Record<string, SqlStorageValue>[]>
const TABLES = ['cluster', 'members', 'grants', 'reshapes', 'acknowledged', 'confirmed', 'meta', 'events', 'token_uses']

/** Everything that the object has on disk. */
function copyOf(cluster: ClusterId): Promise<Rows> {
  return runInDurableObject(authorityOf(cluster), (_object, { storage: { sql } }) =>
    Object.fromEntries(TABLES.map((table) => [table, sql.exec(`SELECT * FROM ${table}`).toArray()])),
  )
}

/** Acts like a restore to an earlier point in time: the old rows replace everything written since, and the process is new. */
async function putBack(cluster: ClusterId, copy: Rows): Promise<void> {
  await runInDurableObject(authorityOf(cluster), (_object, { storage: { sql } }) => {
    const triggers = sql.exec("SELECT name, sql FROM sqlite_schema WHERE type = 'trigger'").toArray()
    for (const { name } of triggers) sql.exec(`DROP TRIGGER ${name}`)
    for (const table of TABLES) {
      sql.exec(`DELETE FROM ${table}`)
      for (const row of copy[table] ?? []) {
        const columns = Object.keys(row)
        const values = columns.map((column) => row[column]!)
        sql.exec(`INSERT INTO ${table} (${columns}) VALUES (${columns.map(() => '?')})`, ...values)
      }
    }
    for (const { sql: text } of triggers) sql.exec(String(text))
  })
  await abortAllDurableObjects()
}

/** Removes this cluster from the directory. */
async function forgetInDirectory(cluster: ClusterId): Promise<void> {
  await runInDurableObject(directory(), (_object, state) => {
    state.storage.sql.exec('DELETE FROM masters WHERE cluster = ?', cluster)
  })
  await evictDurableObject(directory())
}

function operate(cluster: ClusterId, action: OperatorAction) {
  const operator = { network: NETWORK, cluster, name: 'ada', role: 'owner', id: 'o', issuedAt: 0, expiresAt: 9e15 }
  return authorityOf(cluster).operate(cluster, {
    ...{ against: null, dryRun: false },
    operator: operator as never,
    authorization: OPAQUE_JWS,
    why: 'a restore',
    action,
  })
}

const raise = (generation: number): OperatorAction => {
  return { act: 'raise-generation', generation: generation as Generation, bars: [], orders: [] }
}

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

test('[RG8] the procedure: freeze, raise the generation, then every node is asked, and shows what it holds', async () => {
  const cluster = fresh()
  const { copy, nodes } = await switched(cluster)
  const [a, b, c] = nodes
  const held = { credential: b.known.credential, reshape: b.known.reshape ?? null }
  await putBack(cluster, copy)
  await forgetInDirectory(cluster)
  for (const node of [a, b, c]) await node.connect()
  expect(await operate(cluster, { act: 'freeze' })).toMatchObject({ ok: true, state: { frozen: 'ada: a restore' } })
  expect(await operate(cluster, raise(0))).toMatchObject({ ok: false, code: 'BAD_REQUEST' })
  expect(await operate(cluster, raise(1))).toMatchObject({ ok: true })
  for (const node of [a, b, c]) expect(await node.take('wantShown')).toMatchObject({ offer: null })

  // A was disconnected when it lost its mastership, so it holds an older grant.
  a.show()
  b.show(held)
  await b.seeState(({ frozen }) => frozen === `restore in progress: waiting for the grants of ${c.node}`)
  expect(await b.claim({ kind: 'own' })).toMatchObject({ ok: false, code: 'CLUSTER_FROZEN' })
  // C has the grant from a broadcast that the reshape came with. One node that can show it is enough.
  c.show({ credential: held.credential, reshape: null })
  const restored = await b.seeState(({ frozen }) => frozen === null)
  expect(restored).toMatchObject({
    generation: 1,
    epoch: 2,
    master: b.node,
    syncSet: [b.node, c.node],
    recovering: false,
  })
  expect(await a.claim(REFUSED)).toMatchObject({ ok: false, code: 'NOT_ELECTABLE' })
  expect(await b.claim({ kind: 'own' })).toMatchObject({
    ok: true,
    state: { generation: 1, epoch: 3, master: b.node, syncSet: [b.node, c.node] },
  })
  expect((await lastEvents(cluster)).map(({ event }) => event)).toEqual(
    expect.arrayContaining(['frozen', 'generation-raised', 'shown', 'restored', 'granted']),
  )
})

test('[RG8] what the directory knows also counts as evidence in a restore', async () => {
  const cluster = fresh()
  const { copy, nodes } = await switched(cluster)
  const [a, b, c] = nodes
  const held = { credential: b.known.credential, reshape: b.known.reshape ?? null }
  await putBack(cluster, copy)
  expect(await operate(cluster, raise(1))).toMatchObject({ ok: true })
  for (const node of [a, b, c]) await node.connect()
  // All nodes that the old registry considers its sync set have answered, but the directory knows of a later master.
  a.show()
  await a.seeState(({ frozen }) => frozen === `restore in progress: waiting for the grants of ${b.node}`)
  b.show(held)
  c.show(held)
  expect(await b.seeState(({ frozen }) => frozen === null)).toMatchObject({ master: b.node, syncSet: [b.node, c.node] })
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

/** Empties the registry. Each node has stored this view. */
async function emptied(view: RegistryView) {
  stopClock()
  await putBack(view.cluster, {})
  await forgetInDirectory(view.cluster)
  const nodes = view.members.map(({ node }) => node)
  const show = (node: TestNode, promised: Jws | null) => {
    node.state = view
    node.show({ memory: { promised, nodes, recovered: null, view, isStored: true } })
    return node.report()
  }
  const enter = async (node: TestNode, notices: readonly Jws[] = []) => {
    expect(await node.connect({ hasGrant: true })).toMatchObject({ state: null })
    if (notices.length > 0) node.send({ t: 'notices', notices })
    return show(node, null)
  }
  const promise = async (node: TestNode) =>
    show(node, (await node.take('wantShown', ({ offer }) => offer !== null)).offer)
  return { show, enter, promise }
}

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
  expect((await show(c, forged)).frozen).toContain(`waiting for ${c.node}.`)
  // The offer and the promises are on disk.
  await evictDurableObject(authorityOf(cluster))
  expect(await show(c, offer)).not.toHaveProperty('frozen')
  await a.seeState(({ generation }) => generation === 1)
  expect(await a.claim({ kind: 'own' })).toMatchObject({
    ok: true,
    state: { epoch: 2, syncSet: [a.node, b.node], recovering: false, quarantine: [{ node: c.node, evicted: true }] },
  })
})

test.each([
  ['a node before 0.6.0', () => ({})],
  [
    'a node that must re-sync',
    ({ credential: hearsay }: RegistryView) => {
      const memory = { promised: null, nodes: [], recovered: null, view: null, hearsay, isStored: false }
      return { credential: null, reshape: null, memory }
    },
  ],
])('[RG13] an empty registry takes the certificate of a lost master from the grant that %s shows', async (_, shown) => {
  const cluster = fresh()
  const [a, b] = await threeNodes(cluster)
  const view = await b.seeState(({ syncSet }) => syncSet.length === 2)
  await emptied(view)
  const enter = async () => {
    await b.connect({ hasGrant: true })
    b.state = view
    b.show(shown(view))
    return b.report()
  }
  expect((await enter()).frozen).toContain(`It waits for ${a.node}.`)
  await act(cluster, 'raise-generation', { generation: 1 })
  await enter()
  await act(cluster, 'accept-incomplete-restore', {})
  expect(await b.seeState(({ generation, frozen }) => generation === 1 && frozen === null)).toMatchObject({
    master: a.node,
    recovering: true,
  })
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
