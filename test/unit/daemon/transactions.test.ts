/** Mempool, gossip and submissions as the daemon connects them, on the state of a simulated master. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { NodeId } from '@baton/shared/base/ids'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import type { NodeEvent } from '@baton/shared/core/node/io'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import { expect, onTestFinished, test } from 'vitest'
import { signPut } from '../../../node-runtime/src/client/sign.ts'
import { nextProposer } from '../../../node-runtime/src/daemon/chain/transactions/gossip.ts'
import { acceptTransactions } from '../../../node-runtime/src/daemon/chain/transactions/transactions.ts'
import { StoredReceipts } from '../../../node-runtime/src/daemon/chain/verification/stored-receipts.ts'
import { OUTSIDER } from '../../support/samples/fixed-network.ts'
import { testNode } from '../../support/test-node.ts'
import { settledWorld, submitsUntilAcknowledged } from '../../support/world/settled.ts'
import { putTransaction } from '../../support/world/transactions.ts'

function masterOfC1() {
  const world = settledWorld({ nodes: 2 })
  const master = world.host('c1-n1')
  while (nextProposer(master.state) !== 'c2-n1') {
    submitsUntilAcknowledged(world, 1)
    world.run(300)
  }
  const gossipedTo: NodeId[] = []
  const node = testNode({
    config: { genesis: world.genesis, cluster: master.cluster, gatherMs: 0 },
    identity: { keys: OUTSIDER },
    clock: { now: () => master.clock.now() },
    store: master.store,
    receipts: new StoredReceipts(sha256, master.store, () => master.clock.now()),
    applications: { application: world.application, next: () => world.application },
    state: () => master.state,
    enqueue: () => {},
    links: () => ({ width: () => null, hasRoom: () => true }),
    send: (to: NodeId, { t }: PeerMessage) => t === 'transactions' && gossipedTo.push(to) > 0,
  })
  const transactions = acceptTransactions(node, { refusal: () => null })
  onTestFinished(() => transactions.stop())
  return { world, master, node, gossipedTo, ...transactions }
}

test.each([
  ['in time', 0, ['c2-n1']],
  ['late', 200, ['c2-n1', 'c3-n1', 'c4-n1']],
])(
  '[FL6, FL10] a master whose standby is %s gossips at once to the next proposer, or to all masters',
  (_, silentMs, masters) => {
    const { world, master, mempool, gossip, gossipedTo } = masterOfC1()
    world.freeze('c1-n2')
    world.run(silentMs)
    const signed = putTransaction(world.genesis.network, master.node, 'nonce', { key: 'key', value: 'v' })
    mempool.add(signed)
    gossip.spread(signed)
    expect(gossipedTo.toSorted()).toEqual(masters)
  },
)

test('[FL6] a master takes the transactions of an invalid proposal from gossip again', async () => {
  const { world, node, mempool, submissions } = masterOfC1()
  const { id, bytes } = await signPut({ network: world.genesis.network, pair: OUTSIDER }, { key: 'key', value: 'v' })
  mempool.proposed([{ id } as SignedTransaction])
  await submissions.receive([bytes])
  expect(mempool.size).toBe(0)
  node.emit('event', { kind: 'invalid-proposal' } as NodeEvent)
  await submissions.receive([bytes])
  expect(mempool.get(id)?.id).toBe(id)
})
