import type { Epoch, Generation } from '@baton/shared/base/ids'
import { newestSet } from '@baton/shared/formats/members/member-list'
import { expect, test } from 'vitest'
import { ProvenChanges } from '../support/samples/proven-changes.ts'
import { allMasters, bring, eventsOf, RIGHT, reportOf } from './audited.ts'
import { post } from './identity-fixture.ts'
import { NETWORK, testGenesis } from './network.ts'
import { ORIGIN } from './test-node.ts'

test('[PO7, NW5] the directory audits by the policy that the members have changed', async () => {
  const [silent, ...others] = await allMasters()
  const report = async (height: number) => {
    const results = [{ height, block: RIGHT, result: RIGHT }]
    const missed = [
      { cluster: silent!.cluster, generation: 0 as Generation, epoch: 1 as Epoch, from: height, to: height },
    ]
    for (const master of others) await bring('results', await reportOf(master, [], { results, missed }), master)
  }
  await report(1)
  const chain = new ProvenChanges(await testGenesis())
  const policy = { ...newestSet(chain.members).policy, audit: { missedInARow: 2, threshold: 1 } }
  await post(`${ORIGIN}/v1/networks/${NETWORK}/changes`, { statement: await chain.next({ kind: 'policy', policy }) })
  expect(await eventsOf('order-given')).toEqual([])
  await report(2)
  expect(await eventsOf('order-given')).toMatchObject([{ order: { node: silent!.node, why: '1 × missed-votes' } }])
})
