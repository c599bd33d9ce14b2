/** RG4, ID4: how a node verifies the authority's statement about the sync set. */

import type { Epoch, Generation, Jws, NetworkId, NodeId, Version } from '@baton/shared/base/ids'
import { verifySyncSet } from '@baton/shared/core/node/inbox/sync-set'
import type { KnownSyncSet } from '@baton/shared/formats/statements/recorded-sync-set'
import type { Mastership, RecordedSyncSet, Reshape } from '@baton/shared/formats/statements/types'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, test } from 'vitest'
import { runStatementChecks } from '../../../node-runtime/src/daemon/chain/verification/statement-checks.ts'
import { OF_FIVE } from '../../support/samples/arbiter-nodes.ts'
import { AUTHORITY, C1, C1A, C1B, C2, GENESIS, NETWORK, NODE, OUTSIDER } from '../../support/samples/fixed-network.ts'
import { testInbox } from './test-inbox.ts'

const token = { generation: 0 as Generation, epoch: 3 as Epoch }
const master = { cluster: C1, ...token, node: C1A, key: NODE.publicKey } as unknown as Mastership
const inCluster = { network: NETWORK, cluster: C1, ...token }
const reshape: Reshape = { ...inCluster, node: C1A, version: 6 as Version, syncSet: [C1A] }

async function recordedSyncSet(change: Partial<RecordedSyncSet> = {}): Promise<RecordedSyncSet> {
  const statement = await signStatement('reshape', reshape, NODE.privateKey)
  return { ...inCluster, version: 7 as Version, syncSet: [C1A], reshape: statement, ...change }
}

const verify: (...given: Parameters<typeof verifySyncSet>) => unknown = (...given) =>
  runStatementChecks(given[0], verifySyncSet(...given))

const signed = async (change: Partial<RecordedSyncSet> = {}, by = AUTHORITY) =>
  signStatement('syncSet', await recordedSyncSet(change), by.privateKey)

test('[RG4] the statement needs the signature of the authority and that of the master whose request it records', async () => {
  const statement = await signed()
  const recorded = await recordedSyncSet()
  const known = { recorded, statement, reshape: { reshape, statement: recorded.reshape } }
  expect(await verify(GENESIS, master, statement)).toEqual({ ok: true, value: known })
  expect(await verify(GENESIS, master, await signed({ reshape: null }))).toMatchObject({
    ok: true,
    value: { reshape: null },
  })
})

test.each<readonly [string, () => Promise<Jws>]>([
  ['signed by an outsider', () => signed({}, OUTSIDER)],
  ['signed by the master itself', () => signed({}, NODE)],
  ['of another network', () => signed({ network: 'other' as NetworkId })],
  ['of another cluster', () => signed({ cluster: C2 })],
  ['of an older token', () => signed({ epoch: 2 as Epoch })],
  ['of another generation', () => signed({ generation: 1 as Generation })],
  ['with another sync set than the master requested', () => signed({ syncSet: [C1A, C1B] })],
  [
    'with a request without the master’s signature',
    async () => signed({ reshape: await signStatement('reshape', reshape, OUTSIDER.privateKey) }),
  ],
  ['that is another statement', () => signStatement('reshape', reshape, AUTHORITY.privateKey)],
])('[RG4, ID4] a statement %s is refused', async (_, statement) => {
  expect(await verify(GENESIS, master, await statement())).toMatchObject({
    ok: false,
    code: 'STATEMENT_INVALID',
  })
})

test('[MJ1, RG4] with arbiter nodes, a statement of an authority is ignored', async () => {
  expect(await verify(OF_FIVE, master, await signed())).toMatchObject({ ok: false, code: 'STATEMENT_INVALID' })
})

function inbox() {
  const state = {
    config: { election: { cluster: C1 } },
    peers: {
      links: new Map([
        [C1B, C1],
        ['c2-a' as NodeId, C2],
      ]),
      masterships: new Map([[C1, master]]),
    },
    log: { syncSetWord: null as KnownSyncSet | null },
  }
  const { send, inputs: fed, refused } = testInbox({ state: () => state as never })
  const receive = (from: NodeId, statement: Jws) => send(from, { t: 'syncSet', statement })
  return { receive, fed, refused, state }
}

test('[RG4] a peer of the same cluster passes it on to the node once; forged ones, and those from other clusters, are refused', async () => {
  const { receive, fed, refused, state } = inbox()
  const statement = await signed()
  receive(C1B, statement)
  await expect.poll(() => fed).toMatchObject([{ kind: 'syncSet', from: C1B, syncSet: { statement } }])
  const [first] = fed
  if (first?.kind === 'syncSet') state.log.syncSetWord = first.syncSet
  receive(C1B, statement)
  receive('c2-a' as NodeId, await signed({ version: 8 as Version }))
  receive(C1B, await signed({ version: 9 as Version }, OUTSIDER))
  await expect
    .poll(() => refused)
    .toEqual([
      { from: 'c2-a', code: 'PEER_UNEXPECTED' },
      { from: C1B, code: 'PEER_SIGNATURE' },
    ])
  expect(fed).toHaveLength(1)
})

test('[RG4] a statement under a token that this node does not know yet is neither taken nor reported', async () => {
  const { receive, fed, refused } = inbox()
  receive(C1B, await signed({ epoch: (master.epoch + 1) as never }))
  const statement = await signed()
  receive(C1B, statement)
  await expect.poll(() => fed).toMatchObject([{ syncSet: { statement } }])
  expect(refused).toEqual([])
})
