/** The trial of blocks and the votes on modules, in a network of version 4 of the rules. */

import type { Hash, Height } from '@baton/shared/base/ids'
import type { Application } from '@baton/shared/core/chain/application'
import { electable } from '@baton/shared/core/mastership/election/candidates'
import { expect, test } from 'vitest'
import { withMethods } from '../../../node-runtime/src/daemon/chain/application/with-methods.ts'
import { keyOf } from '../../support/heavy-transactions.ts'
import { settledWorld, submitsUntilAcknowledged } from '../../support/world/settled.ts'
import { bundleTransaction } from '../../support/world/transactions.ts'

test('[LE36] a proposer that takes what no quota pays for loses its turns, and the others drop the transaction', () => {
  const world = settledWorld({ nodes: 2 })
  const refusal = { ok: false, code: 'QUOTA_EXCEEDED', why: '' } as const
  const { application } = world
  for (const node of ['c1-n1', 'c2-n1', 'c3-n1']) {
    const accept: Application['accept'] = (sender, ...rest) =>
      sender.key === keyOf(1) ? refusal : application.accept!(sender, ...rest)
    world.host(node).ownApplication = withMethods(application, { accept })
  }
  const unpaid = bundleTransaction(
    world.genesis.network,
    keyOf(1),
    'n',
    [{ kind: 'put', key: 'a', value: '' }],
    1_000 as Height,
  )
  world.resubmit(unpaid)
  submitsUntilAcknowledged(world, 1)
  const { store, mempool } = world.host('c1-n1')
  while (store.tip() < 12) submitsUntilAcknowledged(world, 1)
  expect([store.transaction(unpaid.id), mempool.has(unpaid.id)]).toEqual([null, false])
  expect(world.host('c4-n1').mempool.has(unpaid.id)).toBe(true)
})

test('[LE38] a node without the agreed module is not elected, and executes no block that needs it', () => {
  const world = settledWorld({ nodes: 2 })
  const action = { kind: 'vote-application', module: 'a'.repeat(64) as Hash, from: 8 as Height } as const
  for (const { ownerKeys } of world.genesis.clusters) {
    world.resubmit(bundleTransaction(world.genesis.network, ownerKeys[0]!, 'n', [action], 1_000 as Height))
  }
  const standby = world.host('c1-n2')
  expect(electable(standby.state.election)).toBe(true)
  while (world.host('c1-n1').store.tip() < 7) submitsUntilAcknowledged(world, 1)
  world.run(500)
  expect(electable(standby.state.election)).toBe(false)
  world.submit('c1-n1', 'k')
  world.run(20_000)
  expect(new Set([...world.hosts.values()].map(({ store }) => store.tip()))).toEqual(new Set([7]))
})
