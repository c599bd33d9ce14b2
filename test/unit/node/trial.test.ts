/** The trial of blocks, in a network of version 4 of the rules. */

import type { Height } from '@baton/shared/base/ids'
import type { Application } from '@baton/shared/core/chain/application'
import { expect, test } from 'vitest'
import { withMethods } from '../../../node-runtime/src/daemon/chain/application/with-methods.ts'
import { keyOf } from '../../support/heavy-transactions.ts'
import { settledWorld, submitsUntilAcknowledged } from '../../support/world/settled.ts'
import { bundleTransaction } from '../../support/world/transactions.ts'

test('[LE36] a proposer that takes what no quota pays for loses its turns, and the others drop the transaction', () => {
  const world = settledWorld({ nodes: 2, rules2From: 1, rules4: true })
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
