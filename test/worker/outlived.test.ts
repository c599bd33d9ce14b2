/** What a Durable Object knows of others, and they of it, when one of them is reset, evicted or slow. */
import { evictDurableObject, runInDurableObject } from 'cloudflare:test'
import { env } from 'cloudflare:workers'
import type { ClusterId } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { attachmentOf, CLOSE, Sockets } from '../../worker/src/objects/authority/sessions/sockets.ts'
import { eventually } from './eventually.ts'
import { nodeSubject, revocationOf } from './identity-fixture.ts'
import { CLUSTERS, NETWORK, OWN_ARBITER } from './network.ts'
import { act } from './operator-client.ts'
import { clusterUrl, get, ORIGIN, TestNode, threeNodes } from './test-node.ts'

const clusters = CLUSTERS[Symbol.iterator]()
const fresh = () => clusters.next().value!
const authorityOf = (cluster: ClusterId) => env.CLUSTER_AUTHORITY.getByName(`${NETWORK}/${cluster}`)
const directory = () => env.NETWORK_DIRECTORY.getByName(NETWORK)

test('[NW2] after a reset of the directory, every cluster still reports its next master to it', async () => {
  const [a, b] = await threeNodes(fresh())
  await expect(runInDurableObject(directory(), (_object, state) => state.abort('a reset'))).rejects.toThrow('a reset')
  a.disconnect()
  await b.take('sessionClosed')
  expect(await b.claim({ kind: 'refused' })).toMatchObject({ ok: true })
  await eventually(async () => {
    const { masters } = await (await get(`${ORIGIN}/v1/networks/${NETWORK}/masters`)).json<{ masters: object[] }>()
    expect(masters).toContainEqual(expect.objectContaining({ cluster: b.cluster, epoch: 2, node: b.node }))
  })
})

test('[NW2] a grant whose broadcast was interrupted by a reset of the directory is sent to all when it is reported again', async () => {
  const [a, elsewhere] = [await TestNode.online(fresh(), 'a'), await TestNode.online(fresh(), 'a')]
  const confirmed = () =>
    runInDurableObject(directory(), (_object, { storage }) =>
      storage.sql
        .exec("SELECT version >= (SELECT value FROM meta WHERE key = 'version') AS newest FROM pushed")
        .toArray(),
    )
  const all = [...CLUSTERS, OWN_ARBITER].map(() => ({ newest: 1 }))
  await expect.poll(confirmed).toEqual(all)
  await runInDurableObject(directory(), async (_object, { storage }) => {
    storage.sql.exec('DELETE FROM pushed WHERE cluster = ?', elsewhere.cluster)
    await storage.deleteAlarm()
  })
  await evictDurableObject(directory())
  expect(await directory().learn(a.known.credential)).toMatchObject({ ok: true })
  await expect.poll(confirmed).toEqual(all)
})

test('[ID5] a deadline set before an eviction is kept when a later one is set after it', async () => {
  const a = await TestNode.online(fresh(), 'a')
  const earlier = Date.now() + 20_000
  await runInDurableObject(authorityOf(a.cluster), (_object, { storage }) => storage.setAlarm(earlier))
  await evictDurableObject(authorityOf(a.cluster))
  const stranger = await TestNode.make(a.cluster, 'b')
  await stranger.open()
  await stranger.take('challenge')
  const alarm = await runInDurableObject(authorityOf(a.cluster), (_object, { storage }) => storage.getAlarm())
  expect(alarm).toBeLessThanOrEqual(earlier)
})

test('[RG3] a close without a code is answered, and reported to the other nodes', async () => {
  const [a, b] = await threeNodes(fresh())
  a.socket?.close()
  await expect.poll(() => a.closed).toEqual({ code: CLOSE.normal })
  expect(await b.take('sessionClosed')).toEqual({ t: 'sessionClosed', node: a.node })
})

test('[RG3] a session that was closed here, but never by its host, does not count as open after a restart of the object', async () => {
  const [a, b, c] = await threeNodes(fresh())
  c.disconnect()
  await a.take('sessionClosed')
  // The other end of this connection does not answer.
  const silent = await get(clusterUrl(c.cluster, '/session'), { headers: { upgrade: 'websocket' } })
  expect(silent.status).toBe(101)
  await runInDurableObject(authorityOf(c.cluster), (_object, state) => {
    const socket = state.getWebSockets().find((each) => attachmentOf(each).phase === 'challenged')!
    const open = { phase: 'open', node: c.node, openedAt: Date.now(), protocol: 6, shown: false }
    socket.serializeAttachment({ ...open, id: attachmentOf(socket).id })
    const opened = () => new Sockets(state).open().map(({ node }) => node)
    expect(opened()).toEqual([a.node, b.node, c.node])
    socket.close(CLOSE.refused, 'a test')
    expect(state.getWebSockets()).toContain(socket)
    expect(opened()).toEqual([a.node, b.node])
  })
})

test('[MJ1] a late answer to a request from before an eviction does not answer a request made after it', async () => {
  const registered = await TestNode.make(OWN_ARBITER, 'a')
  await registered.connect()
  const before = act(OWN_ARBITER, 'resume')
  const { request } = await registered.take('ask')
  registered.send({ t: 'asked', request, outcome: { ok: true }, events: [] })
  expect((await before).status).toBe(200)
  await evictDurableObject(authorityOf(OWN_ARBITER))
  const after = act(OWN_ARBITER, 'resume')
  const next = await registered.take('ask')
  const refusal = { ok: false, code: 'PAUSED', why: 'late', retryAfterMs: null } as const
  registered.send({ t: 'asked', request, outcome: refusal, events: [] })
  registered.send({ t: 'asked', request: next.request, outcome: { ok: true }, events: [] })
  expect((await after).status).toBe(200)
})

test('[ID8] a revocation that arrives while a handshake waits for the directory keeps the node out', async () => {
  const node = await TestNode.make(fresh(), 'b')
  let held = true
  const wait = async () => {
    while (held) await new Promise((resolve) => setTimeout(resolve, 5))
  }
  const holding = runInDurableObject(directory(), (_object, state) => state.blockConcurrencyWhile(wait))
  await node.open()
  await node.hello()
  await eventually(async () => {
    const phases = await runInDurableObject(authorityOf(node.cluster), (_object, state) =>
      state.getWebSockets().map((socket) => attachmentOf(socket).phase),
    )
    expect(phases).toEqual(['proving'])
  })
  const revocation = await revocationOf(node.cluster, nodeSubject(node))
  expect(await authorityOf(node.cluster).notices(node.cluster, [revocation])).toMatchObject({ ok: true })
  held = false
  await holding
  expect(await node.take('refused')).toMatchObject({ code: 'CERTIFICATE_REVOKED' })
  await expect.poll(() => node.closed?.code).toBe(CLOSE.refused)
})
