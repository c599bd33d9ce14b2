import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { expect, test } from 'vitest'
import { DEFAULT_LIMITS } from '../../../node-runtime/src/platform/memory-budget.ts'
import { NODE, OUTSIDER } from '../../support/samples/fixed-network.ts'
import { PEER_SAMPLES } from '../../support/samples/peer-samples.ts'
import { World } from '../../support/world/world.ts'
import { testInbox } from './test-inbox.ts'

const [LOUD, QUIET] = ['c2-n1', 'c3-n1'] as [NodeId, NodeId]

test('[LM3] early proposals of one cluster do not displace that of another', async () => {
  const message = PEER_SAMPLES.proposal
  const { proposal } = message
  const tip = { height: proposal.height - 2 }
  const peers = {
    masterships: new Map([[proposal.cluster, { ...proposal, key: NODE.publicKey }]]),
    links: new Map([
      [LOUD, 'c2'],
      [QUIET, 'c3'],
    ]),
  }
  const { inbox, refused, send } = testInbox({ state: () => ({ chain: { tip }, peers }) as never })
  for (const from of [...Array<NodeId>(20).fill(LOUD), QUIET, ...Array<NodeId>(20).fill(LOUD)]) {
    send(from, message)
    await new Promise(setImmediate)
  }
  tip.height++
  inbox.heightExecuted()
  await expect.poll(() => refused.length).toBe(16)
  expect(refused).toContainEqual({ from: QUIET, code: 'PEER_SIGNATURE' })
})

test('[LM5] a link that brings more than can be verified is closed, and other links go on', () => {
  const heard: NodeId[] = []
  const { refused, ended, send } = testInbox({
    deliver: (from, { t }) => (t === 'arbiter' ? new Promise(() => {}) : void heard.push(from)),
  })
  send(LOUD, { t: 'arbiter', message: '{}' })
  const transactions = Array.from({ length: 16 }, () => new Uint8Array(LIMITS.transactionBytes))
  for (let sent = 0; sent < LIMITS.peerQueueBytes + DEFAULT_LIMITS.linkBytes; sent += 16 * LIMITS.transactionBytes)
    send(LOUD, { t: 'transactions', transactions })
  send(QUIET, { t: 'transactions', transactions })
  expect([ended, refused, heard]).toEqual([[LOUD], [{ from: LOUD, code: 'BUSY' }], [QUIET]])
})

test('[LM6] links share their room, and one that has used it up takes the largest frame from no other', () => {
  const { inbox, ended } = testInbox({ deliver: () => new Promise(() => {}) })
  const waits = (from: NodeId, bytes: number) => inbox.receive(from, { t: 'arbiter', message: '{}' }, bytes)
  for (const from of [LOUD, QUIET]) waits(from, 0)
  waits(LOUD, LIMITS.peerQueueBytes + DEFAULT_LIMITS.linkBytes - 1_024)
  waits(QUIET, LIMITS.peerFrameBytes)
  expect(ended).toEqual([])
  waits(QUIET, LIMITS.peerFrameBytes)
  expect(ended).toEqual([QUIET])
})

test('[LM5] large messages use up the share of a link by their bytes', () => {
  const taken: (() => void)[] = []
  const { inbox } = testInbox({ enqueue: (_, done) => taken.push(done!) })
  for (let sent = 0; sent < 6; sent++) inbox.receive(LOUD, PEER_SAMPLES.append, LIMITS.linkInputBytes / 4)
  expect(taken).toHaveLength(4)
  for (const done of taken.splice(0)) done()
  expect(taken).toHaveLength(2)
})

test('[LM5 EL1] when a link ends, the heartbeats that wait are dropped, and its other messages still count', () => {
  const queue: (readonly [string, () => void])[] = []
  const { inbox, send } = testInbox({
    enqueue: (input, taken) => queue.push([input.kind === 'peer' ? input.message.t : input.kind, taken!]),
  })
  for (let sent = 0; sent < LIMITS.linkInputs + 3; sent++) {
    send(LOUD, PEER_SAMPLES.heartbeat)
    send(LOUD, PEER_SAMPLES.append)
  }
  inbox.linkClosed(LOUD)
  for (const [, taken] of queue.splice(0)) taken()
  expect(queue.map(([type]) => type)).toEqual(['append', 'append', 'append'])
})

test('[LM5] a long line of refused messages does not keep the thread', async () => {
  const { vote } = PEER_SAMPLES.vote
  const host = new World({ clusters: 1, nodes: 1 }).host('c1-n1')
  const masterships = new Map([[vote.cluster, { ...vote, key: OUTSIDER.publicKey }]])
  const handled = Promise.withResolvers<void>()
  const { send, refused } = testInbox({
    state: () => ({ ...host.state, peers: { ...host.state.peers, masterships } }) as never,
    deliver: () => handled.promise,
  })
  send(LOUD, { t: 'arbiter', message: '{}' })
  for (let sent = 0; sent < 3 * LIMITS.linkInputs; sent++) send(LOUD, PEER_SAMPLES.vote)
  handled.resolve()
  await new Promise(setImmediate)
  expect(refused).toHaveLength(LIMITS.linkInputs)
  await expect.poll(() => refused.length).toBe(3 * LIMITS.linkInputs)
})
