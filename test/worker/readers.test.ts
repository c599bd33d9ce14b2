import type { ClusterId, UnixMs } from '@baton/shared/base/ids'
import type { AccessToken } from '@baton/shared/formats/statements/types'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, test } from 'vitest'
import { nodeSubject, revocationOf, sendNotice } from './identity-fixture.ts'
import { CLUSTERS, keyOf, NETWORK } from './network.ts'
import { act, bearer, operatorToken } from './operator-client.ts'
import { clusterUrl, get, ORIGIN, TestNode } from './test-node.ts'

const [C1, C2, C3] = CLUSTERS
const CLOSED = [clusterUrl(C1), clusterUrl(C1, '/nodes'), `${ORIGIN}/v1/networks/${NETWORK}/split`]

async function accessToken(cluster: ClusterId, changes: Partial<AccessToken> = {}, signer = `owner ${cluster}`) {
  const expiresAt = (Date.now() + 600_000) as UnixMs
  const token = { network: NETWORK, cluster, name: 'Ann', id: 'a-1', audience: 'registry', expiresAt } as const
  return signStatement('accessToken', { ...token, ...changes }, (await keyOf(signer)).privateKey)
}

const statuses = (token: string | null) =>
  Promise.all(CLOSED.map(async (url) => (await get(url, token === null ? {} : { headers: bearer(token) })).status))

test('[ID11] a stranger reads neither registry, nodes nor split, and the public route names no node', async () => {
  await TestNode.online(C1, 'a')
  for (const token of [
    null,
    'a.b.c',
    await operatorToken(C1, 'viewer', {}, 'a stranger'),
    await accessToken(C1, {}, 'a stranger'),
    await accessToken(C1, { audience: 'api' }),
    await accessToken('c99' as ClusterId),
  ])
    expect(await statuses(token)).toEqual([401, 401, 401])
  expect(Object.keys(await (await get(clusterUrl(C1, '/health'))).json())).toEqual(['running', 'policy'])
})

test('[ID11] operators, owners and nodes of any member read them until a revocation, and operate nothing by that', async () => {
  const node = await TestNode.online(C3, 'a')
  const [ofOwner, ofNode] = [
    await accessToken(C2),
    await accessToken(C3, { certificate: node.certificate }, 'node c3-a'),
  ]
  for (const token of [await operatorToken(C2, 'viewer'), ofOwner, ofNode])
    expect(await statuses(token)).toEqual([200, 200, 200])
  expect((await act(C2, 'resume', {}, ofOwner)).status).toBe(401)
  await sendNotice(await revocationOf(C2, { kind: 'operator', operator: 'a-1' }))
  await sendNotice(await revocationOf(C3, nodeSubject(node)))
  for (const token of [ofOwner, ofNode]) await expect.poll(() => statuses(token)).toEqual([401, 401, 401])
})
