/** Registries and directories stored by released versions are opened completely by the current objects, and can be used further. */
import { abortAllDurableObjects, runInDurableObject } from 'cloudflare:test'
import { env } from 'cloudflare:workers'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId } from '@baton/shared/base/ids'
import { brokenLink, type ChainedEvent } from '@baton/shared/core/mastership/registry/event-chain'
import { beforeAll, expect, test } from 'vitest'
import clusterAuthority from '../released/6bc14a0/control-plane/cluster-authority.sql?raw'
import genesis from '../released/6bc14a0/control-plane/genesis.json?raw'
import ownArbiter from '../released/6bc14a0/control-plane/members-arbiter.sql?raw'
import networkDirectory from '../released/6bc14a0/control-plane/network-directory.sql?raw'
import { eventually } from './eventually.ts'
import { NETWORK } from './network.ts'
import { bearer, operatorToken, view } from './operator-client.ts'
import { get, ORIGIN, TestNode } from './test-node.ts'

const [C1, C2, M1] = ['c1', 'c2', 'm1'] as readonly string[] as [ClusterId, ClusterId, ClusterId]
/** Tables whose rows may never be changed or lost, whatever later versions add. */
const FINAL = ['grants', 'reshapes', 'notices', 'token_uses', 'events'] as const

const authorityOf = (cluster: ClusterId) => env.CLUSTER_AUTHORITY.getByName(`${NETWORK}/${cluster}`)
const directory = () => env.NETWORK_DIRECTORY.getByName(NETWORK)

type Rows = Record<string, readonly object[]>

function rowsIn(stub: DurableObjectStub, tables: readonly string[]): Promise<Rows> {
  return runInDurableObject(stub, (_object, state) =>
    Object.fromEntries(tables.map((table) => [table, state.storage.sql.exec(`SELECT * FROM ${table}`).toArray()])),
  )
}

async function put(stub: DurableObjectStub, dump: string): Promise<void> {
  await runInDurableObject(stub, async (_object, state) => {
    await state.storage.deleteAll()
    state.storage.sql.exec(dump)
  })
}

let stored: Rows

beforeAll(async () => {
  Object.assign(env, { GENESIS: genesis })
  await put(directory(), networkDirectory)
  await put(authorityOf(C1), clusterAuthority)
  await put(authorityOf(M1), ownArbiter)
  stored = await rowsIn(authorityOf(C1), FINAL)
  await abortAllDurableObjects()
})

interface Page {
  readonly events: ChainedEvent[]
}

test('[RG8, RG11] a registry of version 6bc14a0 is opened completely: state, final rows and its event chain', async () => {
  const status = await (await view(C1, '')).json()
  expect(status).toMatchObject({
    state: {
      generation: 0,
      epoch: 3,
      master: 'c1-c',
      syncSet: ['c1-c'],
      bars: ['c1-b', 'c1-c'],
      orders: [{ id: 'o-2', node: 'c1-c', cause: 'operator', why: 'its host is to be replaced' }],
      frozen: null,
    },
    heard: ['c1-a', 'c1-b', 'c1-c', 'c1-d'].map((node) => ({ node })),
  })
  const opened = await rowsIn(authorityOf(C1), FINAL)
  for (const table of FINAL) {
    expect(stored[table]?.length, table).toBeGreaterThan(0)
    expect(opened[table]?.slice(0, stored[table]?.length), table).toEqual(stored[table])
  }
  const { events } = await (await view(C1, '/events')).json<Page>()
  expect(events.length).toBeGreaterThanOrEqual(18)
  expect(brokenLink(sha256, events)).toBeNull()
})

test('[NW2, RG11] a directory of version 6bc14a0 is opened completely: its masters and its event chain', async () => {
  const { masters } = await (await get(`${ORIGIN}/v1/networks/${NETWORK}/masters`)).json<{ masters: object[] }>()
  expect(masters).toMatchObject([
    { cluster: 'c1', epoch: 3, node: 'c1-c' },
    { cluster: 'c2', epoch: 1, node: 'c2-a' },
    { cluster: 'c3', epoch: 1, node: 'c3-a' },
    { cluster: 'm1', epoch: 1, node: 'm1-a' },
  ])
  const headers = bearer(await operatorToken(C2, 'viewer'))
  const { events } = await (await get(`${ORIGIN}/v1/networks/${NETWORK}/events`, { headers })).json<Page>()
  expect(events.length).toBeGreaterThanOrEqual(7)
  expect(brokenLink(sha256, events)).toBeNull()
})

test('[MJ1] the mirror of arbiter nodes that version 6bc14a0 stored is shown', async () => {
  expect(await (await view(M1, '')).json()).toMatchObject({ state: { epoch: 1, master: 'm1-a', syncSet: ['m1-a'] } })
})

test('[RG2, RG9, ID8] both can be used further: the active order is carried out, and a revoked node stays out', async () => {
  const revoked = await TestNode.make(C1, 'd')
  await revoked.open()
  await revoked.hello()
  expect(await revoked.take('refused')).toMatchObject({ code: 'CERTIFICATE_REVOKED' })
  const master = await TestNode.online(C1, 'c')
  const heir = await TestNode.online(C1, 'a')
  expect(await master.reshape([master.node, heir.node])).toMatchObject({ ok: true })
  await heir.seeState(({ syncSet }) => syncSet.includes(heir.node))
  expect(await heir.claim({ kind: 'ordered', order: 'o-2' })).toMatchObject({
    ok: true,
    state: { epoch: 4, master: heir.node, orders: [] },
  })
  await eventually(async () => {
    const { masters } = await (await get(`${ORIGIN}/v1/networks/${NETWORK}/masters`)).json<{ masters: object[] }>()
    expect(masters[0]).toMatchObject({ cluster: C1, epoch: 4, node: heir.node })
  })
  const { events } = await (await view(C1, '/events')).json<Page>()
  expect(brokenLink(sha256, events)).toBeNull()
})
