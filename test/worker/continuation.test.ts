import { abortAllDurableObjects } from 'cloudflare:test'
import type { ClusterId, Jws } from '@baton/shared/base/ids'
import { lastChangeOf } from '@baton/shared/core/membership/history'
import { peekStatement } from '@baton/shared/trust/statements'
import { expect, test } from 'vitest'
import { clusterNamed, ProvenChanges } from '../support/samples/proven-changes.ts'
import { post } from './identity-fixture.ts'
import { CLUSTERS, NETWORK, POLICY, testGenesis } from './network.ts'
import { get, ORIGIN, TestNode } from './test-node.ts'

const BASE = `${ORIGIN}/v1/networks/${NETWORK}`
const send = async (statement: Jws) => (await post(`${BASE}/changes`, { statement })).json()
const read = async <Answer>(path: string) => (await (await get(BASE + path)).json()) as Answer

test('[RC5] the directory forgets the changes that a continuation gives up, also after a restart, and takes others under their numbers', async () => {
  const chain = new ProvenChanges(await testGenesis())
  const admit = async (name: string) => chain.next({ kind: 'admit', member: await clusterNamed(name, POLICY) })
  const givenUp = [
    await admit('n1'),
    await chain.next({ kind: 'remove', cluster: CLUSTERS[0] as ClusterId, reason: 'ejected' }),
  ]
  for (const line of givenUp) expect(await send(line)).toEqual({ added: true })
  expect(await read('/clusters/n1/health')).not.toMatchObject({ error: 'UNKNOWN_CLUSTER' })

  const continuation = await chain.continueFrom(5)
  expect(await send(continuation)).toEqual({ added: true })
  expect(await send(givenUp[0]!)).toEqual({ added: false })
  const other = await admit('n2')
  expect(await send(other)).toEqual({ added: true })
  expect(await read('/clusters/n2/health')).not.toHaveProperty('error', 'UNKNOWN_CLUSTER')

  await abortAllDurableObjects()
  expect(await read('/notices')).toEqual({
    notices: [],
    changes: [other],
    moreChanges: false,
    continuations: [continuation],
  })
  const { table } = await read<{ table: Jws }>('/masters')
  expect(peekStatement('masterTable', table)).toMatchObject({
    payload: { changes: 1, lastChange: lastChangeOf(chain.members), continued: expect.any(String) },
  })
})

test('[RC5] the directory refuses a continuation with a token that the registry has not granted', async () => {
  await TestNode.online(CLUSTERS[1], 'a')
  const masters = async () => (await read<{ masters: readonly unknown[] }>('/masters')).masters
  await expect.poll(masters, { timeout: 10_000 }).toMatchObject([{ cluster: 'c2', epoch: 1 }])
  const ofLab = await new ProvenChanges(await testGenesis()).continueFrom(3, { epoch: 9 })
  expect(await send(ofLab)).toMatchObject({
    error: 'STATEMENT_INVALID',
    message: expect.stringContaining('may be of a copy of this network: c2 has signed it'),
  })
  expect(JSON.stringify(await read('/notices'))).not.toContain(ofLab)
})
