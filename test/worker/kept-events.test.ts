/** RG11: the nodes keep the event log, and a restored registry takes it back. */

import { runInDurableObject } from 'cloudflare:test'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId } from '@baton/shared/base/ids'
import {
  brokenLink,
  CHAIN_START,
  type ChainedEvent,
  type EventPage,
} from '@baton/shared/core/mastership/registry/event-chain'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, test, vi } from 'vitest'
import { CLUSTERS, NETWORK } from './network.ts'
import { act, view } from './operator-client.ts'
import { authorityOf, copyOf, emptied, putBack, restoreBy } from './restoring.ts'
import { stopClock } from './stopped-clock.ts'
import { type TestNode, threeNodes } from './test-node.ts'

const clusters = CLUSTERS[Symbol.iterator]()
const START = { seq: 0, hash: CHAIN_START }

async function logOf(cluster: ClusterId): Promise<ChainedEvent[]> {
  const { events } = await (await view(cluster, '/events')).json<{ events: ChainedEvent[] }>()
  expect(brokenLink(sha256, events)).toBeNull()
  return events
}

async function pageAfter(node: TestNode, { seq, hash }: typeof START): Promise<EventPage> {
  node.send({ t: 'getEvents', seq, hash })
  return (await node.take('events')).page
}

/** The node names its last event, is asked for its page, and brings it. */
async function bring(node: TestNode, page: EventPage): Promise<void> {
  const { seq, hash } = page.events.at(-1)!
  node.send({ t: 'getEvents', seq, hash })
  await node.take('wantEvents')
  node.send({ t: 'events', page })
}

/** A has kept all events. The backup lacks the last one, a pause. */
async function withKeptEvents() {
  const cluster = clusters.next().value!
  const nodes = await threeNodes(cluster)
  const [a] = nodes
  const backup = await copyOf(cluster)
  await act(cluster, 'pause', { forMs: 600_000 })
  const held = await a.seeState(({ pause }) => pause !== null)
  return { cluster, nodes, a, backup, held, page: await pageAfter(a, START) }
}

test.each(['is empty', 'is a backup'])(
  '[RG11, RG13] a registry that %s takes the events back, puts its own behind them, and gives those only later',
  async (state) => {
    const { cluster, nodes, a, backup, held, page } = await withKeptEvents()
    if (state === 'is empty') await emptied(held)
    else {
      stopClock()
      await putBack(cluster, backup)
    }
    for (const node of nodes) await node.connect({ hasGrant: true })
    await restoreBy(held, ...nodes)
    const last = page.events.at(-1)!
    await bring(a, page)
    expect(await a.take('wantEvents')).toMatchObject({ seq: last.seq + 1 })
    const log = await logOf(cluster)
    expect(log.slice(0, last.seq)).toEqual(page.events)
    expect(log.slice(last.seq).map(({ event }) => event)).toContainEqual(expect.objectContaining({ event: 'restored' }))
    // Another node may still bring later events.
    a.send({ t: 'getEvents', seq: last.seq, hash: last.hash })
    await a.report({ token: held })
    expect(a.inbox.filter(({ t }) => t === 'events')).toEqual([])
    vi.mocked(Date.now).mockReturnValue(Date.now() + 8_000)
    expect((await pageAfter(a, last)).events.slice(0, log.length - last.seq)).toEqual(log.slice(last.seq))
  },
)

test('[RG11] an alert that waits stays with its event when that moves', async () => {
  const { cluster, a, held, page } = await withKeptEvents()
  await (await emptied(held)).enter(a)
  const { seq, event } = (await logOf(cluster)).at(-1)!
  const run = (query: string) =>
    runInDurableObject(authorityOf(cluster), (_, { storage }) => storage.sql.exec(query).toArray())
  await run(`INSERT OR REPLACE INTO alerts VALUES (${seq}, 'cluster-frozen', 0, 9e15)`)
  await bring(a, page)
  await a.take('wantEvents')
  const rows = await run('SELECT event FROM events JOIN alerts USING (seq) WHERE due = 9e15')
  expect(rows.map((row) => JSON.parse(String(row.event)))).toEqual([event])
})

test('[RG11] no node can invent or change events', async () => {
  const { cluster, a, held, page } = await withKeptEvents()
  await (await emptied(held)).enter(a)
  const before = await logOf(cluster)
  const { hash } = page.events.at(-1)!
  await bring(a, {
    ...page,
    head: await signStatement('eventHead', { network: NETWORK, cluster, hash }, a.keys.privateKey),
  })
  // The head is of another event.
  await bring(a, { ...page, events: page.events.slice(0, -1) })
  await bring(a, { ...page, events: page.events.with(-1, { ...page.events.at(-1)!, event: 'changed' }) })
  // The session goes on.
  await a.report({ token: held })
  const after = await logOf(cluster)
  expect(after.slice(0, before.length)).toEqual(before)
  expect(after.map(({ event }) => event)).not.toContainEqual(page.events.at(-1)!.event)
})

test('[RG11] an event that a node has got never moves: a node with another log gets this one', async () => {
  const { cluster, a, backup, page } = await withKeptEvents()
  await putBack(cluster, backup)
  await act(cluster, 'evict', { id: 'e-1', node: `${cluster}-c` })
  await a.connect()
  const own = await pageAfter(a, START)
  await bring(a, page)
  expect((await a.take('events')).page).toEqual(own)
  expect(await logOf(cluster)).toEqual(own.events)
})
